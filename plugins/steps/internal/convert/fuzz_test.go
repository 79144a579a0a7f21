package convert

import (
	"encoding/csv"
	"encoding/json"
	"encoding/xml"
	"io"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

func convertString(s settings, input string) (string, error) {
	var out strings.Builder
	_, err := s.convert(&out, io.NewSectionReader(strings.NewReader(input), 0, int64(len(input))), text.UTF8)
	return out.String(), err
}

// FuzzFromCSV checks that the standard library accepts the JSON and XML, and that both lead back to
// the same CSV.
func FuzzFromCSV(f *testing.F) {
	for _, seed := range []string{"1,2\n", "\"a\"\"\r\n\",<&>\n, \n", "ü;\\\n", "\"\"\n"} {
		f.Add(seed)
	}
	all := map[string]settings{}
	for _, pair := range []string{"csv, to: csv", "csv, to: json", "csv, to: xml", "json, to: csv", "xml, to: csv"} {
		s := decodeSettings(f, "from: "+pair)
		s.Header = new(false) // a deployment would have to list the fields
		all[pair] = s
	}
	f.Fuzz(func(t *testing.T, input string) {
		want, err := convertString(all["csv, to: csv"], input)
		if err != nil {
			return
		}
		for format, parse := range map[string]func([]byte, any) error{"json": json.Unmarshal, "xml": xml.Unmarshal} {
			middle, err := convertString(all["csv, to: "+format], input)
			if err != nil && strings.Contains(err.Error(), "XML cannot hold") {
				continue
			}
			if err := parse([]byte(middle), new(any)); err != nil {
				t.Fatalf("%q: %v", middle, err)
			}
			if got, err := convertString(all[format+", to: csv"], middle); got != want || err != nil {
				t.Fatalf("through %q: got %q, %v; want %q", middle, got, err, want)
			}
		}
	})
}

// FuzzToCSV checks that any accepted input becomes a rectangular table.
func FuzzToCSV(f *testing.F) {
	for _, seed := range []string{`[{"a":{"b":1}},{"c":"\""}]`, `{"a":[]} {}`, `<r><o a="1"><b><c>x</c></b></o><o/></r>`, "00042 Müller00125-\n"} {
		f.Add(seed)
	}
	var all []settings
	for _, from := range []string{"json", "xml", "json, path: a, other_fields: drop, fields: [{name: b}]", "fixed, " + payments} {
		all = append(all, decodeSettings(f, "to: csv, spreadsheet_safe: true, from: "+from))
	}
	f.Fuzz(func(t *testing.T, input string) {
		for _, s := range all {
			out, err := convertString(s, input)
			if _, parseErr := csv.NewReader(strings.NewReader(out)).ReadAll(); err == nil && parseErr != nil {
				t.Fatalf("from %s: %q: %v", s.From, out, parseErr)
			}
		}
	})
}
