package convert

import "strings"

type kind uint8

const (
	kindAbsent kind = iota
	kindNull
	kindString
	kindNumber  // the text is a JSON number
	kindBoolean // the text is true or false
)

// value is a field's value. Numbers stay text, so that no digit is lost.
type value struct {
	kind kind
	text string
}

// flat returns the value's text in a CSV or fixed-width file.
func (v value) flat(separator string) string {
	if v.kind == kindNumber {
		return strings.Replace(v.text, ".", separator, 1)
	}
	return v.text
}

// typed converts a value to its field's type. The error continues a sentence that starts with the
// field's name.
func (s settings) typed(v value, f field) (value, error) {
	trimmed := strings.TrimSpace(v.text)
	switch {
	case f.Type == "string":
		return value{kindString, v.text}, nil
	case trimmed == "":
		return value{kind: kindNull}, nil
	}
	cell, separator := f.cell(), ""
	if isFlat(s.From) {
		separator = s.separator()
	}
	if s.From != "fixed" {
		cell.Decimals = 0 // they apply to the output
	}
	trimmed = strings.Replace(trimmed, "\u2212", "-", 1) // the minus sign of Swedish and other locales
	text, err := cell.Parse(trimmed, separator)
	if f.Type == "boolean" {
		return value{kindBoolean, text}, err
	}
	return value{kindNumber, text}, err
}
