package parts

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
)

var errTruncated = errors.New("the data is truncated")

// cursor reads a binary format sequentially. After the first error, every read returns zeros.
type cursor struct {
	r        *bufio.Reader
	pos, end int64
	err      error
}

func newCursor(content *io.SectionReader) *cursor {
	return &cursor{r: bufio.NewReader(io.NewSectionReader(content, 0, content.Size())), end: content.Size()}
}

func (c *cursor) fail(err error) {
	if c.err == nil {
		c.err = err
	}
}

// advance reports whether n more bytes exist, and counts them as read.
func (c *cursor) advance(n int64) bool {
	if n < 0 || n > c.end-c.pos {
		c.fail(errTruncated)
	}
	if c.err != nil {
		return false
	}
	c.pos += n
	return true
}

// bytes reads n bytes. The caller must limit n.
func (c *cursor) bytes(n int64) []byte {
	b := make([]byte, n)
	if c.advance(n) {
		_, err := io.ReadFull(c.r, b)
		c.fail(err)
	}
	return b
}

func (c *cursor) skip(n int64) {
	if c.advance(n) {
		_, err := io.CopyN(io.Discard, c.r, n)
		c.fail(err)
	}
}

func (c *cursor) uint16() uint16 { return binary.LittleEndian.Uint16(c.bytes(2)) }
func (c *cursor) uint32() int64  { return int64(binary.LittleEndian.Uint32(c.bytes(4))) }
