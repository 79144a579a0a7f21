// Package compress implements the compress step.
package compress

import (
	"archive/tar"
	"archive/zip"
	"cmp"
	"context"
	"io"
	"sync"
	"time"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/archive"
	"github.com/fairlead-io/fairlead/sdk"
)

type settings struct {
	Format string `json:"format" jsonschema:"required,enum=zip,enum=gzip,enum=tar" jsonschema_description:"Output format. For .tar.gz, use a tar step followed by a gzip step."`
	Level  int    `json:"level" jsonschema:"minimum=1,maximum=9,default=6" jsonschema_description:"Compression level for zip and gzip, from 1 (fastest) to 9 (smallest)."`
}

var extensions = map[string]string{archive.Zip: ".zip", archive.Gzip: ".gz", archive.Tar: ".tar"}

func (s settings) Validate() error {
	if extensions[s.Format] == "" {
		return &sdk.PropertyError{Property: "format", Problem: "must be zip, gzip or tar"}
	}
	if s.Level < flate.BestSpeed || s.Level > flate.BestCompression {
		return &sdk.PropertyError{Property: "level", Problem: "must be between 1 and 9"}
	}
	return nil
}

// Step returns the compress step.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{Name: "compress", Summary: "Packs a message as a zip, gzip or tar file."},
		func(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) { return &step{settings: s}, nil })
}

// modified is the time of every entry, so that the output is the same in every run. Zip cannot
// store an earlier day, in any time zone.
var modified = time.Date(1980, 1, 2, 0, 0, 0, 0, time.UTC)

type step struct {
	settings
	// compressors holds idle compressors, because each allocates about a megabyte.
	compressors sync.Pool
}

type compressor interface {
	io.WriteCloser
	Reset(io.Writer)
}

func (s *step) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	extension := extensions[s.Format]
	if in.Name != "" {
		out.Rename(in.Name + extension)
	}
	w := out.Replace(archive.ContentType(extension))
	name := archive.SafeName(cmp.Or(in.Name, in.ID))
	if s.Format == archive.Tar {
		return writeTar(w, name, in.Content)
	}
	c, err := s.compressor()
	if err != nil {
		return err
	}
	defer s.compressors.Put(c)
	if s.Format == archive.Zip {
		return writeZip(w, name, in.Content, c)
	}
	c.Reset(w)
	if z, ok := c.(*gzip.Writer); ok {
		z.ModTime = time.Unix(0, 0) // means "no time" in the header
	}
	return copyAndClose(c, in.Content, c)
}

func (s *step) compressor() (compressor, error) {
	if c, ok := s.compressors.Get().(compressor); ok {
		return c, nil
	}
	if s.Format == archive.Gzip {
		return gzip.NewWriterLevel(nil, s.Level)
	}
	return flate.NewWriter(nil, s.Level)
}

func writeZip(w io.Writer, name string, content io.Reader, c compressor) error {
	z := zip.NewWriter(w)
	z.RegisterCompressor(zip.Deflate, func(packed io.Writer) (io.WriteCloser, error) {
		c.Reset(packed)
		return c, nil
	})
	header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: modified}
	header.SetMode(0o644)
	entry, err := z.CreateHeader(header)
	if err != nil {
		return err
	}
	return copyAndClose(entry, content, z)
}

func writeTar(w io.Writer, name string, content *io.SectionReader) error {
	t := tar.NewWriter(w)
	if err := t.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: content.Size(), Mode: 0o644, ModTime: modified}); err != nil {
		return err
	}
	return copyAndClose(t, content, t)
}

func copyAndClose(w io.Writer, content io.Reader, c io.Closer) error {
	if _, err := io.Copy(w, content); err != nil {
		return err
	}
	return c.Close()
}
