package parts

import (
	"bytes"
	"encoding/base64"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/emersion/go-message/charset"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// Text decodes a field, including RFC 2047 encoded words, to a single line of UTF-8.
func Text(value string) string {
	return strings.TrimSpace(plaintext.OneLine(decodeWords(value[:min(len(value), fieldMax)])))
}

// ToUTF8 converts text from the named charset. If the charset is missing or wrong, the text is
// read as UTF-8 if valid, and otherwise as Windows-1252. known reports whether the name was
// recognized.
func ToUTF8(text []byte, name string) (converted string, known bool) {
	switch strings.ToLower(name) {
	case "", "utf-8", "utf8", "us-ascii", "ascii":
		known = true
	default:
		r, err := charset.Reader(name, bytes.NewReader(text))
		if known = err == nil; known {
			if all, err := io.ReadAll(r); err == nil {
				return string(all), true
			}
		}
	}
	if utf8.Valid(text) {
		return string(text), known
	}
	r, err := charset.Reader("windows-1252", bytes.NewReader(text))
	if err != nil {
		return strings.ToValidUTF8(string(text), "\uFFFD"), known
	}
	all, _ := io.ReadAll(r) // cannot fail for an in-memory reader
	return string(all), known
}

// word is one encoded word (RFC 2047).
type word struct {
	charset string
	data    []byte
}

// wordMax is the maximum length of an encoded word. RFC 2047 allows 75 characters.
const wordMax = 2 << 10

// encodedWord returns the length of the encoded word at the start of s, or 0 if there is none.
func encodedWord(s string) int {
	if !strings.HasPrefix(s, "=?") {
		return 0
	}
	name := strings.IndexByte(s[2:], '?')
	if name <= 0 || 2+name+3 > len(s) || s[2+name+2] != '?' {
		return 0
	}
	text := 2 + name + 3
	end := strings.Index(s[text:min(len(s), text+wordMax)], "?=")
	if end < 0 {
		return 0
	}
	return text + end + 2
}

// parseWord decodes an encoded word. It accepts spaces, which are invalid but common.
func parseWord(s string) (w word, ok bool) {
	name, rest, _ := strings.Cut(s[2:], "?")
	w.charset, _, _ = strings.Cut(name, "*") // RFC 2231 adds the language
	text := rest[2 : len(rest)-2]
	switch rest[0] {
	case 'q', 'Q':
		w.data = []byte(unescape(strings.NewReplacer("%", "%25", "=", "%", "_", " ").Replace(text)))
		return w, true
	case 'b', 'B':
		digits := strings.Map(func(r rune) rune {
			if r == ' ' || r == '=' {
				return -1
			}
			return r
		}, text)
		data, err := base64.RawStdEncoding.DecodeString(digits)
		w.data = data
		return w, err == nil
	}
	return w, false
}

// decodeWords decodes the encoded words in s. Whitespace between adjacent words is dropped. A
// character may span two words, because common clients split them that way. A word that cannot
// be decoded is left unchanged.
func decodeWords(s string) string {
	if !strings.Contains(s, "=?") {
		text, _ := ToUTF8([]byte(s), "")
		return text
	}
	var b strings.Builder
	var held word     // may be continued by the next word
	var source string // original text of held
	flush := func() {
		if source == "" {
			return
		}
		if text, known := ToUTF8(held.data, held.charset); known {
			b.WriteString(text)
		} else {
			b.WriteString(source)
		}
		held, source = word{}, ""
	}
	for s != "" {
		blanks := len(s) - len(strings.TrimLeft(s, " \t"))
		if n := encodedWord(s[blanks:]); n > 0 && (source != "" || blanks == 0) {
			if w, ok := parseWord(s[blanks : blanks+n]); ok {
				if !strings.EqualFold(w.charset, held.charset) {
					flush()
				}
				held = word{w.charset, append(held.data, w.data...)}
				source += s[:blanks+n]
				s = s[blanks+n:]
				continue
			}
		}
		flush()
		next := strings.Index(s[1:], "=?") + 1
		if next == 0 {
			next = len(s)
		}
		if blanks > 0 {
			next = min(next, blanks)
		}
		text, _ := ToUTF8([]byte(s[:next]), "")
		b.WriteString(text)
		s = s[next:]
	}
	flush()
	return b.String()
}
