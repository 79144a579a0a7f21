package charset

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

func run(t testing.TB, settings with, input string) (steptest.Output, error) {
	t.Helper()
	step, err := steptest.Open(t, Step(), steptest.Config{With: settings})
	if err != nil {
		return steptest.Output{}, err
	}
	out, err := step.Run(t.Context(), steptest.Input{ContentType: "text/plain; charset=x", Content: []byte(input)})
	if err != nil {
		return steptest.Output{}, err
	}
	return out[0], nil
}

func TestConversions(t *testing.T) {
	const xml = `<?xml version="1.0"`
	for name, c := range map[string]struct {
		settings    with
		input, want string
	}{
		"empty":                {with{}, "", ""},
		"Windows":              {with{"from": "cp1252"}, "\x80 \xfc\r\n", "€ ü\r\n"},
		"BOM removed":          {with{"from": "cp1252"}, "\ufeffü", "ü"},
		"BOM added once":       {with{"bom": true}, "\ufeffü", "\ufeffü"},
		"UTF-16 in":            {with{}, "\xff\xfea\x00", "a"},
		"UTF-16 out":           {with{"to": "utf-16"}, "a", "\xff\xfea\x00"},
		"LF":                   {with{"line_endings": "lf"}, "a\r\nb\rc\n\r\r\n", "a\nb\nc\n\n\n"},
		"CRLF across buffers":  {with{"line_endings": "crlf"}, strings.Repeat("a\r\nb\n", 9000), strings.Repeat("a\r\nb\r\n", 9000)},
		"EBCDIC lines in":      {with{"from": "ibm273"}, "\xc0\x15\x59\x25", "ä\n~\n"},
		"EBCDIC lines out":     {with{"to": "ibm1141", "line_endings": "lf"}, "€\r\n", "\x9f\x15"},
		"EBCDIC CRLF out":      {with{"to": "ibm037", "line_endings": "crlf"}, "A\n", "\xc1\x0d\x25"},
		"records to lines":     {with{"from": "ibm037", "from_record_length": 2, "line_endings": "crlf"}, "\xc1\x40\xc2\xc3", "A \r\nBC\r\n"},
		"final line ending":    {with{"from_record_length": 2}, "äbcd\r\n", "äb\ncd\n"},
		"lines to records":     {with{"to": "ibm037", "to_record_length": 2}, "A\r\n\nBC", "\xc1\x40\x40\x40\xc2\xc3"},
		"declared input":       {with{}, xml + " encoding='ISO-8859-1'?><a>\xfc</a>", xml + " encoding='UTF-8'?><a>ü</a>"},
		"wrong declaration":    {with{}, xml + ` encoding="utf-16"?><a>ü</a>`, xml + ` encoding="UTF-8"?><a>ü</a>`},
		"declaration extended": {with{"to": "latin1"}, xml + ` standalone="yes"?>ü`, xml + ` encoding="ISO-8859-1" standalone="yes"?>` + "\xfc"},
		"declaration kept":     {with{}, xml + `?><a encoding="x"/>`, xml + `?><a encoding="x"/>`},
	} {
		if out, err := run(t, c.settings, c.input); string(out.Content) != c.want || err != nil {
			t.Errorf("%s: got %.80q, %v; want %.80q", name, out.Content, err, c.want)
		}
	}
}

func TestContentTypeNamesTheNewCharset(t *testing.T) {
	for want, settings := range map[string]with{"iso-8859-1": {"to": "latin1"}, "utf-16": {"to": "utf-16be", "bom": true}} {
		if out, err := run(t, settings, "a"); out.ContentType != "text/plain; charset="+want {
			t.Errorf("got %q, %v; want %s", out.ContentType, err, want)
		}
	}
}

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		settings    with
		input, want string
	}{
		{with{"from": "ebcdic"}, "", "name the code page"},
		{with{"to": "latin1", "bom": true}, "", "has no byte order mark"},
		{with{"line_endings": "lf"}, strings.Repeat("a", 9000) + "\xfc", "byte offset 9000: byte 0xFC is not valid UTF-8; set from"},
		{with{"to_record_length": 3}, strings.Repeat("a\n", 1000) + "\xfc", "byte offset 2000"},
		{with{"to": "ibm037"}, "a\n5 €", "line 2: IBM037 has no character U+20AC '€'"},
		{with{"to": "ibm037", "to_record_length": 3}, "a\n5 €", "line 2: IBM037 has no character"},
		{with{"to_record_length": 2}, "ab\nabc\n", "line 2: the line is longer than the record length of 2"},
		{with{"from_record_length": 2}, "abc", "record 2: the last record has 1 of 2 characters"},
		{with{"from": "ibm037", "from_record_length": 3}, "\xc1\x12\x3c", "record 1: column 2 has the control character U+0012"},
		{with{}, `<?xml version="1.0" encoding="x"?>`, "set from"},
	} {
		if _, err := run(t, c.settings, c.input); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: got %v, want %q", c.settings, err, c.want)
		}
	}
}

// Package text compares every code page with iconv; this test covers the step around it.
func TestAgainstIconv(t *testing.T) {
	if version, _ := exec.Command("iconv", "--version").Output(); !bytes.Contains(version, []byte("GLIBC")) {
		t.Skip("needs the GNU C library's iconv")
	}
	const sample = "Größe [1] {2} | 5 € @ Müller!\r\n\u0085\n"
	for _, name := range []string{"IBM1141", "IBM1148", "ISO-8859-15", "UTF-16BE"} {
		cmd := exec.Command("iconv", "-f", "UTF-8", "-t", name)
		cmd.Stdin = strings.NewReader(sample)
		encoded, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		if out, err := run(t, with{"to": name, "ebcdic_newline": "lf"}, sample); !bytes.Equal(out.Content, encoded) {
			t.Errorf("to %s: got %q, %v; want %q", name, out.Content, err, encoded)
		}
		if out, err := run(t, with{"from": name + "/unchecked", "ebcdic_newline": "lf"}, string(encoded)); string(out.Content) != sample {
			t.Errorf("from %s: got %q, %v", name, out.Content, err)
		}
	}
}

// FuzzRecords checks that records that become lines can be turned back into the same records.
func FuzzRecords(f *testing.F) {
	f.Add("\xc1\x40\x40\xc2\xc3\xc4")
	f.Add("\xc1\x15\x40")
	f.Fuzz(func(t *testing.T, input string) {
		lines, err := run(t, with{"from": "ibm500", "from_record_length": 3}, input)
		if _, bomSize := text.Detect([]byte(input)); err != nil || bomSize > 0 {
			return
		}
		records, err := run(t, with{"to": "ibm500", "to_record_length": 3}, string(lines.Content))
		if rest, ok := strings.CutPrefix(input, string(records.Content)); err != nil || !ok || len(rest) > 3 {
			t.Fatalf("%q became %q and then %q, %v", input, lines.Content, records.Content, err)
		}
	})
}
