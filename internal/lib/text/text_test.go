package text

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"
)

func lookup(t testing.TB, name string) *Charset {
	t.Helper()
	c, err := Lookup(name)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func encode(c *Charset, s string) ([]byte, error) {
	var out bytes.Buffer
	w := NewWriter(&out, c, false)
	io.WriteString(w, s)
	err := w.Close()
	return out.Bytes(), err
}

func TestLookupKnowsTheUsualNames(t *testing.T) {
	for want, names := range map[string]string{
		"UTF-8": "utf8 UTF-8 cp65001", "UTF-16LE": "utf-16le 1200", "US-ASCII": "ascii us-ascii ANSI_X3.4-1968",
		"ISO-8859-1": "latin1 l1 iso8859-1 ISO_8859-1", "ISO-8859-15": "latin9", "windows-1252": "cp1252 Windows-1252 1252",
		"IBM037": "037 37 cp037 IBM-037 ebcdic-037 ebcdic-cp-us", "IBM01141": "1141 ibm1141 IBM01141", "IBM1047": "cp1047",
		"IBM850": "cp850", "Shift_JIS": "sjis cp932", "KOI8-R": "koi8r",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := lookup(t, name).Name(); got != want {
				t.Errorf("%s is %s, want %s", name, got, want)
			}
		}
	}
	for alias := range aliases {
		lookup(t, alias)
	}
	for name := range strings.FieldsSeq("windows-874 windows-1258 iso-8859-10 iso-8859-16 cp855 cp858 cp860 cp862 cp863 cp865 koi8-u macintosh") {
		lookup(t, name)
	}
	for _, name := range []string{"ebcdic", "ansi", "utf-7", "cp9999", "-"} {
		if c, err := Lookup(name); err == nil {
			t.Errorf("%s is %s, want an error", name, c.Name())
		}
	}
}

func TestReaderDetectsUnicode(t *testing.T) {
	for _, c := range []struct{ charset, input string }{
		{"", "id€"}, {"", "\ufeffid€"}, {"cp1252", "\ufeffid€"}, {"cp1252", "id\x80"},
		{"", "\xff\xfei\x00d\x00\xac\x20"}, {"cp1252", "\xfe\xff\x00i\x00d\x20\xac"}, {"utf-16le", "\xfe\xff\x00i\x00d\x20\xac"},
		{"", "i\x00d\x00\xac\x20"}, {"utf-16", "\x00i\x00d\x20\xac"},
		{"", "\xff\xfe\x00\x00i\x00\x00\x00d\x00\x00\x00\xac\x20\x00\x00"}, {"", "\x00\x00\x00i\x00\x00\x00d\x00\x00\x20\xac"},
	} {
		got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(c.input)), lookup(t, c.charset)))
		if string(got) != "id€" || err != nil {
			t.Errorf("%q as %q: got %q, %v", c.input, c.charset, got, err)
		}
	}
}

func TestReaderReportsInvalidBytes(t *testing.T) {
	for _, c := range []struct{ charset, input, want string }{
		{"", strings.Repeat("ä", 5000) + "M\xfcller", "byte offset 10001: byte 0xFC is not valid UTF-8; set encoding to"},
		{"", "\ufeffa\xfcb", "byte offset 4: byte 0xFC is not valid UTF-8; the content starts as UTF-8"},
		{"", "ab\xe2\x82", "byte offset 2: byte 0xE2 is not valid UTF-8; the content may be truncated"},
		{"", "\xff\xfea\x00\x00\xd8b\x00", "byte offset 4: byte 0x00 is not valid UTF-16LE"},
		{"", "\xff\xfea\x00b", "byte offset 4"},
		{"utf-16", "\xac\x20\xac\x20", "specify UTF-16LE or UTF-16BE"},
		{"cp1252", "ab\x81", "byte offset 2: byte 0x81 is not valid windows-1252; check that encoding"},
		{"ascii", "a\x80", "byte offset 1"},
		{"shift_jis", "\x93\xfa\x81\x20", "byte offset 2: byte 0x81 is not valid Shift_JIS"},
	} {
		got, err := io.ReadAll(NewReader(strings.NewReader(c.input), lookup(t, c.charset)))
		if err == nil || !strings.Contains(err.Error(), c.want) || bytes.ContainsRune(got, utf8.RuneError) {
			t.Errorf("%.20q as %q: got %v, want %q", c.input, c.charset, err, c.want)
		}
	}
}

func TestReaderReturnsTheErrorOfItsSource(t *testing.T) {
	want := errors.New("disk error")
	if _, err := io.ReadAll(NewReader(io.MultiReader(strings.NewReader("a\xe2"), iotest.ErrReader(want)), nil)); !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
}

func TestWriterReportsMissingCharacters(t *testing.T) {
	for _, name := range []string{"latin1", "ibm273", "shift_jis"} {
		_, err := encode(lookup(t, name), strings.Repeat("line\n", 3000)+"5 €")
		var missing *MissingError
		if !errors.As(err, &missing) || missing.Char != '€' || missing.Line != 3001 {
			t.Errorf("%s: got %#v, want € on line 3001", name, err)
		}
	}
}

func TestEBCDICLineEndings(t *testing.T) {
	c := lookup(t, "ibm037")
	if got, _ := io.ReadAll(NewReader(strings.NewReader("\xc1\x15\xc2\x25"), c)); string(got) != "A\nB\n" {
		t.Errorf("read %q", got)
	}
	if got, _ := encode(c, "A\nB\u0085"); string(got) != "\xc1\x15\xc2\x15" {
		t.Errorf("wrote %q", got)
	}
}

// repertoire returns all characters of a single-byte set.
func repertoire(c *Charset) string {
	return string(slices.DeleteFunc(slices.Clone(c.table().runes[:]), func(r rune) bool { return r == undefined }))
}

func TestAgainstIconv(t *testing.T) {
	if version, _ := exec.Command("iconv", "--version").Output(); !bytes.Contains(version, []byte("GLIBC")) || testing.Short() {
		t.Skip("needs the GNU C library's iconv; skipped with -short")
	}
	samples := map[string]string{
		"SHIFT_JIS": "日本語 ｶﾅ abc", "EUC-JP": "日本語 abc", "ISO-2022-JP": "abc 日本語", "EUC-KR": "한국어 abc", "GBK": "中文 abc",
		"GB18030": "中文 ä😀\ufffd", "BIG5": "中文 abc", "UTF-16LE": "aä€😀\ufffd", "UTF-16BE": "aä€😀", "UTF-32LE": "aä€😀", "UTF-32BE": "aä€😀",
	}
	for name := range strings.FieldsSeq(`IBM037 IBM273 IBM277 IBM278 IBM280 IBM284 IBM285 IBM297 IBM500 IBM1047
		IBM1140 IBM1141 IBM1142 IBM1143 IBM1144 IBM1145 IBM1146 IBM1147 IBM1148 US-ASCII IBM437 IBM850 IBM852 IBM866 KOI8-R
		ISO-8859-1 ISO-8859-2 ISO-8859-5 ISO-8859-7 ISO-8859-9 ISO-8859-15 WINDOWS-1250 WINDOWS-1251 WINDOWS-1252 WINDOWS-1257`) {
		samples[name] = repertoire(lookup(t, name).StandardNewline())
	}
	for name, sample := range samples {
		sample = strings.Repeat(sample, 2*chunkSize/len(sample)) // characters cross chunk boundaries
		cmd := exec.Command("iconv", "-f", "UTF-8", "-t", name)
		cmd.Stdin = strings.NewReader(sample)
		want, err := cmd.Output()
		if err != nil {
			t.Errorf("iconv -t %s: %v", name, err)
			continue
		}
		c := lookup(t, name).StandardNewline()
		if got, err := encode(c, sample); !bytes.Equal(got, want) || err != nil {
			t.Errorf("%s: the encoded text differs from iconv's (error: %v)", name, err)
		}
		if got, err := io.ReadAll(NewReader(bytes.NewReader(want), c)); string(got) != sample || err != nil {
			t.Errorf("%s: iconv's output is decoded incorrectly (error: %v)", name, err)
		}
		if c.IsEBCDIC() && utf8.RuneCountInString(repertoire(c)) != 256 {
			t.Errorf("%s does not define all 256 bytes", name)
		}
	}
}

// FuzzReader checks that the result does not depend on how the input is divided into reads and
// writes.
func FuzzReader(f *testing.F) {
	names := slices.Sorted(maps.Keys(charsets()))
	for i := range names {
		f.Add(uint8(i), []byte("a\xc3\xa4\xe2\x82\xac\x1b$BF|\x93\xfa\xd8\x3d"))
	}
	f.Add(uint8(0), []byte("\xff\xfe\x3d\xd8\x00\xde"))
	f.Fuzz(func(t *testing.T, index uint8, input []byte) {
		c := charsets()[names[int(index)%len(names)]]
		whole, wholeErr := io.ReadAll(NewReader(bytes.NewReader(input), c))
		bytewise, bytewiseErr := io.ReadAll(NewReader(iotest.OneByteReader(bytes.NewReader(input)), c))
		if !utf8.Valid(whole) || !bytes.Equal(whole, bytewise) || (wholeErr == nil) != (bytewiseErr == nil) {
			t.Fatalf("%s: read %q, %v at once, and %q, %v bytewise", c.name, whole, wholeErr, bytewise, bytewiseErr)
		}
		want, wantErr := encode(c, string(whole))
		var got bytes.Buffer
		w := NewWriter(&got, c, false)
		io.Copy(w, iotest.OneByteReader(bytes.NewReader(whole)))
		if err := w.Close(); (err == nil) != (wantErr == nil) || err == nil && !bytes.Equal(got.Bytes(), want) {
			t.Fatalf("%s: wrote %q, %v at once, and %q, %v bytewise", c.name, want, wantErr, got.Bytes(), err)
		}
	})
}
