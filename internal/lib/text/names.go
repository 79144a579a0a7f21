package text

import (
	"slices"
	"strings"
)

// IndexName returns the index of name in names, or else that of the only name that differs from it
// just in letter case. It returns -1 if there is neither.
func IndexName(names []string, name string) int {
	if i := slices.Index(names, name); i >= 0 {
		return i
	}
	matches := func(other string) bool { return strings.EqualFold(other, name) }
	i := slices.IndexFunc(names, matches)
	if slices.ContainsFunc(names[i+1:], matches) {
		return -1
	}
	return i
}

// Respell gives the columns of a header the letter case of the wanted names; see [IndexName].
func Respell(header, wanted []string) {
	for _, name := range wanted {
		if i := IndexName(header, name); i >= 0 && !slices.Contains(wanted, header[i]) {
			header[i] = name
		}
	}
}
