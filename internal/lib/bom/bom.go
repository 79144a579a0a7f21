// Package bom reads the text files that Windows programs save with a byte order mark.
package bom

import (
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Strip removes a byte order mark, and converts UTF-16 that has one to UTF-8. It returns other data
// unchanged.
func Strip(data []byte) []byte {
	stripped, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return data // the file's parser reports the mistake
	}
	return stripped
}
