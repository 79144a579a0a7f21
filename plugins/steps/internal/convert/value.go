package convert

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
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
	case f.Type == "boolean":
		return parseBoolean(trimmed)
	}
	separator := "."
	if isFlat(s.From) {
		separator = s.separator()
	}
	n, ok := parseNumber(trimmed, separator)
	implied := s.From == "fixed" && f.Decimals > 0
	switch {
	case !ok && isFlat(s.From):
		return v, fmt.Errorf("is not a number like -1234%s5; check decimal_separator, and remove thousands separators and currency signs", separator)
	case !ok:
		return v, errors.New("is not a number like -1234.5; correct the value, or remove the field's type")
	case implied && (n.fraction != "" || n.exponent != ""):
		return v, errors.New("has a decimal separator or an exponent, but its decimal places are implied; remove decimals")
	case implied:
		digits := strings.Repeat("0", f.Decimals) + n.whole
		n.whole, n.fraction = digits[:len(n.whole)], digits[len(n.whole):]
	case f.Type == "integer" && (strings.Trim(n.fraction, "0") != "" || n.exponent != ""):
		return v, errors.New("is not a whole number without an exponent; correct the value, or use type: number")
	case f.Type == "integer":
		n.fraction = ""
	}
	return value{kindNumber, n.String()}, nil
}

func parseBoolean(text string) (value, error) {
	switch strings.ToLower(text) {
	case "true", "t", "yes", "y", "1":
		return value{kindBoolean, "true"}, nil
	case "false", "f", "no", "n", "0":
		return value{kindBoolean, "false"}, nil
	}
	return value{}, errors.New("is not true, false, yes, no, 1 or 0; correct the value, or remove the field's type")
}

// number is a decimal number. The exponent includes its E.
type number struct{ sign, whole, fraction, exponent string }

// parseNumber also accepts a sign at the end, as SAP and COBOL programs write it.
func parseNumber(text, separator string) (n number, ok bool) {
	if last := len(text) - 1; last > 0 && isSign(text[0]) {
		n.sign, text = text[:1], text[1:]
	} else if last > 0 && isSign(text[last]) {
		n.sign, text = text[last:], text[:last]
	}
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		text, n.exponent = text[:i], text[i:]
		digits := n.exponent[1:]
		if digits != "" && isSign(digits[0]) {
			digits = digits[1:]
		}
		if digits == "" || !isDigits(digits) {
			return n, false
		}
	}
	n.sign = strings.TrimPrefix(n.sign, "+")
	n.whole, n.fraction, _ = strings.Cut(text, separator)
	return n, len(n.whole)+len(n.fraction) > 0 && isDigits(n.whole) && isDigits(n.fraction)
}

func isSign(b byte) bool { return b == '+' || b == '-' }

func isDigits(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
}

// String returns the number in JSON syntax.
func (n number) String() string {
	whole := cmp.Or(strings.TrimLeft(n.whole, "0"), "0")
	if n.fraction == "" {
		return n.sign + whole + n.exponent
	}
	return n.sign + whole + "." + n.fraction + n.exponent
}

// scaled returns the number times 10 to the power of decimals, if that is a whole number.
func (n number) scaled(decimals int) (number, bool) {
	fraction := strings.TrimRight(n.fraction, "0")
	if n.exponent != "" || len(fraction) > decimals {
		return n, false
	}
	return number{sign: n.sign, whole: n.whole + fraction + strings.Repeat("0", decimals-len(fraction))}, true
}
