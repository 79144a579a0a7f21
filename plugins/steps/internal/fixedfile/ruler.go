package fixedfile

import (
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// Ruler measures text. The zero value counts characters. Not safe for concurrent use.
type Ruler struct{ size func(rune) int }

// NewRuler returns a ruler for a width_unit setting. Bytes are those of the given character set.
func NewRuler(unit string, charset *text.Charset) (r Ruler, err error) {
	if unit == "bytes" {
		r.size, err = charset.Sizer()
	}
	return r, err
}

// Unit returns "characters" or "bytes".
func (r Ruler) Unit() string {
	if r.size == nil {
		return "characters"
	}
	return "bytes"
}

func (r Ruler) of(c rune) int {
	if r.size == nil {
		return 1
	}
	return r.size(c)
}

// Width returns the width of s.
func (r Ruler) Width(s string) (n int) {
	if r.size == nil {
		return utf8.RuneCountInString(s)
	}
	for _, c := range s {
		n += r.size(c)
	}
	return n
}

// Cut returns the start of s up to the given width, and its actual width. That is smaller if s is
// too short, and larger if the cut would fall inside a character.
func (r Ruler) Cut(s string, width int) (cell string, n int) {
	for i, c := range s {
		if n >= width {
			return s[:i], n
		}
		n += r.of(c)
	}
	return s, n
}
