package text

import (
	"io"
	"strings"
	"testing"
)

func readAs(t *testing.T, s Source, input string) string {
	t.Helper()
	got, err := io.ReadAll(s.NewReader(strings.NewReader(input)))
	if err != nil {
		return err.Error()
	}
	return string(got)
}

func TestOrderOfPrecedence(t *testing.T) {
	western, polish := lookup(t, "cp1252"), lookup(t, "cp1250")
	declared := func(name string) string { return `<?xml version='1.0' encoding='` + name + `'?>` }
	ebcdic, _ := encode(lookup(t, "ibm273"), declared("ibm273")+"ü")
	for name, c := range map[string]struct {
		source      Source
		input, want string
	}{
		"mark":                   {Source{Given: western, XML: true}, "\ufeff" + declared("latin2") + "Ł", "Ł"},
		"setting":                {Source{Given: western, XML: true}, declared("latin2") + "\xa3", "£"},
		"XML declaration":        {Source{Declared: western, XML: true}, declared("latin2") + "\xa3", "Ł"},
		"header":                 {Source{Declared: polish, XML: true}, "<a>\xa3", "Ł"},
		"default":                {Source{}, declared("latin2") + "Ł", "Ł"},
		"UTF-8 labeled UTF-16":   {Source{XML: true}, declared("utf-16") + "Ł", "Ł"},
		"UTF-8 labeled ASCII":    {Source{XML: true}, declared("us-ascii") + "Ł", "Ł"},
		"EBCDIC":                 {Source{XML: true}, string(ebcdic), "ü"},
		"converted from EBCDIC":  {Source{XML: true}, declared("ibm273") + "Ł", "Ł"},
		"lenient, mislabeled":    {Source{XML: true, Lenient: true}, declared("latin1") + "ü", "Ã¼"},
		"lenient, invalid bytes": {Source{Given: western, Lenient: true}, "\x81\xfc", "\x81ü"},
	} {
		if got := readAs(t, c.source, c.input); !strings.HasSuffix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestContradictionsAreRefused(t *testing.T) {
	padding := strings.Repeat("a", chunkSize-1)
	for _, c := range []struct{ charset, input, want string }{
		{"cp1252", "Michał", "byte offset 5: the content is UTF-8, not windows-1252; set encoding to utf-8"},
		{"cp1252", padding + "ü", "UTF-8, not"},
		{"cp1252", "Łódź", "UTF-8, not"}, // windows-1252 lacks its second byte
		{"cp1252", "5 €", "UTF-8, not"},
		{"cp1250", "Müller", "UTF-8, not"},
		{"cp1251", "Достопримечательность", "UTF-8, not"},
		{"shift_jis", "山田", "UTF-8, not Shift_JIS"},
		{"cp1252", "Müller\nK\xf6ln\n", "mixes windows-1252 and UTF-8"},
		{"cp1252", strings.Repeat("K\xf6ln\n", 5000) + strings.Repeat("Müller\n", 20), "mixes"},
		{"latin1", "5 \x80", "byte 0x80 is not valid ISO-8859-1; set encoding to the content's character set, such as windows-1252"},
	} {
		if got := readAs(t, Source{Given: lookup(t, c.charset)}, c.input); !strings.Contains(got, c.want) {
			t.Errorf("%.20q as %s: got %.100q, want %q", c.input, c.charset, got, c.want)
		}
	}
}

// These are valid UTF-8 by chance.
func TestLegacyTextIsBelieved(t *testing.T) {
	for _, c := range [][2]string{
		{"cp1252", "CAFÉ’S"}, {"cp1252", "café\u00a0»"}, {"cp1252", "Ä–Z, Köln, Müller"}, {"latin2", "SPÓŁKA"},
		{"cp1250", "ORĂŞTIE"}, {"cp1250", "PÄŤ"}, {"cp866", "тип"}, {"gbk", "模式,状态"},
		{"cp1252/unchecked", "Ã¼"}, {"latin1/unchecked", "\u0085"},
	} {
		input, err := encode(lookup(t, c[0]), c[1])
		if got := readAs(t, Source{Given: lookup(t, c[0])}, string(input)); got != c[1] || err != nil {
			t.Errorf("%s: got %q, %v; want %q", c[0], got, err, c[1])
		}
	}
}

func TestDecodeXML(t *testing.T) {
	for input, want := range map[string]string{
		`<?xml version="1.0" encoding="latin1"?><a>` + "\xfc": `<?xml version="1.0" encoding="UTF-8"?><a>ü`,
		`<?xml version="1.0" encoding="latin1"?><a>ü`:         "UTF-8, not ISO-8859-1; save the file as UTF-8",
		"\xff\xfe<\x00\x00\xd8>\x00":                          "not valid UTF-16LE; save the file as UTF-8",
	} {
		got, err := DecodeXML([]byte(input))
		if string(got) != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %q, %v; want %q", input, got, err, want)
		}
	}
}
