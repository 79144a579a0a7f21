package archive

import (
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/sdk"
)

// Settings are the settings for reading archives. Steps embed them. A step that has a Validate
// method of its own must call this type's.
type Settings struct {
	Pattern          string `json:"pattern,omitempty" jsonschema_description:"For zip and tar: glob for the files to extract, such as *.csv, ignoring case. It is matched against the base name, or against the whole path if it contains a slash. Other files are discarded and counted in archive.skipped. Default: every file."`
	NameEncoding     string `json:"name_encoding" jsonschema:"enum=cp437,enum=cp850,enum=cp852,enum=cp866,enum=windows-1252,default=cp437" jsonschema_description:"For zip and tar: encoding of file names that are not UTF-8. Windows uses cp437 in the US, cp850 in Western Europe, cp852 in Central Europe and cp866 for Cyrillic."`
	MaxUnpackedBytes int64  `json:"max_unpacked_bytes" jsonschema:"minimum=1,default=4294967296" jsonschema_description:"Maximum total size in bytes of the files unpacked from one message."`
	MaxRatio         int64  `json:"max_ratio" jsonschema:"minimum=0,default=250" jsonschema_description:"Maximum ratio of unpacked to packed size. It applies only above 64 MiB of unpacked data. 0 means no limit."`
	MaxEntries       int    `json:"max_entries" jsonschema:"minimum=1,maximum=1000000,default=10000" jsonschema_description:"For zip and tar: maximum number of entries in an archive, including directories."`
}

// Validate checks the settings.
func (s Settings) Validate() error {
	var errs []error
	if _, err := path.Match(s.Pattern, ""); err != nil {
		errs = append(errs, &sdk.PropertyError{Property: "pattern", Problem: "is not a valid glob; check its brackets and backslashes"})
	}
	if nameEncodings[s.NameEncoding] == nil {
		errs = append(errs, &sdk.PropertyError{Property: "name_encoding", Problem: "must be cp437, cp850, cp852, cp866 or windows-1252"})
	}
	return errors.Join(errs...)
}

func (s Settings) matches(p string) bool {
	if s.Pattern == "" {
		return true
	}
	if !strings.Contains(s.Pattern, "/") {
		p = path.Base(p)
	}
	return filename.Match(s.Pattern, p, true)
}

func (s Settings) tooManyEntries() error {
	return fmt.Errorf("the archive has more than %d entries; raise max_entries if that is expected", s.MaxEntries)
}

// ratioThreshold is the unpacked size up to which any ratio is accepted. Small files of padded
// records legitimately compress very well.
const ratioThreshold = 64 << 20

// limit is the maximum unpacked size of one input, and the error for exceeding it.
type limit struct {
	bytes    int64
	exceeded error
}

func (s Settings) limitFor(packed int64) limit {
	if s.MaxRatio > 0 && packed < s.MaxUnpackedBytes/s.MaxRatio && ratioThreshold < s.MaxUnpackedBytes {
		return limit{max(packed*s.MaxRatio, ratioThreshold), explained{fmt.Errorf(
			"the input unpacks to more than %d times its size of %d bytes; raise max_ratio if that is expected", s.MaxRatio, packed)}}
	}
	return limit{s.MaxUnpackedBytes, explained{fmt.Errorf(
		"the input unpacks to more than %d bytes; raise max_unpacked_bytes if that is expected", s.MaxUnpackedBytes)}}
}

// limitedReader counts the bytes that it reads, and fails once they exceed the limit.
type limitedReader struct {
	r     io.Reader
	limit limit
	// allowance is the number of bytes that do not count toward the limit.
	allowance int64
	read      int64
}

func (l *limitedReader) Read(b []byte) (int, error) {
	n, err := l.r.Read(b)
	if l.read += int64(n); l.read-l.allowance > l.limit.bytes {
		return 0, l.limit.exceeded
	}
	return n, err
}
