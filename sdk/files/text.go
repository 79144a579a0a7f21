package files

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
)

// escaped matches a non-UTF-8 byte written as %XX, or a literal %XX that was escaped by
// inserting 25 after the %.
var escaped = regexp.MustCompile(`%(?:25)*[89A-F][0-9A-F]`)

// Text encodes a file name or path as valid UTF-8, so that different names stay different.
// Invalid bytes become %XX. A valid name is unchanged unless it collides with the encoding of
// another: M\xfcller becomes M%FCller, so a file really named M%FCller becomes M%25FCller.
//
// Text is not idempotent. Apply it once, to the raw name.
//
// Deprecated: For Fairlead's own use.
func Text(name string) string {
	if !utf8.ValidString(name) {
		return escape(name)
	}
	// Each level of encoding inserts one more 25.
	rows := len(name)
	for _, e := range escaped.FindAllString(name, -1) {
		rows = min(rows, (len(e)-len("%FC"))/len("25"))
	}
	first := escaped.ReplaceAllStringFunc(name, func(e string) string { return "%" + e[1+rows*len("25"):] })
	if other := unescape(first); !utf8.ValidString(other) && escape(other) == first {
		return escape(name)
	}
	return name
}

func escape(name string) string {
	return errtext.EscapeInvalid(escaped.ReplaceAllStringFunc(name, func(e string) string { return "%25" + e[1:] }))
}

// unescape reverses escape.
func unescape(text string) string {
	return escaped.ReplaceAllStringFunc(text, func(e string) string {
		if rest, more := strings.CutPrefix(e, "%25"); more {
			return "%" + rest
		}
		var b byte
		_, _ = fmt.Sscanf(e, "%%%02X", &b) // the pattern guarantees a match
		return string([]byte{b})
	})
}

// Quoted is an older path encoding that some adapters still use for item keys. A path that is
// not valid UTF-8 becomes a Go string literal.
//
// Deprecated: For Fairlead's own use.
func Quoted(path string) string {
	if utf8.ValidString(path) {
		return path
	}
	return strconv.Quote(path)
}
