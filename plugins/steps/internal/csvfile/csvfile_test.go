package csvfile

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
)

func readAll(input io.Reader, s Settings) (rows [][]string, _ error) {
	r, err := NewReader(input, s)
	if err != nil {
		return nil, err
	}
	if header := r.Header().Fields; header != nil {
		rows = append(rows, header)
	}
	for {
		record, err := r.Read()
		if errors.Is(err, io.EOF) {
			return rows, nil
		} else if err != nil {
			return rows, err
		}
		rows = append(rows, record.Fields)
	}
}

func utf16LE(s string) string {
	var b []byte
	for _, r := range s {
		b = append(b, byte(r), byte(r>>8))
	}
	return string(b)
}

func TestSavedFilesEqualTheCleanFile(t *testing.T) {
	want := [][]string{{"id", "name", "amount"}, {"01", "Müller", "1,50"}, {"02", "a\nb", "2,00"}}
	const semicolons = "id;name;amount\r\n01;Müller;1,50\r\n02;\"a\r\nb\";2,00\r\n"
	for name, c := range map[string]struct {
		input string
		s     Settings
	}{
		"clean":        {input: "id,name,amount\n01,Müller,\"1,50\"\n02,\"a\nb\",\"2,00\""},
		"semicolons":   {input: semicolons},
		"extra CR":     {input: strings.ReplaceAll(semicolons, "0\r", "0\r\r")},
		"bars":         {input: strings.ReplaceAll(semicolons, ";", "|")},
		"UTF-16, tabs": {input: utf16LE("\ufeff" + strings.ReplaceAll(semicolons, ";", "\t"))},
		"BOM and sep":  {input: "\ufeffsep=;\r\n" + semicolons, s: Settings{Delimiter: "comma"}},
		"empty lines":  {input: "\r\n" + semicolons + "\r\n\x1a"},
		"Windows-1252": {input: strings.ReplaceAll(semicolons, "ü", "\xfc"), s: Settings{Encoding: "windows-1252"}},
		"title":        {input: "sep=;\nThe \"May report\n\n" + semicolons, s: Settings{SkipLines: 1}},
		"configured":   {input: strings.ReplaceAll(semicolons, ";", "§"), s: Settings{Delimiter: "§"}},
	} {
		c.s.Header = new(true)
		if got, err := readAll(strings.NewReader(c.input), c.s); !reflect.DeepEqual(got, want) || err != nil {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestTitlesAreNamedWithTheSettingThatSkipsThem(t *testing.T) {
	for _, delimiter := range []string{",", ";", "\t"} {
		for _, title := range []string{"Report\n", "Report\nMay\n\n", "Report, May\n", "Report__\n__\n", "Report_May_\n", "Report__May\n", "a_b_c_d\n"} {
			for _, configured := range []string{"", delimiter} {
				input := strings.ReplaceAll(title+"id_name_amount\n1_a_2\n2_b_3\n", "_", delimiter)
				s := Settings{Header: new(true), Delimiter: configured}
				_, err := NewReader(strings.NewReader(input), s)
				s.SkipLines = strings.Count(title, "\n")
				want := fmt.Sprintf("skip_lines: %d", s.SkipLines)
				if title == "Report, May\n" && delimiter != "," && configured == "" {
					want = "set delimiter, or skip_lines if this line is a title"
				}
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("%q with delimiter %q: got %v, want %q", input, configured, err, want)
				}
				if rows, err := readAll(strings.NewReader(input), s); len(rows) != 3 || rows[0][2] != "amount" || err != nil {
					t.Errorf("%q after skipping: got %q, %v", input, rows, err)
				}
			}
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	for _, c := range []struct {
		input string
		s     Settings
		want  string
	}{
		{"1,5;2\n3,5;4\n", Settings{}, "line 1: the delimiter could be comma or semicolon"},
		{"Report, May\nid;name\n1;2,5\n2;3,5\n3;4\n", Settings{Header: new(true)}, "skip_lines"},
		{"name\nDoe, J\n", Settings{Header: new(true)}, "set delimiter if the file has only one column"},
		{"a;b\n1;2\n", Settings{Header: new(true), Delimiter: ","}, "the file uses semicolon"},
		{"a,b\nM\xfcller,2\n", Settings{}, "byte offset 5: byte 0xFC is not valid UTF-8; set encoding"},
		{strings.Repeat("a,b\n", 20000) + "\"M\xfcller\",2\n", Settings{}, "byte offset 80002"},
		{utf16LE("a,b\n"), Settings{Encoding: "latin1"}, "UTF-16"},
		{"The \"May\" report\na,b\n", Settings{}, "if this line is a title, set skip_lines"},
		{"a,b\r1,2\n3,4\n", Settings{}, "line_endings"},
		{"a,b\n1,2\n3,5\" pipe\n", Settings{}, "line 3: an unquoted field contains a quotation mark"},
		{"a,b\n1,\"2\n3,4\n", Settings{}, "line 2: a quoted field is not closed"},
		{"a,b\n", Settings{SkipLines: 2}, "check skip_lines"},
		{"PK\x03\x04\x14\x00\xff", Settings{}, "Excel workbook"},
	} {
		if _, err := readAll(strings.NewReader(c.input), c.s); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.40q: got %v, want %q", c.input, err, c.want)
		}
	}
}

func TestUnusualTablesAreAccepted(t *testing.T) {
	for input, rows := range map[string]int{"": 0, "a,b\n": 1, "a\n1\n\"2,3\"\n": 3, "a,b,\n1,2,\n": 2, ",a\n0,x\n": 2, "a,b\n1,x;y\n2,x;y\n": 3} {
		if got, err := readAll(strings.NewReader(input), Settings{Header: new(true)}); len(got) != rows || err != nil {
			t.Errorf("%q: got %q, %v", input, got, err)
		}
	}
}

func TestReadingContinuesAfterAWrongFieldCount(t *testing.T) {
	r, err := NewReader(strings.NewReader("title\na,b\r\n\r\n1,\"x\r\ny\"\r\n2\r\n3,z"), Settings{Header: new(true), SkipLines: 1})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for {
		record, err := r.Read()
		var count *FieldCountError
		if err != nil && !errors.As(err, &count) {
			break
		}
		got = append(got, fmt.Sprintf("%d %s %v", record.Line, record.Raw, count != nil))
	}
	if want := []string{"4 1,\"x\r\ny\"\r\n false", "6 2\r\n true", "7 3,z false"}; !reflect.DeepEqual(got, want) || string(r.Header().Raw) != "a,b\r\n" {
		t.Errorf("got %q after %q, want %q", got, r.Header().Raw, want)
	}
}

// endless counts the bytes that are read from it.
type endless struct{ n int }

func (e *endless) Read(p []byte) (int, error) {
	e.n += len(p)
	return copy(p, strings.Repeat("x", len(p))), nil
}

func TestAnEndlessRecordIsRefusedAtTheLimit(t *testing.T) {
	var rest endless
	_, err := readAll(io.MultiReader(strings.NewReader("a,b\n1,2\n3,\""), &rest), Settings{})
	if err == nil || !strings.Contains(err.Error(), "line 3: the record is larger than the limit") || rest.n > 2*MaxRecordBytes {
		t.Errorf("got %v after %d bytes", err, rest.n)
	}
}

// FuzzReader checks that a record's raw text parses to the same fields.
func FuzzReader(f *testing.F) {
	for _, seed := range []string{"a,b\n1,\"2\n\"\"\"\n", "sep=;\r\na;b\r\n\r\n1\r\n", "Title,,\na,b,c\n", "a,b\n\r1,2\n", "\xff\xfea\x00\t\x00"} {
		f.Add(seed, true)
	}
	f.Fuzz(func(t *testing.T, input string, header bool) {
		r, err := NewReader(strings.NewReader(input), Settings{Header: new(header)})
		for err == nil {
			var record Record
			if record, err = r.Read(); err != nil {
				return
			}
			again, err := newCSVReader(strings.NewReader(string(record.Raw)), r.Delimiter(), Settings{}).Read()
			if err != nil || !reflect.DeepEqual(again, record.Fields) {
				t.Fatalf("%q parses to %q, %v; want %q", record.Raw, again, err, record.Fields)
			}
		}
	})
}
