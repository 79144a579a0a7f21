package edi

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
)

// binaryElements has the element with the data of each binary X12 segment. Its length precedes it.
var binaryElements = map[string]int{"BIN": 2, "BDS": 3}

// maxBinaryPrefix is longer than the elements before the data.
const maxBinaryPrefix = 64

// binaryRange returns the offsets of the data if b starts with a binary segment and its length.
func (p *separators) binaryRange(b []byte) (start, end int, ok bool) {
	element := binaryElements[string(b[:min(len(b), len("BIN"))])]
	if element == 0 {
		return 0, 0, false
	}
	b = b[:min(len(b), maxBinaryPrefix)]
	b, _, _ = bytes.Cut(b, []byte(p.terminator))
	pieces := bytes.SplitN(b, []byte(p.element), element+1)
	if len(pieces) <= element {
		return 0, 0, false
	}
	length, err := strconv.Atoi(string(pieces[element-1]))
	if err != nil || length < 1 || length > MaxSegmentBytes {
		return 0, 0, false
	}
	start = len(b) - len(pieces[element])
	return start, start + length, true
}

// binaryEnd returns the offset of the next segment's terminator if that segment is binary and its
// length is correct. Otherwise it returns 0, and the segment ends at the first terminator.
func (s *scanner) binaryEnd() (int, error) {
	if s.dialect != X12 {
		return 0, nil
	}
	if err := s.fillTo(maxBinaryPrefix); err != nil {
		return 0, err
	}
	_, end, ok := s.separators.binaryRange(s.in.Bytes())
	if !ok {
		return 0, nil
	}
	terminator := []byte(s.separators.terminator)
	if err := s.fillTo(end + len(terminator)); err != nil {
		return 0, err
	}
	if b := s.in.Bytes(); end > len(b) || !bytes.HasPrefix(b[end:], terminator) {
		return 0, nil
	}
	return end, nil
}

// fillTo buffers n bytes, or the rest of the input.
func (s *scanner) fillTo(n int) error {
	for len(s.in.Bytes()) < n {
		if err := s.in.Fill(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (c *converter) binarySegment(s Segment) error {
	start, end, ok := s.separators.binaryRange(s.body)
	if c.options.Converted && !segments.IsASCII(s.body[start:]) {
		return fmt.Errorf("%s has binary data, which a character set conversion would damage; remove encoding or the charset step", s.Tag)
	}
	if !ok || end != len(s.body) {
		return fmt.Errorf("the length in %s does not match its data; ask the sender for a corrected copy", s.Tag)
	}
	data := s.body[start:]
	s.body = s.body[:start]
	raw := c.raw(s)
	raw.Binary = data
	return c.encoder.Segment(raw)
}
