package decimal

import (
	"regexp"
	"strings"
)

// Format is a way to write amounts.
type Format struct {
	thousands string // may be empty
	point     string
}

var (
	// An example with three decimal places would be ambiguous.
	examplePattern = regexp.MustCompile(`^\d+(?:([., '])\d{3})*([.,])\d{1,2}$`)
	// Groups of two digits are usual in India.
	amountPattern = regexp.MustCompile(`^(\d*|[1-9]\d{0,2}(_\d{3})+|[1-9]\d?(_\d\d)+_\d{3})$`)
	typographic   = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u2009", " ", "’", "'", "−", "-")
)

// FormatLike returns the format of an example such as 1.234,50.
func FormatLike(example string) (Format, bool) {
	digits, _ := cutSign(example)
	match := examplePattern.FindStringSubmatch(digits)
	if match == nil || match[1] == match[2] {
		return Format{}, false
	}
	return Format{thousands: match[1], point: match[2]}, true
}

// Parse reads an amount. Thousands separators are optional, but must be in their places, so that an
// amount in another format is not read as a hundred times its value.
func (f Format) Parse(text string) (Number, bool) {
	if len(text) > MaxDigits || strings.Contains(text, "_") {
		return Zero, false
	}
	digits, sign := cutSign(text)
	whole, fraction, _ := strings.Cut(digits, f.point)
	if f.thousands != "" {
		whole = strings.ReplaceAll(whole, f.thousands, "_")
	}
	if !amountPattern.MatchString(whole) || strings.Trim(fraction, "0123456789") != "" {
		return Zero, false
	}
	return Parse(sign + strings.ReplaceAll(whole, "_", "") + "." + fraction)
}

// cutSign removes a leading or trailing sign, or the parentheses around a negative amount.
func cutSign(text string) (digits, sign string) {
	text = strings.TrimSpace(typographic.Replace(text))
	for _, form := range []struct{ before, after, sign string }{{"-", "", "-"}, {"", "-", "-"}, {"(", ")", "-"}, {"+", "", ""}, {"", "+", ""}} {
		rest, hasBefore := strings.CutPrefix(text, form.before)
		rest, hasAfter := strings.CutSuffix(rest, form.after)
		if hasBefore && hasAfter {
			return strings.TrimSpace(rest), form.sign
		}
	}
	return text, ""
}
