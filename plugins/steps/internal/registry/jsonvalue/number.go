package jsonvalue

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// number is digits × 10^exponent. digits has no leading or trailing zeros, so it is empty for zero.
type number struct {
	negative bool
	digits   string
	exponent int64
}

// parseNumber takes a valid JSON number.
func parseNumber(text string) (n number) {
	text, n.negative = strings.CutPrefix(text, "-")
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		n.exponent, _ = strconv.ParseInt(text[i+1:], 10, 32) // saturates, which fits no type either
		text = text[:i]
	}
	whole, fraction, _ := strings.Cut(text, ".")
	all := strings.TrimLeft(whole+fraction, "0")
	n.digits = strings.TrimRight(all, "0")
	if n.digits == "" {
		return number{}
	}
	n.exponent += int64(len(all) - len(n.digits) - len(fraction))
	return n
}

// Unscaled returns the integer that is a number times 10^scale, as text. It returns an error if the
// number has more than scale decimal places, or if the result has more than precision digits.
func (v *Value) Unscaled(precision, scale int) (string, error) {
	n := parseNumber(string(v.Raw))
	zeros := n.exponent + int64(scale)
	switch {
	case n.digits == "":
		return "0", nil
	case zeros < 0 && scale == 0:
		return "", fmt.Errorf("%v is not a whole number; round it first", v)
	case zeros < 0:
		return "", fmt.Errorf("%v has more than %d decimal places; round it first", v, scale)
	case int64(len(n.digits))+zeros > int64(precision):
		return "", fmt.Errorf("%v has more than %d digits before the decimal point", v, precision-scale)
	}
	text := n.digits + strings.Repeat("0", int(zeros))
	if n.negative {
		text = "-" + text
	}
	return text, nil
}

// Int returns a number as a signed integer of 32 or 64 bits. It accepts 3.0 and 1e3.
func (v *Value) Int(bits int) (int64, error) {
	if n, err := strconv.ParseInt(string(v.Raw), 10, bits); err == nil {
		return n, nil
	}
	const maxDigits = 19
	text, err := v.Unscaled(maxDigits, 0)
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(text, 10, bits)
	if err != nil {
		return 0, fmt.Errorf("%v does not fit in a %d-bit integer", v, bits)
	}
	return n, nil
}

// Float returns a number as a float of 32 or 64 bits. It returns an error unless the float has every
// digit that was written, so it accepts 0.1, but not 16777217 in 32 bits.
func (v *Value) Float(bits int) (float64, error) {
	text := string(v.Raw)
	f, err := strconv.ParseFloat(text, bits)
	if err != nil {
		return 0, fmt.Errorf("%v is too large for a %d-bit float", v, bits)
	}
	written := parseNumber(text)
	prints := func(precision, bits int) bool {
		return parseNumber(strconv.FormatFloat(f, 'e', precision, bits)) == written
	}
	// Other programs print a float with its shortest digits, those of a double, or a fixed number of them.
	const maxExactDigits = 767
	if prints(-1, bits) || prints(-1, 64) || prints(min(len(written.digits), maxExactDigits)-1, 64) {
		return f, nil
	}
	return 0, fmt.Errorf("%v would become %s in a %d-bit float; round it first", v, AppendFloat(nil, f, bits), bits)
}

// AppendFloat appends the shortest number that reads as f. NaN and the infinities are strings.
func AppendFloat(b []byte, f float64, bits int) []byte {
	switch size := math.Abs(f); {
	case math.IsNaN(f):
		return append(b, `"NaN"`...)
	case math.IsInf(f, 1):
		return append(b, `"Infinity"`...)
	case math.IsInf(f, -1):
		return append(b, `"-Infinity"`...)
	case size != 0 && size < 1e-6, size >= 1e21:
		return strconv.AppendFloat(b, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(b, f, 'f', -1, bits)
}

// SpecialFloat returns the value of a string that [AppendFloat] writes.
func (v *Value) SpecialFloat() (f float64, ok bool) {
	switch v.Text() {
	case "NaN":
		return math.Float64frombits(0x7ff8 << 48), true // Java's and C's bits, unlike math.NaN
	case "Infinity":
		return math.Inf(1), true
	case "-Infinity":
		return math.Inf(-1), true
	}
	return 0, false
}
