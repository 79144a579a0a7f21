package parts

import (
	"bytes"
	"encoding/base64"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// Text decodes a field, including RFC 2047 encoded words, to a single line of UTF-8.
func Text(value string) string { return TextIn(value, "") }

// TextIn is [Text] for a field of an email that declares a character set for its content.
func TextIn(value, charset string) string {
	return strings.TrimSpace(plaintext.OneLine(decodeWords(value[:min(len(value), fieldMax)], charset)))
}

// Labeled returns the source for text with a charset label, and whether the label is known.
func Labeled(label string) (_ text.Source, known bool) {
	c := text.LookupLabel(label)
	if c == text.ASCII { // the default label of many programs, whatever they send
		c = text.UTF8
	}
	return text.Source{Given: c}, c != nil
}

// toUTF8 decodes text with a label, which may be empty. A header cannot be refused, so text that
// contradicts its label keeps its bytes, as %XX unless they are UTF-8.
func toUTF8(raw []byte, label string) string {
	source, _ := Labeled(label)
	if decoded, err := io.ReadAll(source.NewReader(bytes.NewReader(raw))); err == nil {
		return string(decoded)
	}
	return errtext.EscapeInvalid(string(raw))
}

// unlabeled decodes bytes outside encoded words, which are UTF-8 (RFC 6532). Old programs write them
// in the character set of the email's content.
func unlabeled(raw, charset string) string {
	if utf8.ValidString(raw) || strings.HasPrefix(strings.ToLower(charset), "utf") {
		return errtext.EscapeInvalid(raw)
	}
	return toUTF8([]byte(raw), charset)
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
func decodeWords(s, charset string) string {
	if !strings.Contains(s, "=?") {
		return unlabeled(s, charset)
	}
	var b strings.Builder
	var held word     // may be continued by the next word
	var source string // original text of held
	flush := func() {
		if source == "" {
			return
		}
		if _, known := Labeled(held.charset); known {
			b.WriteString(toUTF8(held.data, held.charset))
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
		b.WriteString(unlabeled(s[:next], charset))
		s = s[next:]
	}
	flush()
	return b.String()
}
