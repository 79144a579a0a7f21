package cms

import (
	"cmp"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
)

// ErrTooLarge means that decompressed content exceeds the caller's limit.
var ErrTooLarge = errors.New("the decompressed content exceeds the limit")

// Compress writes a compressed message (RFC 3274) except for its start, which it returns. The start
// holds the compressed size, so it is known only afterwards.
func Compress(rest io.Writer, content io.Reader) (start []byte, _ error) {
	counted := &countingWriter{w: rest}
	z := zlib.NewWriter(counted)
	_, err := io.Copy(z, content)
	if err := cmp.Or(err, z.Close()); err != nil {
		return nil, err
	}
	size := counted.n
	field := encodeStart(tagField0, size, encodeStart(tagOctets, size))
	inner := encodeStart(tagSequence, size, encodeOID(oidData), field)
	return encodeMessage(oidCompressed, size, marshal(0), encodeAlgorithm(oidZlib, nil), inner), nil
}

// Decompress writes the content of a compressed message, or fails once that exceeds limit bytes.
func (m *Message) Decompress(w io.Writer, limit int64) error {
	if oid := m.body.child(1).child(0).oid(); oid != oidZlib {
		return unsupported("compression", oid)
	}
	z, err := zlib.NewReader(m.Content())
	if err != nil {
		return err
	}
	n, err := io.Copy(w, io.LimitReader(z, limit+1))
	if n > limit {
		return fmt.Errorf("%w of %d bytes", ErrTooLarge, limit)
	}
	return err
}

type countingWriter struct {
	w io.Writer
	n int64
}

// Write implements [io.Writer].
func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += int64(n)
	return n, err
}
