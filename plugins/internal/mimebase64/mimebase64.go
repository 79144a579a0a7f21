// Package mimebase64 encodes and decodes the base64 content of a MIME part, to which a gateway may have added text.
//
// A word such as "Confidential" is valid base64, so encoding/base64 alone would append it to the
// content. This package finds the line on which the data ends, and fails if that is uncertain.
package mimebase64

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
)

const (
	alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
	// maxWord is the length from which a run of base64 digits is data instead of a word.
	maxWord = 40
	// minWidth is the narrowest of the line widths that encoders use.
	minWidth = 60
	// chunkSize is how many digits are decoded at a time, which saves the caller a write per line.
	chunkSize = 48 << 10
)

// Reader decodes one part.
type Reader struct {
	// DropFooter drops text after the end of the data, which is otherwise an error.
	DropFooter bool
	// Unpadded accepts data without its padding, which is otherwise taken to be truncated.
	Unpadded bool
	// Footer is the start of the dropped text.
	Footer string

	r       *bufio.Reader
	digits  []byte // not decoded yet
	decoded bytes.Buffer
	err     error

	lines, width int // the number of data lines, and the length of the last
	// padded and short describe the last data line, and gap is set if a blank line has followed it.
	padded, short, gap bool
	doubleSpaced       bool
	couldBeWord        bool // the last data line
}

// NewReader returns a reader for the content that r encodes.
func NewReader(r io.Reader) *Reader {
	return &Reader{r: bufio.NewReaderSize(r, 8<<10), width: minWidth}
}

// Read implements [io.Reader].
func (d *Reader) Read(p []byte) (int, error) {
	if d.decoded.Len() == 0 && d.err == nil {
		d.err = d.fill()
	}
	if d.decoded.Len() == 0 {
		return 0, d.err
	}
	return d.decoded.Read(p)
}

func (d *Reader) fill() (err error) {
	for err == nil && len(d.digits) < chunkSize {
		var line []byte
		if line, _, err = d.r.ReadLine(); err == nil {
			err = d.line(bytes.TrimSpace(line))
		}
	}
	n := len(d.digits)
	switch {
	case err == nil:
		n -= n % 4
	case err != io.EOF: //nolint:errorlint // a wrapped EOF means that the part is truncated
		return err
	case !d.isComplete():
		return errors.New("base64: the data is truncated, lacks its padding or ends in text; ask the sender to send it again")
	}
	data, invalid := base64.RawStdEncoding.AppendDecode(d.decoded.AvailableBuffer(), d.digits[:n])
	d.decoded.Write(data)
	d.digits = append(d.digits[:0], d.digits[n:]...)
	return cmp.Or(invalid, err)
}

func (d *Reader) isComplete() bool {
	tail := d.digits[len(d.digits)&^3:]
	if d.padded || len(tail) == 0 {
		return len(tail) != 1
	}
	// An encoder fills its last digit with zero bits. Most truncated data and most words have others.
	_, err := base64.RawStdEncoding.Strict().DecodeString(string(tail))
	return d.Unpadded && err == nil && !d.couldBeWord
}

var word = regexp.MustCompile(`^[A-Za-z][a-z]{3,}$`)

// isDigit is a table, because bytes.TrimLeft would build one for every line.
var isDigit = func() (table [256]bool) {
	for _, c := range alphabet {
		table[c] = true
	}
	return table
}()

func allDigits(text []byte) bool {
	for _, c := range text {
		if !isDigit[c] {
			return false
		}
	}
	return true
}

func (d *Reader) line(line []byte) error {
	digits := bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("=")), []byte("="))
	start := digits[:min(len(digits), maxWord)]
	isBase64 := allDigits(start)
	isLong := isBase64 && len(start) == maxWord
	isPadded := len(digits) < len(line)
	switch {
	case len(line) == 0:
		d.gap = !d.doubleSpaced
		return nil
	case d.Footer != "" && !isLong:
		return nil
	case d.Footer == "" && isBase64 && d.continues(len(line), isLong, isPadded):
		d.digits = append(d.digits, bytes.TrimSuffix(digits, []byte("!"))...) // sendmail marks where it splits a line
		d.doubleSpaced = d.doubleSpaced || d.gap && d.lines == 1
		d.padded, d.short, d.gap = isPadded, len(line) < d.width, false
		d.couldBeWord = d.lines > 0 && !isLong && word.Match(line)
		d.lines, d.width = d.lines+1, len(line)
		return nil
	}
	hasEnded := d.padded || d.short || d.gap
	if isBase64 && len(line)%4 == 0 { // it could also be more data
		hasEnded = (d.padded || d.short) && d.gap && !isPadded
	}
	if isLong || !hasEnded || !d.DropFooter || d.lines == 0 || !d.isComplete() {
		return fmt.Errorf("base64: cannot tell whether %.40q belongs to the data; ask the sender to encode one block, without added text", line)
	}
	d.Footer = string(line[:min(len(line), 200)])
	return nil
}

// continues reports whether a line of base64 digits is data rather than text.
func (d *Reader) continues(width int, isLong, isPadded bool) bool {
	switch {
	case d.padded:
		return isPadded && width == 1 // the padding is wrapped
	case d.lines == 0:
		return !d.gap || isLong || isPadded
	case d.gap:
		return !d.short && (isPadded || isLong && width == d.width)
	}
	return !d.short || isLong || isPadded || d.lines == 1 && width == d.width
}
