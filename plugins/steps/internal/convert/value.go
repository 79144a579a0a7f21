package convert

import (
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
)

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
	case f.cell().IsTime():
		text, err := s.convertTime(trimmed, f.times)
		return value{kindString, text}, err
	}
	cell, separator := f.cell(), ""
	if isFlat(s.From) {
		separator = s.separator()
	}
	if s.From != "fixed" {
		cell.Decimals = 0 // they apply to the output
	}
	trimmed = strings.Replace(trimmed, "\u2212", "-", 1) // the minus sign of Swedish and other locales
	// A workbook's numbers have a decimal point, so its 1.234 is not a thousand.
	if !s.fromSheet || s.ThousandsSeparator != "point" || strings.Contains(trimmed, ",") {
		trimmed = fixedfile.Ungroup(trimmed, s.ThousandsSeparator)
	}
	text, err := cell.Parse(trimmed, separator)
	if f.Type == "boolean" {
		return value{kindBoolean, text}, err
	}
	return value{kindNumber, text}, err
}

// convertTime applies a format to the sides of the conversion that are CSV or fixed-width.
func (s settings) convertTime(text string, f fixedfile.TimeFormat) (_ string, err error) {
	if isFlat(s.From) {
		text, err = f.Parse(text)
	}
	if err == nil && isFlat(s.To) {
		return f.Format(text)
	}
	return text, err
}
