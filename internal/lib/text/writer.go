package text

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/transform"
)

// Writer encodes UTF-8 text in a character set. It buffers its output, so call Close at the end.
// After an error, every call returns that error.
type Writer struct {
	target    io.Writer
	charset   *Charset
	multibyte transform.Transformer
	partial   []byte // the start of a character that the last Write did not complete
	encoded   []byte
	lines     int64
	err       error
}

// NewWriter returns a writer for the character set c, or UTF-8 if c is nil. It writes a byte order
// mark if bom is set and c is a Unicode encoding, or if c needs one.
func NewWriter(w io.Writer, c *Charset, bom bool) *Writer {
	if c == nil {
		c = UTF8
	}
	t := &Writer{target: w, charset: c}
	if c.multibyte != nil {
		t.multibyte = c.multibyte.NewEncoder()
	}
	if c.needsBOM || bom && c.IsUnicode() {
		t.encoded = c.appendRune(nil, '\ufeff')
	}
	return t
}

// MissingError reports a character that the target character set does not have.
type MissingError struct {
	Char    rune
	Charset string
	// Line is the character's line in the written text, counted from 1.
	Line int64
}

func (e *MissingError) Error() string {
	return fmt.Sprintf("%s has no character %#U; choose a character set that has it, such as utf-8, or correct the content", e.Charset, e.Char)
}

var errNotUTF8 = errors.New("the text to encode is not valid UTF-8")

// Write encodes p, which may end in the middle of a character. It returns a [*MissingError] for
// a character that cannot be encoded.
func (t *Writer) Write(p []byte) (int, error) {
	n := 0
	for len(t.partial) > 0 && n < len(p) && t.err == nil {
		t.partial, n = append(t.partial, p[n]), n+1
		if utf8.FullRune(t.partial) {
			t.err, t.partial = t.encode(t.partial), t.partial[:0]
		}
	}
	for n < len(p) && t.err == nil {
		chunk := p[n:min(len(p), n+chunkSize)]
		whole := wholeRunes(chunk)
		if whole == 0 {
			t.partial, n = append(t.partial, chunk...), len(p)
			break
		}
		if t.err, n = t.encode(chunk[:whole]), n+whole; t.err == nil && len(t.encoded) >= chunkSize {
			t.flush()
		}
	}
	return n, t.err
}

// Close writes the remaining output. It does not close the underlying writer.
func (t *Writer) Close() error {
	if t.err == nil && len(t.partial) > 0 {
		t.err = errNotUTF8
	}
	if t.err == nil && t.multibyte != nil {
		_, t.err = t.transform(nil, true) // ISO-2022-JP must end in ASCII mode
	}
	if t.err == nil {
		t.flush()
	}
	return t.err
}

func (t *Writer) flush() {
	_, t.err = t.target.Write(t.encoded)
	t.encoded = t.encoded[:0]
}

func (t *Writer) encode(p []byte) error {
	if !utf8.Valid(p) {
		return errNotUTF8
	}
	n := len(p)
	switch c := t.charset; {
	case c.table != nil:
		n = t.encodeTable(c.table(), p)
	case c.multibyte != nil:
		n, _ = t.transform(p, false) // the only possible error is a missing character at n
	case c.unit == 1:
		t.encoded = append(t.encoded, p...)
	default:
		for _, r := range string(p) {
			t.encoded = c.appendRune(t.encoded, r)
		}
	}
	t.lines += int64(bytes.Count(p[:n], []byte{'\n'}))
	if n < len(p) {
		r, _ := utf8.DecodeRune(p[n:])
		return &MissingError{Char: r, Charset: t.charset.name, Line: t.lines + 1}
	}
	return nil
}

// encodeTable returns the offset of the first character that the table lacks, or len(p).
func (t *Writer) encodeTable(table *table, p []byte) int {
	for i := 0; i < len(p); {
		r, size := utf8.DecodeRune(p[i:])
		b, ok := table.encode(r)
		if !ok {
			return i
		}
		t.encoded, i = append(t.encoded, b), i+size
	}
	return len(p)
}

func (t *Writer) transform(p []byte, atEOF bool) (n int, _ error) {
	var buffer [512]byte
	for {
		written, read, err := t.multibyte.Transform(buffer[:], p[n:], atEOF)
		t.encoded, n = append(t.encoded, buffer[:written]...), n+read
		if !errors.Is(err, transform.ErrShortDst) {
			return n, err
		}
	}
}

// appendRune encodes r in a Unicode encoding.
func (c *Charset) appendRune(dst []byte, r rune) []byte {
	var order binary.AppendByteOrder = binary.LittleEndian
	if c.bigEndian {
		order = binary.BigEndian
	}
	switch {
	case c.unit == 1:
		return utf8.AppendRune(dst, r)
	case c.unit == 4:
		return order.AppendUint32(dst, uint32(r))
	case r > 0xffff:
		high, low := utf16.EncodeRune(r)
		return order.AppendUint16(order.AppendUint16(dst, uint16(high)), uint16(low))
	}
	return order.AppendUint16(dst, uint16(r))
}
