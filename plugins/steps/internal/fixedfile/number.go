package fixedfile

import (
	"cmp"
	"regexp"
	"strings"
)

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

// groupedNumber matches a number whose digits are grouped with _.
var groupedNumber = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}(_\d{3})+([.,]\d*)?[-+]?$`)

// thousandsSeparators has the characters that each value of thousands_separator stands for.
var thousandsSeparators = map[string]*strings.Replacer{
	"point":      strings.NewReplacer(".", "_"),
	"comma":      strings.NewReplacer(",", "_"),
	"space":      strings.NewReplacer(" ", "_", "\u00a0", "_", "\u202f", "_"),
	"apostrophe": strings.NewReplacer("'", "_", "’", "_"),
}

// Ungroup removes the named thousands separators, but only if they all are in their places.
func Ungroup(text, name string) string {
	if r := thousandsSeparators[name]; r != nil && !strings.Contains(text, "_") && groupedNumber.MatchString(r.Replace(text)) {
		return strings.ReplaceAll(r.Replace(text), "_", "")
	}
	return text
}
