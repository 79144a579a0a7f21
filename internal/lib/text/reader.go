package text

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
)

// chunkSize is the number of bytes that are converted at a time.
const chunkSize = 8 << 10

// Reader decodes text to UTF-8, without a byte order mark (BOM).
//
// It returns all text before an invalid byte, and then an error that has the byte's offset as its
// position (see [errtext.PositionError]) and wraps an [*InvalidError].
type Reader struct {
	// Setting is the name of the step's setting for the character set, for error messages.
	// Default: "encoding".
	Setting string

	source   io.Reader
	charset  *Charset
	decode   decoder
	detected bool // the content, not the caller, has determined the character set

	buffer  []byte
	raw     []byte // undecoded part of buffer
	offset  int64  // of raw in the source
	readErr error  // from the source, including io.EOF

	decoded []byte
	next    int   // first unread byte in decoded
	err     error // returned after decoded
}

// NewReader returns a reader for text in the character set c, or UTF-8 if c is nil. A BOM
// overrides c. If c is a Unicode encoding, UTF-16 and UTF-32 are also recognized without a BOM.
// NewReader reads the first bytes of r; Read reports any error.
func NewReader(r io.Reader, c *Charset) *Reader {
	if c == nil {
		c = UTF8
	}
	t := &Reader{Setting: "encoding", source: r, charset: c, buffer: make([]byte, chunkSize)}
	for len(t.raw) < 8 && t.readErr == nil {
		t.fill()
	}
	found, bomSize := Detect(t.raw)
	switch {
	case bomSize > 0, found != nil && (c == UTF8 || c.needsBOM):
		t.charset, t.detected = found, true
		t.raw, t.offset = t.raw[bomSize:], int64(bomSize)
	case c.needsBOM && len(t.raw) > 0:
		t.err = fmt.Errorf("the content has no byte order mark and does not look like %[1]s; if it is, specify %[1]sLE or %[1]sBE", c.name)
	}
	t.decode = t.charset.newDecoder()
	return t
}

// Detect returns the Unicode encoding that the first 8 bytes of a text indicate, or nil, and the
// size of its BOM. Without a BOM, it recognizes UTF-16 and UTF-32 that start with two ASCII
// characters.
func Detect(start []byte) (c *Charset, bomSize int) {
	// UTF-32LE comes first, because its BOM starts with that of UTF-16LE.
	candidates := []*Charset{utf32LE, utf32BE, utf16LE, utf16BE, UTF8}
	for _, c := range candidates {
		var buffer [4]byte
		if bom := c.appendRune(buffer[:0], '\ufeff'); bytes.HasPrefix(start, bom) {
			return c, len(bom)
		}
	}
	for _, c := range candidates[:4] {
		if len(start) < 2*c.unit {
			continue
		}
		if a, b := c.codeUnit(start), c.codeUnit(start[c.unit:]); 0 < a && a < 0x80 && 0 < b && b < 0x80 {
			return c, 0
		}
	}
	return nil, 0
}

// Charset returns the character set that is being decoded.
func (t *Reader) Charset() *Charset { return t.charset }

func (t *Reader) Read(p []byte) (int, error) {
	for t.next == len(t.decoded) {
		if t.err != nil {
			return 0, t.err
		}
		t.decodeChunk()
	}
	n := copy(p, t.decoded[t.next:])
	t.next += n
	return n, nil
}

// fill reads more bytes after raw.
func (t *Reader) fill() {
	kept := copy(t.buffer, t.raw)
	n, err := t.source.Read(t.buffer[kept:])
	t.raw, t.readErr = t.buffer[:kept+n], err
}

func (t *Reader) decodeChunk() {
	decoded, n, valid := t.decode(t.decoded[:0], t.raw)
	t.decoded, t.next = decoded, 0
	t.raw, t.offset = t.raw[n:], t.offset+int64(n)
	switch {
	case !valid:
		t.err = t.invalid(false)
	case t.readErr == nil:
		t.fill()
	case errors.Is(t.readErr, io.EOF) && len(t.raw) > 0:
		t.err = t.invalid(true)
	default:
		t.err = t.readErr
	}
}

func (t *Reader) invalid(atEnd bool) error {
	e := &InvalidError{Offset: t.offset, Byte: t.raw[0], Charset: t.charset.name}
	switch {
	case t.detected:
		e.remedy = "the content starts as " + e.Charset + ", so it is damaged or mixes character sets; ask the sender for a new copy"
	case t.charset == UTF8:
		e.remedy = "set " + t.Setting + " to the content's character set, such as windows-1252"
	default:
		e.remedy = "check that " + t.Setting + " names the content's character set"
	}
	if atEnd {
		e.remedy = "the content may be truncated; otherwise " + e.remedy
	}
	return &errtext.PositionError{Position: fmt.Sprintf("byte offset %d", e.Offset), Err: e}
}

// InvalidError reports bytes that are not a character in the character set.
type InvalidError struct {
	// Offset is the position of Byte in the source, counted from 0.
	Offset  int64
	Byte    byte
	Charset string
	remedy  string
}

func (e *InvalidError) Error() string {
	return fmt.Sprintf("byte 0x%02X is not valid %s; %s", e.Byte, e.Charset, e.remedy)
}
