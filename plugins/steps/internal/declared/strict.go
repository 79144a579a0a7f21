package declared

import (
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/ianaindex"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// ErrCharset continues a sentence that starts with the name of a value.
var ErrCharset = errors.New("is not in the declared character set, or that set is unknown; set encoding to the sender's, such as windows-1252")

// DecodeStrictly is like [Decode], but returns [ErrCharset] for bytes that are not text.
func DecodeStrictly(b []byte, charset encoding.Encoding) (string, error) {
	decoded := Decode(b, charset)
	if decoded != string(b) && strings.ContainsFunc(decoded, isGarbled) {
		return "", ErrCharset
	}
	return decoded, nil
}

func isGarbled(c rune) bool {
	return c == utf8.RuneError || c >= utf8.RuneSelf && unicode.IsControl(c)
}

// Charset returns the character set for writing: charset, or else the named one, or else nil.
func Charset(charset encoding.Encoding, name string) *text.Charset {
	if charset != nil {
		name, _ = ianaindex.MIME.Name(charset)
	}
	if name == "" {
		return nil
	}
	c, _ := text.Lookup(name)
	return c
}

// IsPlainUTF8 reports whether b can be read whatever its header declares. ISO 2022 is valid UTF-8
// too, but has escape characters.
func IsPlainUTF8(b []byte) bool { return utf8.Valid(b) && !slices.Contains(b, 0x1b) }
