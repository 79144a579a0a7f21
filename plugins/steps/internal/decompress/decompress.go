// Package decompress implements the decompress step.
package decompress

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/archive"
	"github.com/fairlead-io/fairlead/sdk"
)

type settings struct {
	Format string `json:"format,omitempty" jsonschema:"enum=zip,enum=gzip,enum=tar" jsonschema_description:"Input format; tar includes .tar.gz. Default: detected from the content."`
	archive.Settings
}

func (s settings) Validate() error {
	switch s.Format {
	case archive.Gzip:
		if s.Pattern != "" {
			return &sdk.PropertyError{Property: "pattern", Problem: "does not apply to gzip; remove it, or use format: tar for .tar.gz files"}
		}
	case "", archive.Zip, archive.Tar:
	default:
		return &sdk.PropertyError{Property: "format", Problem: "must be zip, gzip or tar"}
	}
	return s.Settings.Validate()
}

// Step returns the decompress step.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name: "decompress", Summary: "Unpacks a gzip file, or a zip or tar archive that contains one file.", Context: archive.Properties,
	}, func(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) { return step{s}, nil })
}

type step struct{ settings }

func (s step) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) (err error) {
	if s.alreadyDecoded(in) {
		return nil
	}
	format := s.Format
	if format == "" {
		if format, err = archive.Detect(in.Content); err != nil {
			return err
		}
	}
	if format == archive.Gzip {
		return s.gunzip(in, out)
	}
	return s.extract(in, out, format)
}

// alreadyDecoded reports whether an http location has done this step's work. A sender may mark a
// gzip file with Content-Encoding, which the location decodes.
func (s step) alreadyDecoded(in *sdk.StepInput) bool {
	if in.Context["http.decoded"] == "" {
		return false
	}
	var magic [2]byte
	if _, err := in.Content.ReadAt(magic[:], 0); err != nil && !errors.Is(err, io.EOF) || magic == [2]byte{0x1f, 0x8b} {
		return false
	}
	_, notArchive := archive.Detect(in.Content)
	return s.Format == archive.Gzip || s.Format == "" && notArchive != nil
}

func (s step) gunzip(in *sdk.StepInput, out *sdk.StepOutput) error {
	name, _ := archive.TrimExtension(in.Name, ".gz", ".gzip")
	if stem, found := archive.TrimExtension(in.Name, ".tgz"); found {
		name = stem + ".tar"
	}
	stored, err := archive.Gunzip(out.Replace(archive.ContentType(name)), in.Content, s.Settings)
	out.Rename(cmp.Or(name, stored))
	return err
}

func (s step) extract(in *sdk.StepInput, out *sdk.StepOutput, format string) error {
	a, err := archive.Open(in.Content, format, s.Settings)
	switch {
	case err != nil:
		return err
	case len(a.Files) == 0:
		return errors.New("the archive contains no files; ask the sender to check it")
	case len(a.Files) > 1:
		return fmt.Errorf("the archive contains %d files; use the split step with format: %s to deliver each one", len(a.Files), format)
	}
	out.Count(sdk.RecordCounts{In: int64(1 + a.Skipped), Out: 1, Skipped: int64(a.Skipped)})
	return a.Extract(func(f archive.File) io.Writer {
		out.Rename(f.Name)
		out.Set(archive.PathProperty, f.Path)
		out.Set(archive.SkippedProperty, strconv.Itoa(a.Skipped))
		return out.Replace(archive.ContentType(f.Name))
	})
}
