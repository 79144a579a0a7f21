package archive

import (
	"cmp"
	"fmt"
	"path"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
)

var nameEncodings = map[string]*charmap.Charmap{
	"cp437": charmap.CodePage437, "cp850": charmap.CodePage850, "cp852": charmap.CodePage852,
	"cp866": charmap.CodePage866, "windows-1252": charmap.Windows1252,
}

// decodeName converts a stored name to UTF-8. It ignores zip's UTF-8 flag, which macOS omits.
func (s Settings) decodeName(raw string) string {
	if utf8.ValidString(raw) {
		return raw
	}
	encoding := cmp.Or(nameEncodings[s.NameEncoding], charmap.CodePage437)
	var name strings.Builder
	for _, b := range []byte(raw) {
		name.WriteRune(encoding.DecodeByte(b))
	}
	return name.String()
}

// safePath turns a name from a partner into a relative path that cannot leave a directory.
func safePath(name string) string {
	if len(name) > 2 && name[1] == ':' && (name[2] == '/' || name[2] == '\\') {
		name = name[2:] // a drive letter
	}
	name = strings.Map(func(r rune) rune {
		switch {
		case r == '\\':
			return '/'
		case r == utf8.RuneError, unicode.IsControl(r), unicode.Is(unicode.Bidi_Control, r):
			return '_'
		}
		return r
	}, name)
	return cmp.Or(path.Clean("/" + name)[1:], "_")
}

// SafeName returns the last element of a path from a partner, without control characters.
func SafeName(name string) string { return path.Base(safePath(name)) }

// makeNamesUnique numbers repeated names (a.csv, a-2.csv), so that the files do not overwrite each
// other at a destination, even one that ignores case.
func makeNamesUnique(files []File) {
	taken := make(map[string]bool, len(files))
	for _, f := range files {
		taken[strings.ToLower(f.Name)] = true
	}
	last := make(map[string]int, len(files))
	for i, f := range files {
		key, ext := strings.ToLower(f.Name), filename.Ext(f.Name)
		if last[key] == 0 {
			last[key] = 1
			continue
		}
		for taken[strings.ToLower(files[i].Name)] {
			last[key]++
			files[i].Name = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(f.Name, ext), last[key], ext)
		}
		taken[strings.ToLower(files[i].Name)] = true
	}
}

// TrimExtension removes the first of extensions that name ends with, ignoring case. It never
// removes the whole name.
func TrimExtension(name string, extensions ...string) (_ string, found bool) {
	for _, ext := range extensions {
		if n := len(name) - len(ext); n > 0 && strings.EqualFold(name[n:], ext) {
			return name[:n], true
		}
	}
	return name, false
}

// contentTypes is used instead of package mime, whose answers depend on the node.
var contentTypes = map[string]string{
	".csv": "text/csv", ".json": "application/json", ".pdf": "application/pdf", ".txt": "text/plain", ".xml": "application/xml",
	".gz": "application/gzip", ".tar": "application/x-tar", ".zip": "application/zip",
}

// ContentType returns the content type for a file name.
func ContentType(name string) string {
	return cmp.Or(contentTypes[strings.ToLower(path.Ext(name))], "application/octet-stream")
}
