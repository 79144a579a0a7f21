// Package hl7file reads HL7 v2 messages from files and batches, and the values in them. It also has
// the rules for writing them.
package hl7file

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/hl7"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxMessageBytes limits a message, which is held in memory.
	maxMessageBytes = 64 << 20
	// filler may surround messages: line breaks, MLLP framing, and the marks of joined text files.
	filler = "\r\n\x0b\x1c\x00\x1a\ufeff"
	blank  = filler + " \t"
)

var errTooLarge = fmt.Errorf("the HL7 message exceeds the limit of %d MiB; ask the sender for smaller messages", maxMessageBytes>>20)

// Reader reads messages, and checks the batch segments around them.
type Reader struct {
	// Trailers may accept wrong counts in BTS and FTS.
	Trailers *trailers.Policy
	// Given is the character set of the messages' Content, or nil if MSH-18 determines that.
	Given *text.Charset

	lines     *bufio.Scanner
	pending   bool // the current line has not been handled
	number    int  // of the current segment
	separator byte // of the latest header
	envelope  envelope
}

// NewReader returns a reader for r. given overrides the character set in MSH-18, unless it is nil.
func NewReader(r io.Reader, given *text.Charset) (*Reader, error) {
	r, given, err := segments.Decode(r, given)
	if err != nil {
		return nil, err
	}
	lines, searched := bufio.NewScanner(r), 0
	lines.Buffer(nil, maxMessageBytes)
	lines.Split(func(b []byte, atEOF bool) (int, []byte, error) {
		end := len(b)
		if i := bytes.IndexAny(b[searched:], "\r\n"); i >= 0 {
			end = searched + i + 1
		} else if searched = end; !atEOF || end == 0 {
			return 0, nil, nil
		}
		searched = 0
		return end, b[:end], nil
	})
	return &Reader{lines: lines, separator: '|', Given: given}, nil
}

// Next returns the next message, or io.EOF. An error is final.
func (r *Reader) Next() (*Message, error) {
	for r.scan() {
		line := bytes.Trim(r.lines.Bytes(), blank)
		if len(line) == 0 {
			continue
		}
		tag := r.boundary(line)
		if tag != "" && len(line) > len(tag) {
			r.separator = line[len(tag)]
		}
		if err := r.envelope.add(tag, line, r.Trailers); err != nil {
			return nil, sdk.At(r.position(), err)
		}
		if tag == "MSH" {
			return r.readMessage()
		}
	}
	if err := r.err(); err != nil {
		return nil, err
	}
	if err := r.envelope.checkClosed(); err != nil {
		return nil, sdk.At(r.position(), err)
	}
	return nil, io.EOF
}

func (r *Reader) position() string { return "segment " + strconv.Itoa(r.number) }

func (r *Reader) scan() bool {
	if r.pending {
		r.pending = false
		return true
	}
	if !r.lines.Scan() {
		return false
	}
	if len(bytes.TrimLeft(r.lines.Bytes(), blank)) > 0 {
		r.number++
	}
	return true
}

func (r *Reader) err() error {
	if errors.Is(r.lines.Err(), bufio.ErrTooLong) {
		return sdk.At(r.position(), errTooLarge)
	}
	return r.lines.Err()
}

// boundary returns the tag of a line that ends the previous message, or "". A line can also be the
// continuation of a text field, so the tag alone is not enough.
func (r *Reader) boundary(line []byte) string {
	switch tag := string(line[:min(len(line), 3)]); tag {
	case "MSH", "FHS", "BHS", "BTS", "FTS":
		if len(line) == 3 || line[3] == r.separator || hl7.DeclaresSeparators(line) {
			return tag
		}
	}
	return ""
}

func (r *Reader) readMessage() (*Message, error) {
	position, raw := r.position(), bytes.Clone(r.lines.Bytes())
	end := len(raw) // without the blank lines after the message
	for r.scan() {
		line := bytes.Trim(r.lines.Bytes(), blank)
		if r.pending = r.boundary(line) != ""; r.pending {
			break
		}
		if raw = append(raw, r.lines.Bytes()...); len(raw) > maxMessageBytes {
			return nil, sdk.At(position, errTooLarge)
		}
		if len(line) > 0 {
			end = len(raw)
		}
	}
	if err := r.err(); err != nil {
		return nil, err
	}
	m := newMessage(position, bytes.TrimRight(bytes.TrimLeft(raw[:end], blank), filler), r.Given)
	if raw[0] == 0x0b && !r.pending && bytes.IndexByte(raw, 0x1c) < 0 {
		m.Problem = errors.New("the message's MLLP frame has no end; the file may be truncated")
	}
	return m, nil
}
