package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
)

// The supported formats.
const (
	Zip  = "zip"
	Gzip = "gzip"
	Tar  = "tar"
)

const (
	tarBlock    = 512
	bufferBytes = 128 << 10
)

// signatures also lists unsupported formats, so that errors can name them.
var signatures = []struct{ prefix, format string }{
	{"PK\x03\x04", Zip}, {"PK\x05\x06", Zip}, {"PK00PK", Zip}, {"PK\x07\x08", Zip}, {"\x1f\x8b", Gzip},
	{"7z\xbc\xaf\x27\x1c", "7z"}, {"Rar!\x1a\x07", "RAR"}, {"BZh", "bzip2"}, {"\xfd7zXZ\x00", "xz"},
	{"\x28\xb5\x2f\xfd", "Zstandard"}, {"\x1f\x9d", "Unix compress (.Z)"}, {"-----BEGIN PGP", "PGP"},
}

// sniff returns the format that r starts with, or "".
func sniff(r io.Reader) string {
	head := make([]byte, tarBlock)
	n, _ := io.ReadFull(r, head) // the format's reader reports errors
	// A tar archive starts with a file name, which may look like any signature.
	if n == tarBlock && string(head[257:262]) == "ustar" && !bytes.HasPrefix(head, []byte(zipLocalHeader)) && head[0] != 0x1f {
		return Tar
	}
	for _, s := range signatures {
		if bytes.HasPrefix(head[:n], []byte(s.prefix)) {
			return s.format
		}
	}
	return ""
}

// fromStart returns an independent reader for all of content.
func fromStart(content *io.SectionReader) *io.SectionReader {
	return io.NewSectionReader(content, 0, content.Size())
}

// Detect returns the format of content. A tar archive that is compressed with gzip is Tar.
func Detect(content *io.SectionReader) (string, error) {
	switch format := sniff(fromStart(content)); format {
	case Gzip:
		if r, err := gzip.NewReader(fromStart(content)); err == nil && sniff(r) == Tar {
			return Tar, nil
		}
		return Gzip, nil
	case Zip, Tar:
		return format, nil
	}
	return "", wrongFormat(content, "zip, gzip or tar")
}

// wrongFormat returns the error for content that is not in the wanted format.
func wrongFormat(content *io.SectionReader, want string) error {
	if content.Size() == 0 {
		return fmt.Errorf("the input is empty; expected %s format", want)
	}
	switch found := sniff(fromStart(content)); found {
	case "":
		return fmt.Errorf("the input is not in %s format; if only some messages are, add a when condition to the step", want)
	case "PGP":
		return errors.New("the input is a PGP message; add a pgp step before this one")
	case Zip, Gzip, Tar:
		return fmt.Errorf("the input is in %s format, not %s; change the step's format", found, want)
	default:
		return fmt.Errorf("the input is in %s format, which is not supported; ask the sender for %s, or use a command step", found, want)
	}
}
