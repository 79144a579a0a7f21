package parts

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// parseValue parses a field such as Content-Type into its lower-case value and its parameters,
// keyed by lower-case name. Besides RFC 2045 and RFC 2231, it accepts common mistakes: unquoted
// values that contain spaces or "=", and unterminated quotes.
func parseValue(field string) (value string, params map[string]param) {
	rest := skipSeparators(field[:min(len(field), fieldMax)])
	if end := strings.IndexAny(rest, "; \t("); end >= 0 {
		value, rest = rest[:end], rest[end:]
	} else {
		value, rest = rest, ""
	}
	params = map[string]param{}
	for {
		rest = skipSeparators(rest)
		name, after, found := strings.Cut(rest, "=")
		if !found {
			return strings.ToLower(value), params
		}
		if end := strings.LastIndexByte(name, ';'); end >= 0 {
			name = name[end+1:] // skip preceding parameters that have no value
		}
		name, number, extended := strings.Cut(strings.ToLower(strings.TrimSpace(name)), "*")
		p := piece{number: -1}
		number, last := strings.CutSuffix(number, "*")
		p.encoded = extended && (last || number == "")
		if n, err := strconv.Atoi(number); err == nil && n >= 0 {
			p.number = n
		}
		p.text, rest = parameter(strings.TrimLeft(after, " \t"), name == "name" || name == "filename")
		if len(params[name]) < partsMax {
			params[name] = append(params[name], p)
		}
	}
}

// Disposition returns the decoded parameters of a Content-Disposition header, by lower-case name.
func Disposition(field string) map[string]string {
	_, params := parseValue(field)
	decoded := map[string]string{}
	for name, p := range params {
		decoded[name] = p.decode("")
	}
	return decoded
}

// skipSeparators skips the whitespace, separators and comments before a value.
func skipSeparators(s string) string {
	for {
		s = strings.TrimLeft(s, " \t;,")
		if !strings.HasPrefix(s, "(") {
			return s
		}
		_, after, ended := strings.Cut(s, ")")
		if !ended {
			return ""
		}
		s = after
	}
}

// parameter consumes one value from the start of s. A file name may contain spaces, quotes and
// parentheses, even if it is unquoted.
func parameter(s string, isName bool) (value, rest string) {
	if strings.HasPrefix(s, `"`) {
		return quoted(s[1:], isName)
	}
	end := 0
	for end < len(s) && s[end] != ';' {
		end += max(1, encodedWord(s[end:]))
	}
	value, rest = strings.TrimSpace(s[:end]), s[end:]
	if !isName {
		if blank := strings.IndexAny(value, " \t("); blank >= 0 {
			value, rest = value[:blank], value[blank:]+rest
		}
	}
	return value, rest
}

func quoted(s string, isName bool) (value, rest string) {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '\\' && i+1 < len(s) && (s[i+1] == '"' || s[i+1] == '\\'):
			i++ // any other backslash is a path separator
		case s[i] == '"':
			after := strings.TrimLeft(s[i+1:], " \t")
			if !isName || after == "" || after[0] == ';' || after[0] == '(' {
				return b.String(), s[i+1:]
			}
		}
		b.WriteByte(s[i])
	}
	return strings.TrimSpace(b.String()), ""
}

// param is a parameter value, which may consist of several continuations (RFC 2231).
type param []piece

type piece struct {
	number  int // -1 for a value without continuations
	encoded bool
	text    string
}

func (p param) empty() bool { return p.text() == "" }

// pieces returns the pieces to use. In order of preference, these are the extended value, the
// sorted continuations, or the plain value.
func (p param) pieces() param {
	numbered := param{}
	for _, piece := range p {
		if piece.number < 0 && piece.encoded {
			return param{piece}
		}
		if piece.number >= 0 {
			numbered = append(numbered, piece)
		}
	}
	if len(numbered) > 0 {
		slices.SortStableFunc(numbered, func(a, b piece) int { return a.number - b.number })
		return numbered
	}
	return p[:min(len(p), 1)]
}

// text returns the undecoded value.
func (p param) text() string {
	var b strings.Builder
	for _, piece := range p.pieces() {
		b.WriteString(piece.text)
	}
	return b.String()
}

// decode returns the decoded value. charset is the part's character set.
func (p param) decode(charset string) string {
	var b strings.Builder
	encoded := false
	for _, piece := range p.pieces() {
		text := piece.text
		if piece.encoded {
			if !encoded { // only the first one names the charset
				if set := strings.SplitN(text, "'", 3); len(set) == 3 {
					charset, text = set[0], set[2]
				}
			}
			encoded = true
			text = unescape(text)
		}
		b.WriteString(text)
	}
	if encoded {
		return plaintext.OneLine(toUTF8([]byte(b.String()), charset))
	}
	return plaintext.OneLine(decodeWords(b.String(), charset))
}

// unescape decodes %XX escapes and leaves invalid ones unchanged.
func unescape(s string) string {
	if plain, err := url.PathUnescape(s); err == nil {
		return plain
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			if c, err := strconv.ParseUint(s[i+1:i+3], 16, 8); err == nil {
				b.WriteByte(byte(c))
				i += 2
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return b.String()
}
