package decimal

import (
	"strings"
	"testing"
)

func TestFormats(t *testing.T) {
	for example, cases := range map[string]map[string]string{
		"1.234,50": {"1.234.567,80": "1234567.80", "1234,5-": "-1234.5", "100,": "100", " + 1.000 ": "1000", "19.90": "", "0.125": "", "1,234.50": "", "": "", "-": ""},
		"1,234.50": {"(1,200.00)": "-1200.00", "12,34,567.00": "1234567.00", "12,50": "", "-5-": "", "1.5e3": "", "$5": "", "1_000": ""},
		"1 234,50": {"−1\u202f234,50": "-1234.50", "12 50": ""},
		"1'234.50": {"1’234.05": "1234.05"},
		"12.50-":   {"0012.50-": "-12.50", "12.50": "12.50", "1,234": ""},
	} {
		format, _ := FormatLike(example)
		for text, want := range cases {
			if n, ok := format.Parse(text); ok != (want != "") || ok && n.String() != want {
				t.Errorf("%q like %s: got %v, %v; want %q", text, example, n, ok, want)
			}
		}
	}
	for _, example := range []string{"", "1,234", "1.234.50", "#,##0.00"} {
		if _, ok := FormatLike(example); ok {
			t.Errorf("%q is accepted as a format", example)
		}
	}
}

func FuzzFormatKeepsDigits(f *testing.F) {
	f.Add("1.234,50", "(1.000,05)")
	f.Add("12.50-", "007.10-")
	digitsOf := func(text string) string {
		runs := strings.FieldsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
		return strings.TrimLeft(strings.Join(runs, ""), "0")
	}
	f.Fuzz(func(t *testing.T, example, text string) {
		format, isFormat := FormatLike(example)
		if n, ok := format.Parse(text); isFormat && ok && digitsOf(n.String()) != digitsOf(text) {
			t.Errorf("%q like %q is read as %v", text, example, n)
		}
	})
}
