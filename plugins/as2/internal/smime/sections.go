package smime

import (
	"bufio"
	"errors"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

const bufferBytes = 32 << 10

// Scratch holds the temporary content of one message. The zero value is ready to use.
type Scratch struct{ buffers []*sdk.Buffer }

// Copy stores the content of r.
func (s *Scratch) Copy(r io.Reader) (*io.SectionReader, error) {
	return s.store(func(w io.Writer) error {
		_, err := io.Copy(w, r)
		return err
	})
}

// store returns what write has written, even if it fails.
func (s *Scratch) store(write func(io.Writer) error) (*io.SectionReader, error) {
	buffer := new(sdk.Buffer)
	s.buffers = append(s.buffers, buffer)
	w := bufio.NewWriterSize(buffer, bufferBytes)
	err := write(w)
	if flushErr := w.Flush(); flushErr != nil {
		err = flushErr
	}
	return buffer.Reader(), err
}

// Close discards all content.
func (s *Scratch) Close() {
	for _, b := range s.buffers {
		_ = b.Close() // the node empties its spool at the next start
	}
}

// Open returns a new reader of a whole section.
func Open(s *io.SectionReader) *io.SectionReader { return slice(s, 0, s.Size()) }

// Text returns a section in memory.
func Text[T string | []byte](text T) *io.SectionReader {
	return io.NewSectionReader(strings.NewReader(string(text)), 0, int64(len(text)))
}

func slice(s *io.SectionReader, from, to int64) *io.SectionReader {
	return io.NewSectionReader(s, from, to-from)
}

// join concatenates sections without copying them.
func join(sections ...*io.SectionReader) *io.SectionReader {
	var size int64
	for _, s := range sections {
		size += s.Size()
	}
	return io.NewSectionReader(joined(sections), 0, size)
}

type joined []*io.SectionReader

// ReadAt implements [io.ReaderAt].
func (j joined) ReadAt(p []byte, offset int64) (total int, _ error) {
	for _, s := range j {
		n, err := s.ReadAt(p[total:], offset)
		total += n
		if total == len(p) {
			return total, nil
		}
		if !errors.Is(err, io.EOF) {
			return total, err
		}
		offset = max(offset-s.Size(), 0)
	}
	return total, io.EOF
}
