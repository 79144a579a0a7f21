package edi

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/window"
	"github.com/fairlead-io/fairlead/sdk"
)

// MaxSegmentBytes is the maximum size of a segment.
const MaxSegmentBytes = 1 << 20

// padding may appear around interchanges. 0x1A is the end-of-file mark of DOS programs.
const padding = " \t\r\n\x00\x1a"

// scanner splits the input into segments.
type scanner struct {
	in         *window.Window
	dialect    *Dialect
	separators *separators
	given      *text.Charset // from [segments.Decode]
	decoder    *text.Decoder // for the current interchange
	offset     int64         // of the next segment
	number     int           // of the latest segment, from 1
	unwrapped  []byte
}

func (s *scanner) position() string { return "segment " + strconv.Itoa(s.number) }

func (s *scanner) errorf(format string, args ...any) error {
	return sdk.At(s.position(), fmt.Errorf(format, args...))
}

func (s *scanner) discard(n int) {
	s.in.Discard(n)
	s.offset += int64(n)
}

// startInterchange reads the separators of the next interchange. It returns the UNA segment if
// there is one, or io.EOF at the end of the input.
func (s *scanner) startInterchange() (una []byte, err error) {
	const lookahead = 256 // longer than ISA and UNA
	for err == nil {
		b := s.in.Bytes()
		s.discard(len(b) - len(bytes.TrimLeft(b, padding)))
		if len(s.in.Bytes()) >= lookahead {
			break
		}
		err = s.in.Fill()
	}
	b := s.in.Bytes()
	if err != nil && (len(b) == 0 || !errors.Is(err, io.EOF)) {
		return nil, err
	}
	b = b[:min(len(b), lookahead)]
	size := 0
	if s.dialect == X12 {
		s.separators, err = x12Separators(b)
	} else {
		s.separators, size, err = edifactSeparators(b)
	}
	if err == nil && !s.separators.valid() {
		err = errors.New("the interchange header is malformed: its separators must be distinct characters other than letters, digits and spaces")
	}
	if err != nil {
		s.number++
		return nil, sdk.At(s.position(), err)
	}
	s.discard(size)
	return bytes.Clone(b[:size]), nil
}

// unwrap returns the first n bytes of b that are not line breaks, and the offset after them.
func unwrap(b []byte, n int) (start []byte, end int) {
	for ; end < len(b) && len(start) < n; end++ {
		if !isLineBreak(b[end]) {
			start = append(start, b[end])
		}
	}
	return start, end
}

// x12Separators counts elements instead of relying on ISA's fixed width, which senders get wrong.
func x12Separators(b []byte) (*separators, error) {
	start, _ := unwrap(b, len(b))
	if !bytes.HasPrefix(start, []byte("ISA")) || len(start) < 4 {
		return nil, errors.New("expected ISA, which starts an X12 interchange; check the format, and set encoding for EBCDIC")
	}
	p := &separators{element: firstCharacter(start[3:])}
	elements := bytes.SplitN(start, []byte(p.element), 17)
	if len(elements) == 17 && len(elements[16]) > 0 {
		p.component = firstCharacter(elements[16])
		if _, end := unwrap(b, len(start)-len(elements[16])+len(p.component)); end < len(b) && isAlphanumeric(b[end]) {
			p.component = p.component[:1] // two 8-bit separators can look like one UTF-8 character
		}
		rest := elements[16][len(p.component):]
		if _, end := unwrap(b, len(start)-len(rest)); end < len(b) {
			p.terminator = firstCharacter(b[end:])
			if isLineBreak(b[end]) && len(rest) > 0 && !isAlphanumeric(rest[0]) && rest[0] != ' ' {
				p.terminator = firstCharacter(rest) // the line wraps just before the terminator
			}
			return p, nil
		}
	}
	return nil, errors.New("ISA has fewer than 16 elements; the file may be truncated")
}

// firstCharacter returns the UTF-8 sequence that b starts with, or else its first byte.
func firstCharacter(b []byte) string {
	_, size := utf8.DecodeRune(b)
	return string(b[:size])
}

// edifactSeparators also returns the size of the UNA segment.
func edifactSeparators(b []byte) (_ *separators, size int, _ error) {
	start, end := unwrap(b, 8)
	switch {
	case bytes.HasPrefix(start, []byte("UNB\x1d")): // the defaults of syntax level B
		return &separators{element: "\x1d", component: "\x1f", terminator: "\x1c"}, 0, nil
	case bytes.HasPrefix(start, []byte("UNB+")):
		return &separators{element: "+", component: ":", terminator: "'", release: '?', repetition: "*"}, 0, nil
	case !bytes.HasPrefix(start, []byte("UNA")) || end == len(b):
		return nil, 0, errors.New("expected UNA or UNB+, which start an EDIFACT interchange; check the format, and set encoding for EBCDIC")
	}
	p := &separators{component: string(start[3:4]), element: string(start[4:5]), release: start[6], terminator: string(b[end : end+1])}
	if rest := bytes.TrimLeft(b[end:], "\r\n"); len(rest) > 0 && !isAlphanumeric(rest[0]) && rest[0] != ' ' {
		p.terminator, end = string(rest[:1]), len(b)-len(rest)
	}
	p.decimal = string(bytes.TrimSpace(start[5:6]))
	p.repetition = string(bytes.TrimSpace(start[7:8]))
	if p.release == ' ' {
		p.release = 0
	}
	return p, len(b) - len(bytes.TrimLeft(b[end+1:], "\r\n")), nil
}

// next reads a segment inside an interchange.
func (s *scanner) next() (Segment, error) {
	s.number++
	binaryEnd, err := s.binaryEnd()
	if err != nil {
		return Segment{}, err
	}
	for atEOF := false; ; {
		b := s.in.Bytes()
		end, size := s.findEnd(b, binaryEnd)
		switch {
		case size > MaxSegmentBytes:
			return Segment{}, s.errorf("the segment exceeds the limit of %d MiB; check the segment terminator", MaxSegmentBytes>>20)
		case size < len(b), atEOF && end >= 0:
			segment, err := s.take(b[:size], end)
			if binaryEnd > 0 {
				segment.body = b[:end] // its line breaks are data
			}
			return segment, err
		case atEOF:
			// Editors remove a final line break, which may be the terminator.
			last, err := s.take(b, len(bytes.TrimRight(b, padding)))
			if trailer := s.dialect.levels[interchange].trailer; err != nil || last.Tag != trailer {
				return Segment{}, sdk.At(s.position(), faultError{fmt.Errorf("the interchange ends without %s; the file may be truncated", trailer), missingTrailer})
			}
			return last, nil
		}
		err := s.in.Fill()
		if atEOF = errors.Is(err, io.EOF); err != nil && !atEOF {
			return Segment{}, err
		}
	}
}

// findEnd returns the offset of the first terminator in b[from:] or -1, and the segment's size so far.
func (s *scanner) findEnd(b []byte, from int) (end, size int) {
	if end = s.separators.index(b[from:], s.separators.terminator); end < 0 {
		return end, len(b)
	}
	end += from
	for size = end + len(s.separators.terminator); size < len(b) && isLineBreak(b[size]); {
		size++
	}
	return end, size
}

// take consumes a segment whose terminator is at raw[end].
func (s *scanner) take(raw []byte, end int) (Segment, error) {
	body := raw[:end]
	if bytes.IndexByte(body, '\n') >= 0 || bytes.IndexByte(body, '\r') >= 0 {
		s.unwrapped = s.unwrapped[:0]
		for _, c := range body {
			if !isLineBreak(c) {
				s.unwrapped = append(s.unwrapped, c)
			}
		}
		body = s.unwrapped
	}
	body = bytes.TrimLeft(body, " \t")
	n := 0
	for n < len(body) && isAlphanumeric(body[n]) {
		n++
	}
	if n < 2 || n > 3 || n < len(body) && !bytes.HasPrefix(body[n:], []byte(s.separators.element)) && !bytes.HasPrefix(body[n:], []byte(s.separators.component)) {
		return Segment{}, s.errorf("the segment has no valid tag; check for a segment terminator inside a value")
	}
	s.discard(len(raw))
	segment := Segment{Tag: string(body[:n]), raw: raw, body: body, separators: s.separators}
	if s.decoder == nil || segment.Tag == s.dialect.levels[interchange].header {
		s.decoder = declarationOf(segment).Decoder(s.given)
	}
	segment.decoder = s.decoder
	return segment, nil
}
