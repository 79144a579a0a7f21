package filename

import (
	"path"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Fold returns the form in which names and patterns are compared. Some systems write ü as one
// character, and others as u with a combining mark. The result must not be used to open a file or
// to identify an item.
func Fold(name string, ignoreCase bool) string {
	name = norm.NFC.String(name)
	if ignoreCase {
		return strings.ToLower(name)
	}
	return name
}

// Match is like [path.Match] for the folded pattern and name. An invalid pattern matches nothing.
func Match(pattern, name string, ignoreCase bool) bool {
	ok, err := path.Match(Fold(pattern, ignoreCase), Fold(name, ignoreCase))
	return ok && err == nil
}
