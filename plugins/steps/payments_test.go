package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	"golang.org/x/text/encoding/unicode"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// transfer runs the steps of the SEPA recipe.
func transfer(t *testing.T, input string) (string, error) {
	t.Helper()
	read := func(name string) []byte {
		data, err := os.ReadFile("../../configs/recipes/sepa-transfer/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	var app struct {
		Locations map[string]struct {
			Steps []struct {
				Step  string
				Files []string
				With  map[string]any
			}
		} `yaml:"receive_locations"`
	}
	if err := yaml.Unmarshal(read("app.yaml"), &app); err != nil {
		t.Fatal(err)
	}
	properties := map[string]string{"fairlead.id": "1", "fairlead.received_at": "2027-01-04T10:00:00Z"}
	m, types := steptest.Output{Content: []byte(input)}, adapter().Steps
	for _, s := range app.Locations["inbox"].Steps {
		c := steptest.Config{With: s.With, Files: map[string][]byte{}}
		for _, name := range s.Files {
			c.Files[name] = read(name)
		}
		step, err := steptest.Open(t, types[slices.IndexFunc(types, func(k sdk.StepType) bool { return k.Info().Name == s.Step })], c)
		if err != nil {
			t.Fatal(err)
		}
		outputs, err := step.Run(t.Context(), steptest.Input{Content: m.Content, Format: m.Format, Context: properties})
		if err != nil {
			return "", err
		}
		m = outputs[0]
	}
	_, payments, _ := strings.Cut(string(m.Content), "<NbOfTxs>") // after the ID and the time
	return payments, nil
}

func TestPaymentsAsSpreadsheetsSaveThem(t *testing.T) {
	const header, row = "reference,name,iban,amount,date,text\n", "P1,Müller,NL91 ABNA 0417 1643 00,1234.50,2027-01-15,Rent\n"
	const plain = header + row + row
	want, err := transfer(t, plain)
	if err != nil || !strings.Contains(want, "2469.00") {
		t.Fatalf("got %s, %v", want, err)
	}
	edit := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(plain) }
	unicodeText, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(edit(",", "\t", "\n", "\r\n"))
	for input, cause := range map[string]string{
		"\ufeff" + edit("\n", "\r\n"):               "",
		edit("\n", "\r"):                            "",
		edit(",", ";") + ";;;;;\n\n":                "",
		"sep=;\n" + edit(",", ";"):                  "",
		edit("1234.50", `"1234.5"`, "iban", "IBAN"): "",
		strings.Repeat("\ufeff"+header+row, 2):      "",
		unicodeText:                                 "",

		row + row:                             "header: false",
		"Payments,,,,,\n" + plain:             "skip_lines: 1",
		edit("ü", "\xfc"):                     "encoding",
		edit(",", ";", "1234.50", "1.234,50"): "decimal_separator",
		edit("1234.50", `"1,234.50"`):         "thousands_separator",
		edit("2027-01-15", "15.01.2027"):      "%Y-%m-%d",
		"PK\x03\x04":                          "Excel workbook",
	} {
		got, err := transfer(t, input)
		if cause == "" && got != want || cause != "" && (err == nil || !strings.Contains(err.Error(), cause)) {
			t.Errorf("%q: got %s, %v; want the same payments, or an error with %q", input, got, err, cause)
		}
	}
}
