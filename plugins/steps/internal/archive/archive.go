// Package archive reads zip, tar and gzip input from partners, within limits on its unpacked size.
// It never writes to a path that an archive names.
package archive

import (
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// Properties that steps set on a file from an archive.
const (
	// PathProperty is the file's relative path in the archive.
	PathProperty = "archive.path"
	// SkippedProperty is the number of files that were left out: those that do not match the
	// pattern, and macOS metadata.
	SkippedProperty = "archive.skipped"
)

// Properties lists the properties above, for sdk.StepInfo.
var Properties = []string{PathProperty, SkippedProperty}

const maxPathBytes = 1024

// WriteParts writes each of Files to out as a part.
func (a *Archive) WriteParts(out *sdk.StepOutput) error {
	out.Set(SkippedProperty, strconv.Itoa(a.Skipped))
	return a.Extract(func(f File) io.Writer {
		return out.Part(sdk.StepPart{
			Name: f.Name, Position: position(f.Path), ContentType: ContentType(f.Name),
			Context: map[string]string{PathProperty: f.Path},
		})
	})
}

// File is a regular file in an archive.
type File struct {
	// Name is a safe base name that is unique within the archive.
	Name string
	// Path is relative, has forward slashes and has no ".." elements.
	Path string
	// index counts all entries, including directories.
	index int
}

// Archive is an archive whose entries have been listed and checked.
type Archive struct {
	// Files lists the selected files in archive order.
	Files []File
	// Skipped counts the files that are not selected.
	Skipped int

	settings Settings
	walk     walker
	limit    limit
	size     int64 // of Files
	excluded bool  // whether the pattern has excluded a file
}

// walker calls visit for each entry of an archive, in the same order every time.
type walker func(visit func(entry) error) error

// entry is a zip or tar entry.
type entry struct {
	name string // as stored, in UTF-8
	size int64  // the readers of both formats never return more
	dir  bool
	// refused explains why the entry cannot be extracted, if it cannot.
	refused error
	open    func() (io.ReadCloser, error)
}

// Open lists an archive and checks it against the limits, before anything is extracted. format is Zip
// or Tar; a tar archive may be compressed with gzip.
func Open(content *io.SectionReader, format string, s Settings) (*Archive, error) {
	a := &Archive{settings: s, limit: s.limitFor(content.Size())}
	var err error
	switch format {
	case Zip:
		a.walk, err = openZip(content, s)
	case Tar:
		a.walk, err = openTar(content, s)
	default:
		err = fmt.Errorf("%q is not an archive format; use zip or tar", format)
	}
	if err != nil {
		return nil, err
	}
	entries := 0
	err = a.walk(func(e entry) error {
		if entries++; entries > s.MaxEntries {
			return s.tooManyEntries()
		}
		return a.add(entries-1, e)
	})
	if err != nil {
		return nil, err
	}
	if len(a.Files) == 0 && a.excluded {
		return nil, fmt.Errorf("no file in the archive matches the pattern %q; check the step's pattern", s.Pattern)
	}
	makeNamesUnique(a.Files)
	return a, nil
}

func (a *Archive) add(index int, e entry) error {
	if e.dir {
		return nil
	}
	if len(e.name) > maxPathBytes {
		return sdk.At(fmt.Sprintf("entry %d", index+1), fmt.Errorf("the path has %d bytes; the limit is %d", len(e.name), maxPathBytes))
	}
	p := safePath(e.name)
	switch {
	case isMacMetadata(p, e):
		a.Skipped++
		return nil
	case !a.settings.matches(p):
		a.Skipped++
		a.excluded = true
		return nil
	case e.refused != nil:
		return sdk.At(position(p), e.refused)
	case e.size < 0 || e.size > a.limit.bytes-a.size:
		return sdk.At(position(p), a.limit.exceeded)
	}
	a.size += e.size
	a.Files = append(a.Files, File{Name: path.Base(p), Path: p, index: index})
	return nil
}

// isMacMetadata reports whether macOS has added the entry without the user's knowledge.
func isMacMetadata(p string, e entry) bool {
	name := path.Base(p)
	switch {
	case name == ".DS_Store":
		return true
	case !strings.HasPrefix(name, "._"):
		return false
	case strings.HasPrefix(p, "__MACOSX/"):
		return true
	case e.refused != nil:
		return false
	}
	// Elsewhere, only the AppleDouble signature distinguishes metadata from a user's file.
	r, err := e.open()
	if err != nil {
		return false
	}
	defer r.Close()
	var magic [4]byte
	_, err = io.ReadFull(r, magic[:])
	return err == nil && magic == [4]byte{0, 5, 0x16, 7}
}

// Extract copies each of Files to the writer that create returns for it. Checksums are verified
// last, so the caller must discard everything if Extract fails.
func (a *Archive) Extract(create func(File) io.Writer) error {
	files, index := a.Files, -1
	buffer := make([]byte, min(a.size+1, bufferBytes))
	return a.walk(func(e entry) error {
		if index++; len(files) == 0 || files[0].index != index {
			return nil
		}
		f := files[0]
		files = files[1:]
		r, err := e.open()
		if err == nil {
			defer r.Close()
			_, err = io.CopyBuffer(create(f), r, buffer)
		}
		return sdk.At(position(f.Path), damaged(err))
	})
}

func position(path string) string { return "entry " + path }

// explained is an error that already states its cause and remedy.
type explained struct{ error }

// damaged explains an error from a decoder. It does not need to recognize failures of the spool or
// the output, because the SDK reports those instead of the step's error.
func damaged(err error) error {
	switch {
	case err == nil, errors.As(err, new(explained)):
		return err
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return explained{errors.New("the input is truncated; ask the sender to send it again")}
	}
	return explained{fmt.Errorf("the input is damaged (%w); ask the sender to send it again, and check that it is transferred in binary mode", err)}
}
