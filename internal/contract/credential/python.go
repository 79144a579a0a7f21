package credential

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
)

var (
	pythonEscapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`)
	pythonQuote   = strings.NewReplacer("+", "%20", "%2F", "/")
)

// PythonSpellings returns the escaped forms that an adapter or a server in Python prints: the repr
// of a str and of bytes, json.dumps, and urllib.parse.quote. It omits those that equal the value.
func PythonSpellings(value string) []string {
	repr := pythonEscapes.Replace(value)
	var asBytes, asJSON []byte
	for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(repr, `"`, `\"`))) {
		asJSON = appendASCII(asJSON, `\u%04x`, unit)
	}
	if strings.Contains(value, `"`) { // otherwise repr switches to double quotes
		repr = strings.ReplaceAll(repr, "'", `\'`)
	}
	for _, c := range []byte(repr) {
		asBytes = appendASCII(asBytes, `\x%02x`, uint16(c))
	}
	all := []string{repr, string(asBytes), string(asJSON), pythonQuote.Replace(url.QueryEscape(value))}
	return slices.DeleteFunc(all, func(s string) bool { return s == value })
}

func appendASCII(to []byte, escape string, c uint16) []byte {
	if c < ' ' || c >= unicode.MaxASCII {
		return fmt.Appendf(to, escape, c)
	}
	return append(to, byte(c))
}

// valueInPair is valueAfter for the comma in ('Header-Name', 'value').
func (n Names) valueInPair(before, rest string) (start, length int) {
	before, quoted := strings.CutSuffix(before, "'")
	if !quoted || !strings.HasPrefix(rest, " '") && !strings.HasPrefix(rest, " b'") {
		return 0, 0
	}
	lead := strings.TrimRightFunc(before, isNameRune)
	if !strings.HasSuffix(lead, "('") && !strings.HasSuffix(lead, "(b'") || !n.isHeader(before[len(lead):]) {
		return 0, 0
	}
	skip := 1 + bytesPrefix(rest[1:])
	start, length = valueExtent(rest[skip:], "")
	return skip + start, length
}

// bytesPrefix returns the length of the b in b'value', or 0.
func bytesPrefix(text string) int {
	if strings.HasPrefix(text, "b'") {
		return 1
	}
	return 0
}
