package xlsx

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// book describes a workbook whose sheets are named S1, S2 and so on.
type book struct {
	sheets []string // the XML of their rows
	format string   // of style 1
	extra  string   // XML in the workbook element
	moves  []string // old and new text, in the names of parts
	edits  []string // old and new text, in any part
}

func sheets(rows ...string) book { return book{sheets: rows} }

func (b book) edit(pairs ...string) book { b.edits = pairs; return b }

func (b book) bytes() []byte {
	const (
		main   = ` xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
		office = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
		rels   = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">%s</Relationships>`
	)
	var content bytes.Buffer
	z := zip.NewWriter(&content)
	add := func(name, format string, args ...any) {
		io.WriteString(must(z.CreateHeader(&zip.FileHeader{Name: strings.NewReplacer(b.moves...).Replace(name)})), strings.NewReplacer(b.edits...).Replace(fmt.Sprintf(format, args...)))
	}
	var list, links string
	for i, rows := range b.sheets {
		list += fmt.Sprintf(`<sheet name="S%d" sheetId="%[1]d" r:id="r%[1]d"/>`, i+1)
		links += fmt.Sprintf(`<Relationship Id="r%d" Target="worksheets/sheet%[1]d.xml"/>`, i+1)
		add(fmt.Sprintf("xl/worksheets/sheet%d.xml", i+1), `<worksheet%s><sheetData>%s</sheetData></worksheet>`, main, rows)
	}
	add("_rels/.rels", rels, `<Relationship Id="r" Type="`+office+`/officeDocument" Target="xl/workbook.xml"/>`)
	add("xl/_rels/workbook.xml.rels", rels, links)
	add("xl/workbook.xml", `<workbook%s xmlns:r="%s">%s<sheets>%s</sheets></workbook>`, main, office, b.extra, list)
	add("xl/sharedStrings.xml", `<sst%s><si><r><t>ri</t></r><r><t>ch</t></r></si><si><t/></si></sst>`, main)
	add("xl/styles.xml", `<styleSheet%s><numFmts><numFmt numFmtId="164" formatCode="%s"/></numFmts><cellXfs><xf/><xf numFmtId="164"/></cellXfs></styleSheet>`, main, html.EscapeString(b.format))
	z.Close()
	return content.Bytes()
}

// rows returns the XML for lines of comma-separated cells. A cell is text, or already XML.
func rows(lines ...string) (xml string) {
	for _, line := range lines {
		xml += "<row>"
		for c := range strings.SplitSeq(line, ",") {
			if !strings.HasPrefix(c, "<") {
				c = `<c t="inlineStr"><is><t>` + c + "</t></is></c>"
			}
			xml += c
		}
		xml += "</row>"
	}
	return xml
}

func run(t *testing.T, settings with, content []byte) ([]steptest.Output, error) {
	return must(steptest.Open(t, Step(), steptest.Config{With: settings})).Run(t.Context(), steptest.Input{Name: "a.XLSX", Content: content})
}

// check expects CSV with bars for line breaks, or a failure if want starts with "error: ".
func check(t *testing.T, settings with, b book, want string) {
	t.Helper()
	out, err := run(t, settings, b.bytes())
	if reason, fails := strings.CutPrefix(want, "error: "); fails {
		tooltest.WantFailure(t, err, reason)
	} else if err != nil {
		t.Errorf("got %v, want %q", err, want)
	} else if got := strings.ReplaceAll(string(out[0].Content), "\n", "|"); got != want+"|" {
		t.Errorf("got %q, want %q", got, want)
	}
}

func number(value, format string) book {
	return book{sheets: []string{rows("v", `<c s="1"><v>`+value+`</v></c>`)}, format: format}
}

func TestNumbers(t *testing.T) {
	for _, c := range [][3]string{
		{"1234.567", "#,##0.00", "1234.567"},
		{"19.899999999999999", "General", "19.9"},
		{"59.699999999999996", "0.00", "59.7"},
		{"-0.30000000000000004", "General", "-0.3"},
		{"0.33333333333333331", "General", "0.333333333333333"},
		{"1.234567890123456E+15", "General", "1234567890123456"},
		{"9007199254740993", "0", "9007199254740993"},
		{"1234567890123456.789", "0", "1234567890123456.789"},
		{"1.5E-7", "0.00E+00", "0.00000015"},
		{"5", `[Red]0.00\ [$USD-409]`, "5"},
		{"5", "0.00 USD", "5"},
		{"420", "00000", "00420"},
		{"4.5", "00000", "4.5"},
		{"123456", "000", "123456"},
		{"12345678", `000\-00\-0000`, "012-34-5678"},
		{"46085", "[$-409]d-mmm;@", "2026-03-04"},
		{"46085.5", "mmmm", "2026-03-04T12:00:00"},
		{"46085.9999999999", "d/m/y h:mm", "2026-03-05T00:00:00"},
		{"59", "d/m/y", "1900-02-28"},
		{"0.50000579", "mm:ss.0", "12:00:00.5"},
		{"1.5", "[h]:mm", "36:00:00"},
	} {
		check(t, nil, number(c[0], c[1]), "v|"+c[2])
	}
	for _, serial := range []string{"60", "-1", "20260304"} {
		check(t, nil, number(serial, "d/m/y"), "error: cell A2: the cell is formatted as a date")
	}
	check(t, nil, number("44623", "d/m/y").edit("<sheets>", `<workbookPr date1904="1"/><sheets>`), "v|2026-03-04")
	check(t, with{"as_displayed": []string{"v"}}, number("1234.567", "#,##0.00"), `v|"1,234.57"`)
	check(t, with{"as_displayed": []string{"A"}, "header": false}, number("0.19", "0%"), "v|19%")
	check(t, with{"as_displayed": []string{"w"}}, number("1", "0"), `error: no column "w"`)
}

func TestCells(t *testing.T) {
	const zero = `<c><f>A1</f><v>0</v></c>`
	for c, want := range map[string]string{
		`<c t="s"><v>0</v></c>`:           "a,b|x,rich",
		`<c t="s"><v>2</v></c>`:           "error: text of column B is missing",
		`<c t="str"><f>A1</f><v/></c>`:    "a,b|x,",
		`<c t="str"><v>a_x0009_b</v></c>`: "a,b|x,a\tb",
		zero:                              "a,b|x,0",
		`<c><f>A1</f><v/></c>`:            `error: sheet "S1", cell B2: the formula has no calculated result`,
		`<c t="str"><f>A1</f></c>`:        "error: no calculated result",
		`<c t="e"><v>#N/A</v></c>`:        "error: #N/A",
		`<c r="A2"><v>1</v></c>`:          "error: out of order",
		`<c s="9"><v>1</v></c>`:           "error: format is missing",
	} {
		check(t, nil, sheets(rows("a,b", "x,"+c)), want)
	}
	check(t, nil, book{sheets: []string{rows("a", zero)}, extra: `<calcPr fullCalcOnLoad="1"/>`}, "error: no calculated result")
}

func TestStreamedZerosAreNotResults(t *testing.T) {
	formula := func(result string) string { return "<c><f>A1</f><v>" + result + "</v></c>" }
	streamed := func(result string) string { return "<row>\n" + formula(result) + "</row>\n" }
	check(t, nil, sheets(rows("a")+streamed("0.0")), "error: no calculated result")
	check(t, nil, sheets(rows("a", formula("7"))+streamed("0.0")), "error: no calculated result") // below a template
	check(t, nil, sheets(rows("a", formula("0.0"))).edit("si>", "other>"), "error: no calculated result")
	check(t, nil, sheets(rows("a")+streamed("0.0")+streamed("1.5")), "a|0|1.5")
	check(t, nil, sheets(rows("a")+streamed("0")), "a|0")
	check(t, nil, sheets(rows("a", formula("0.0"))), "a|0")
}

func TestTables(t *testing.T) {
	sparse, titled := sheets(rows("", ",a ,b", ",1", ` ,<c t="s"><v>1</v></c>`, ",2,3,,note")), sheets(rows("Prices", "", "a,b", "1,2"))
	check(t, nil, sparse, "a,b,column_E|1,,|2,3,note")
	check(t, with{"header": false}, sheets(rows(",1", "2,,3")), ",1,|2,,3")
	check(t, nil, titled, "error: if row 3 is the header, set skip_rows: 2")
	check(t, with{"skip_rows": 2}, titled, "a,b|1,2")
	check(t, with{"skip_rows": 9, "on_empty": "drop"}, titled, "error: skips all")
	check(t, with{"on_empty": "drop"}, sheets(rows("bolt,<c><v>1</v></c>")), "error: looks like a record")
	check(t, nil, sheets(rows("a,b")), "error: no records")
	if out := must(run(t, with{"on_empty": "drop"}, sheets(rows("a,b")).bytes())); out[0].Dropped == "" {
		t.Error("the empty workbook was not dropped")
	}
}

func TestHeaderIsCheckedAsInCSV(t *testing.T) {
	const price = ",<c><v>1.5</v></c>"
	table := rows("sku,price", "A"+price, "B"+price, "C"+price, "D"+price)
	titled := sheets(rows("ACME Ltd", "Price list", "") + table)
	for skip := 1; skip <= 4; skip++ {
		check(t, with{"skip_rows": skip}, sheets(table), "error: lower skip_rows")
	}
	check(t, nil, titled, "error: if row 4 is the header, set skip_rows: 3")
	check(t, with{"skip_rows": 1}, titled, "error: set skip_rows: 3")
	check(t, with{"skip_rows": 3}, titled, "sku,price|A,1.5|B,1.5|C,1.5|D,1.5")
	check(t, with{"skip_rows": 1}, sheets(rows("Sales", "sku,2026-01", "A"+price)), "sku,2026-01|A,1.5")
}

func TestHeadersWithDatesOrUnnamedColumns(t *testing.T) {
	skip := with{"skip_rows": 1}
	check(t, skip, sheets(rows("Item,Q1", "sku,2027-01-01", "A,1")), "sku,2027-01-01|A,1")
	check(t, skip, sheets(rows("sku,due", "A,2027-01-01", "B,2027-01-02")), "error: lower skip_rows")
	check(t, nil, sheets(rows("name,city", "a,b,note", "c,d")), "name,city,column_C|a,b,note|c,d,")
	check(t, nil, sheets(rows("Prices,May", "sku,name,price", "A,bolt,1")), "error: set skip_rows: 1")
}

func TestNumericHeaderBelowEmptyRow(t *testing.T) {
	check(t, nil, sheets(rows("4711,ACME", "4712,Bolt")), "error: row 1: this row has a number or date")
	check(t, with{"skip_rows": 2, "header": true}, sheets(rows("Customer,4711", "", "sku,36,38", "A,1,2")), "sku,36,38|A,1,2")
	check(t, with{"skip_rows": 2}, sheets(rows("sku,qty", "", "A,1", "B,2")), "error: lower skip_rows")
	check(t, with{"skip_rows": 3}, sheets(rows("sku,qty", "A,1", "", "B,2", "C,3")), "error: lower skip_rows")
}

func TestNumericHeaderBelowFullRow(t *testing.T) {
	sizes := sheets(rows("Item,Small,Large", "sku,36,38", "A,1,2"))
	check(t, with{"skip_rows": 1}, sizes, "error: lower skip_rows")
	check(t, with{"skip_rows": 2, "header": false}, sizes, "A,1,2")
}

func TestListWithNote(t *testing.T) {
	check(t, nil, sheets(rows("name", "a", "b,check", "c")), "name,column_B|a,|b,check|c,")
	check(t, nil, sheets(rows("ACME", "List", "sku,name", "A,bolt")), "error: skip_rows")
}

func TestErrorCellsLeaveOtherValuesExact(t *testing.T) {
	b := number("0.075", "0.00")
	b.sheets[0] += rows(`<c t="e"><v>#N/A</v></c>`)
	check(t, nil, b, "error: error_cells: keep")
	check(t, with{"error_cells": "keep"}, b, "v|0.075|#N/A")
	check(t, with{"as_displayed": []string{"v"}}, b, "v|0.08|#N/A")
}

func TestAsDisplayed(t *testing.T) {
	const phone = `[<=9999999]###\-####;\(###\)\ ###\-####`
	displayed := with{"as_displayed": []string{"V"}}
	for _, c := range [][3]string{
		{"2125551234", phone, "(212) 555-1234"},
		{"5551234", phone, "555-1234"},
		{"1.0049999999999999", "0.00", "1.01"},
		{"-1.005", "0.0;(0.00)", "(1.01)"},
		{"-0.001", "0.00;(0.00)", "(0.00)"},
		{"-1.5", "[<0]-0.00;0", "-1.5"},
		{"0.285", "0%", "29%"},
		{"1.005", "General", "1.005"},
		{"1.25", "# ?/?", "1 1/4"},
		{"0.00123", "0.00E+00", "1.23E-03"},
		{"46085.5", "d.m.yyyy hh:mm", "4.3.2026 12:00"},
	} {
		check(t, displayed, number(c[0], c[1]), "v|"+c[2])
	}
	check(t, displayed, number("1.005", "").edit(`<xf numFmtId="164"`, `<xf numFmtId="2"`), "v|1.01")
	check(t, displayed, sheets(rows("v", "007", `<c t="b"><v>1</v></c>`, "<c><v>2</v></c>")), "v|007|TRUE|2")
}

func TestPartsAreFoundByRelationship(t *testing.T) {
	const first = `<Relationship Id="r1"`
	b := book{sheets: []string{rows(`<c s="" t="s"><v>0</v></c>`, `<c s="1"><v>46085</v></c>`)}, format: "d/m/y"}
	b.moves = []string{"xl/", "", "sharedStrings", "a", "styles", "b"}
	b.edits = []string{"xl/", "", first, `<Relationship Type="x/sharedStrings" Target="/a.xml"/><Relationship Type="x/styles" Target="b.xml"/>` + first}
	check(t, nil, b, "rich|2026-03-04")
}

func TestText(t *testing.T) {
	for content, want := range map[string]string{
		"<t>東京</t><rPh><t>トウキョウ</t></rPh>":                   "東京",
		"\n<r><rPr><b/></rPr><t>a </t></r>\n<r><t>b</t></r>": "a b",
		"<t>_x005F_x000D_ _xD83D__xDE00_</t>":                "_x000D_ 😀",
		"<t>a\r\n<![CDATA[<]]>&amp;</t>":                     `"a|<&"`,
	} {
		check(t, nil, sheets(rows("v", `<c t="inlineStr"><is>`+content+"</is></c>")), "v|"+want)
		check(t, nil, sheets(rows("v", `<c t="s"><v>1</v></c>`)).edit("<t/>", content), "v|"+want)
	}
}

func TestEverySheetIsAccountedFor(t *testing.T) {
	b := sheets("", rows("a", "1"), rows("b", "2", "3"))
	check(t, nil, b, `error: sheet "S3" has data`)
	check(t, with{"sheet": "S3"}, b, `error: sheet "S2" has data`)
	check(t, with{"sheet": "S1", "on_empty": "drop"}, b, `error: sheet "S2" has data`)
	check(t, nil, b, "error: ignore_sheets")
	check(t, with{"sheet": "S4"}, b, "error: no sheet")
	check(t, with{"sheet": "s3", "ignore_sheets": []string{"*"}}, b, "b|2|3")
	out := must(run(t, with{"ignore_sheets": []string{"s3"}}, b.bytes()))
	if o := out[0]; o.Name != "a.csv" || o.Records != (sdk.RecordCounts{In: 4, Out: 1, Skipped: 3}) || o.Format.Delimiter != "," {
		t.Errorf("got %+v", o)
	}
	out = must(run(t, with{"split_sheets": true}, b.bytes()))
	if len(out) != 2 || out[1].Name != "a-S3.csv" || out[1].Context[sheetProperty] != "S3" || string(out[1].Content) != "b\n2\n3\n" {
		t.Errorf("got %+v", out)
	}
}

func TestDamageAndOtherFormats(t *testing.T) {
	b := sheets(rows("a", "first"))
	for _, lost := range []string{"</sheetData></worksheet>", "</sst>", "</styleSheet>", "</workbook>", "worksheets/"} {
		check(t, nil, b.edit(lost, ""), "error: damaged")
	}
	check(t, nil, b.edit("<row>", `<row r="1">`), "error: out of order")
	check(t, with{"max_unpacked_bytes": 1000}, b, "error: max_unpacked_bytes")
	whole := string(b.bytes())
	for content, want := range map[string]string{
		"": "not an xlsx", "a,b\n": "not an xlsx", "\xd0\xcf\x11\xe0": "old .xls",
		whole[:500]: "damaged", strings.Replace(whole, "first", "First", 1): "checksum",
	} {
		_, err := run(t, nil, []byte(content))
		tooltest.WantFailure(t, err, want)
	}
}

func TestValuesMatchOpenpyxl(t *testing.T) {
	const python = "/usr/bin/python3"
	if testing.Short() || exec.Command(python, "-c", "import openpyxl").Run() != nil {
		t.Skip("needs openpyxl: run integration/servers/install openpyxl")
	}
	dir := t.TempDir()
	tooltest.Run(t, dir, must(os.ReadFile("testdata/workbooks.py")), python, "-")
	for _, name := range []string{"1900", "1904"} {
		var want [][]string
		must(0, json.Unmarshal(must(os.ReadFile(filepath.Join(dir, name+".json"))), &want))
		out := must(run(t, nil, must(os.ReadFile(filepath.Join(dir, name+".xlsx")))))
		got := must(csv.NewReader(bytes.NewReader(out[0].Content)).ReadAll())
		if len(got) != len(want) {
			t.Fatalf("%s: got %d rows, want %d", name, len(got), len(want))
		}
		for i := range want {
			if !slices.Equal(got[i], want[i]) {
				t.Fatalf("%s: got %q, want %q", name, got[i], want[i])
			}
		}
	}
}

func FuzzSheet(f *testing.F) {
	f.Add(rows("a,b", `<c s="1"><f>A1</f><v>1.5</v></c>,<c r="C2" t="s"><v>0</v></c>`), "d/m/y")
	f.Add(`<row r="3"><c t="b"><v>1</v></c></row><row><c s="1"><v>7</v></c></row>`, "00-0")
	s := must(steptest.Open(f, Step(), steptest.Config{}))
	f.Fuzz(func(t *testing.T, xml, format string) {
		out, err := s.Run(t.Context(), steptest.Input{Content: book{sheets: []string{xml}, format: format}.bytes()})
		if err != nil {
			if strings.Contains(err.Error(), "panicked") {
				t.Fatal(err)
			}
			return
		}
		if records, err := csv.NewReader(bytes.NewReader(out[0].Content)).ReadAll(); err != nil || int64(len(records)-1) != out[0].Records.Out {
			t.Errorf("got %q, %v; counted %+v", records, err, out[0].Records)
		}
	})
}
