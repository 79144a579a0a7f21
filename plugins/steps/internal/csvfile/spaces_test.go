package csvfile

import (
	"encoding/csv"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestSpacesAfterDelimiters(t *testing.T) {
	on := Settings{Header: new(true), SkipDelimiterSpaces: true}
	for _, c := range []struct {
		name        string
		settings    Settings
		input, want string
	}{
		{"plain", on, "a, b, c\n 1,  x y , \n", " 1,x y ,\n"},
		{"quoted", on, "\r\n\"a\"; \"b\"\r\n1; \" x; \"\"y\"\"; \n; z\"\r\n2; w", "1;\" x; \"\"y\"\"; \n; z\"\r\n2;w"},
		{"tabs", on, "a\t b\t c\n1\t\t 3\n", "1\t\t3\n"},
		{"beyond the sample", on, "a, b\n" + strings.Repeat("1, 2\n", 20_000), strings.Repeat("1,2\n", 20_000)},
		{"only values have spaces", on, "a,b\n1, 2\n", "1, 2\n"},
		{"only one name has a space", on, "a, b,c\n1, 2,3\n", "1, 2,3\n"},
		{"another delimiter has the space", on, "a, b;c\n1; 2\n3, 4; 5\n", "1; 2\n3, 4; 5\n"},
		{"literal quotes", Settings{Header: new(true), SkipDelimiterSpaces: true, LiteralQuotes: true}, "a, b\n\"1, 2\n", "\"1,2\n"},
		{"no header", Settings{Header: new(false), SkipDelimiterSpaces: true}, "1, 2\n", "1, 2\n"},
		{"turned off", Settings{Header: new(true)}, "a, b\n1, 2\n", "1, 2\n"},
	} {
		r, err := NewReader(strings.NewReader(c.input), c.settings)
		var got []byte
		for err == nil {
			var record Record
			record, err = r.Read()
			got = append(got, record.Raw...)
		}
		if !errors.Is(err, io.EOF) || string(got) != c.want {
			t.Errorf("%s: got %.100q, %v; want %.100q", c.name, got, err, c.want)
		}
	}
}

func FuzzSpaceRemover(f *testing.F) {
	f.Add("a", ` b, "c", `)
	f.Add("\"\n, ", "")
	f.Fuzz(func(t *testing.T, first, second string) {
		cell := func(value string) string {
			var b strings.Builder
			_ = csv.NewWriter(&b).WriteAll([][]string{{value}})
			return strings.TrimSuffix(b.String(), "\n")
		}
		file := func(delimiter string) string { return strings.Repeat(cell(first)+delimiter+cell(second)+"\r\n", 2) }
		r := Settings{}.newSpaceRemover(iotest.OneByteReader(strings.NewReader(file(",  "))), ',')
		if got, err := io.ReadAll(r); err != nil || string(got) != file(",") {
			t.Errorf("got %q, %v; want %q", got, err, file(","))
		}
	})
}
