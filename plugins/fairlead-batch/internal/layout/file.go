package layout

import (
	"archive/zip"
	"bufio"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
)

// File writes a batch of at least one member. The same members always give the same bytes.
type File interface {
	// Next returns the writer for the next member.
	Next(name string) (io.Writer, error)
	Close() error
}

// NewFile starts a batch's file.
func NewFile(w io.Writer, e batchstore.Envelope, modified time.Time) File {
	if e.Format == Zip {
		return &zipFile{Writer: zip.NewWriter(w), modified: modified.UTC(), uses: map[string]int{}}
	}
	return &textFile{w: bufio.NewWriterSize(w, 64<<10), envelope: e, before: e.Prefix}
}

type textFile struct {
	w        *bufio.Writer
	envelope batchstore.Envelope
	before   string // the next member
}

func (f *textFile) Next(string) (io.Writer, error) {
	_, err := f.w.WriteString(f.before)
	f.before = f.envelope.Separator
	return f.w, err
}

func (f *textFile) Close() error {
	if _, err := f.w.WriteString(f.envelope.Suffix); err != nil {
		return err
	}
	return f.w.Flush()
}

type zipFile struct {
	*zip.Writer
	modified time.Time
	uses     map[string]int // by lowercase name, because the consumer's file system may ignore case
}

// Next numbers repeated names, so that extracting the archive overwrites nothing.
func (f *zipFile) Next(name string) (io.Writer, error) {
	unique, wanted, extension := name, strings.ToLower(name), filename.Ext(name)
	for f.uses[strings.ToLower(unique)] > 0 {
		f.uses[wanted]++
		unique = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, extension), f.uses[wanted], extension)
	}
	f.uses[strings.ToLower(unique)] = 1
	return f.CreateHeader(&zip.FileHeader{Name: unique, Method: zip.Deflate, Modified: f.modified})
}
