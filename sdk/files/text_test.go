package files

import (
	"testing"
	"unicode/utf8"
)

func TestTextOfNames(t *testing.T) {
	for name, want := range map[string]string{
		"M\xfcller.pdf":      "M%FCller.pdf",
		"M%FCller.pdf":       "M%25FCller.pdf",
		"M%25FCller.pdf":     "M%2525FCller.pdf",
		"M\xfcller%FC":       "M%FCller%25FC",
		"Müller.pdf":         "Müller.pdf",
		"M%C3%BCller.pdf":    "M%C3%BCller.pdf", // not the encoding of any other name
		"100%.pdf":           "100%.pdf",
		"a%20b%25.pdf":       "a%20b%25.pdf",
		"a\uFFFD":            "a\uFFFD",
		"%\xfc":              "%%FC",
		"in/M\xfcller/a.pdf": "in/M%FCller/a.pdf",
	} {
		if got := Text(name); got != want {
			t.Errorf("the text of %q is %q, want %q", name, got, want)
		}
	}
}

func FuzzTextsOfDifferentNamesDiffer(f *testing.F) {
	for _, name := range []string{"M\xfcller", "%C3\xbc", "\xc3%BC", "%25\xfc", "%2525FC%FC", "%\xfcFC", "%25%FC\xff", "%C3%25BC", "%EF%BF%BD"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		text := Text(name)
		if !utf8.ValidString(text) {
			t.Errorf("the text of %q is %q, which is not UTF-8", name, text)
		}
		if got := unescape(escape(name)); got != name {
			t.Errorf("%q is escaped as %q, which means %q", name, escape(name), got)
		}
		// The candidates for a collision are the encoding itself and its unescaped form.
		for _, other := range []string{text, unescape(text), unescape(name), escape(name)} {
			if other != name && Text(other) == text {
				t.Errorf("%q and %q have the text %q", name, other, text)
			}
		}
	})
}
