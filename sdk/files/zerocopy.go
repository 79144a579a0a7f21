package files

import (
	"fmt"
	"io"
)

// hashingReader computes checksums of the content as it is read.
type hashingReader struct {
	io.Reader
	sums *Sums
}

// Read implements [io.Reader].
func (s *hashingReader) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	_, _ = s.sums.Write(p[:n]) // never fails
	return n, err
}

// canZeroCopy reports whether the kernel can copy the content directly to the file: both sides
// must support it, and no checksum may need the bytes.
func canZeroCopy(content io.Reader, file io.Writer) (from *hashingReader, ok bool) {
	from, ok = content.(*hashingReader)
	if !ok || len(from.sums.by) > 0 {
		return nil, false
	}
	_, gives := from.Reader.(io.WriterTo)
	_, takes := file.(io.ReaderFrom)
	return from, gives && takes
}

// zeroCopyTo copies the content to a file accepted by canZeroCopy. It returns read and write
// errors separately.
func (s *hashingReader) zeroCopyTo(file io.Writer) (n int64, ofContent, ofFile error) {
	to := &errorWriter{Writer: file}
	n, err := s.Reader.(io.WriterTo).WriteTo(to)
	s.sums.size += n
	if to.err == nil && err != nil {
		return n, fmt.Errorf("read content: %w", err), nil
	}
	return n, nil, to.err
}

// errorWriter records the last error from the underlying file.
type errorWriter struct {
	io.Writer // also an io.ReaderFrom
	err       error
}

// Write implements [io.Writer].
func (r *errorWriter) Write(p []byte) (n int, err error) {
	n, r.err = r.Writer.Write(p)
	return n, r.err
}

// ReadFrom implements [io.ReaderFrom].
func (r *errorWriter) ReadFrom(from io.Reader) (n int64, err error) {
	n, r.err = r.Writer.(io.ReaderFrom).ReadFrom(from)
	return n, r.err
}
