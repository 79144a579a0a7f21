// Package filename matches file names against patterns, and finds their extensions.
package filename

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// wrappers are the extensions that compression, encryption and signing add to a complete name.
var wrappers = []string{
	".7z", ".br", ".bz2", ".gz", ".lz4", ".xz", ".z", ".zip", ".zst",
	".age", ".asc", ".enc", ".gpg", ".p7m", ".p7s", ".pgp", ".sig",
}

// format matches an extension that can name a format, unlike the date in report.20260102.gz.
var format = regexp.MustCompile(`^\.[A-Za-z][A-Za-z0-9]{0,6}$`)

// Ext is like [path.Ext], but the extension of a compressed, encrypted or signed file includes the
// one before it: .json.gz, or .tar.gz.pgp.
func Ext(name string) string {
	last := path.Ext(name)
	stem := strings.TrimSuffix(name, last)
	for isWrapper(last) {
		last = path.Ext(stem)
		if last == stem || !isWrapper(last) && !format.MatchString(last) {
			break
		}
		stem = strings.TrimSuffix(stem, last)
	}
	return name[len(stem):]
}

// Shorten returns a name of at most limit bytes that keeps its extension, with mark before that.
func Shorten(name, mark string, limit int) string {
	extension := Ext(name)
	if len(extension) > 20 {
		extension = ""
	}
	stem := strings.TrimSuffix(name, extension)
	if room := limit - len(mark) - len(extension); len(stem) > room {
		stem = strings.ToValidUTF8(stem[:room], "")
	}
	return stem + mark + extension
}

func isWrapper(extension string) bool { return slices.Contains(wrappers, strings.ToLower(extension)) }
