package archive

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"github.com/klauspost/compress/gzip"
)

// Gunzip decompresses all members of a gzip file to w. It returns the safe base name from the
// first header, or "" if that has none.
func Gunzip(w io.Writer, content *io.SectionReader, s Settings) (name string, err error) {
	if sniff(fromStart(content)) != Gzip {
		return "", wrongFormat(content, Gzip)
	}
	r, err := newGzipReader(content)
	if err != nil {
		return "", err
	}
	if r.member.Name != "" {
		name = SafeName(r.member.Name)
	}
	_, err = io.Copy(w, &limitedReader{r: r, limit: s.limitFor(content.Size())})
	return name, damaged(err)
}

// buffered returns a buffered reader for all of content.
func buffered(content *io.SectionReader) *bufio.Reader {
	return bufio.NewReaderSize(fromStart(content), int(min(content.Size(), bufferBytes)))
}

// gzipReader reads concatenated members. Unlike gzip.Reader, it accepts the zeros with which
// block-oriented systems pad a file.
type gzipReader struct {
	source *bufio.Reader
	member *gzip.Reader
}

func newGzipReader(content *io.SectionReader) (*gzipReader, error) {
	r := &gzipReader{source: buffered(content), member: new(gzip.Reader)}
	return r, r.startMember()
}

func (r *gzipReader) startMember() error {
	err := r.member.Reset(r.source)
	r.member.Multistream(false)
	return damaged(err)
}

func (r *gzipReader) Read(b []byte) (int, error) {
	for {
		n, err := r.member.Read(b)
		if !errors.Is(err, io.EOF) {
			return n, damaged(err)
		}
		if next, _ := r.source.Peek(2); string(next) != "\x1f\x8b" {
			if err := expectPadding(r.source, Gzip); err != nil {
				return n, err
			}
			return n, io.EOF
		}
		if err := r.startMember(); n > 0 || err != nil {
			return n, err
		}
	}
}

// expectPadding reads r to its end and fails unless it has only zeros, which are not content.
func expectPadding(r io.Reader, format string) error {
	buffer := make([]byte, 4096)
	for {
		n, err := r.Read(buffer)
		switch {
		case bytes.Count(buffer[:n], []byte{0}) != n:
			return trailingData(format)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return damaged(err)
		}
	}
}

func trailingData(format string) error {
	return explained{errors.New("the input has other data besides the " + format + " file, which would be lost; check whether the sender appends to an existing file")}
}
