package flatfile_test

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/convert"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/split"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

const (
	pair = `delimiter: ",", fields: [{name: a}, {name: b}]`
	rows = `{name: r, occurs: 0..*, ` + pair + `}`
)

var examples = []struct {
	name       string
	layout     layout
	file, json string
}{
	{"tagged trailer of the same shape", `records: [` + rows + `, {name: t, occurs: 0..1, tag: T, delimiter: ",", fields: [{name: n}]}]`,
		"Tom,2\nT,1\n", `{"r":[{"a":"Tom","b":"2"}],"t":{"n":"1"}}`},
	{"untagged trailer of the same shape", `records: [` + rows + `, {name: t, ` + pair + `}]`,
		"1,2\n3,4\n", `{"r":[{"a":"1","b":"2"}],"t":{"a":"3","b":"4"}}`},
	{"data that starts like the header", `records: [{tag: H, fields: [{name: h}]}, ` + rows + `]`,
		"H1\nHans,2\n", `{"h":"1","r":[{"a":"Hans","b":"2"}]}`},
	{"column titles", `records: [{values: ["a,b"]}, ` + rows + `]`, "a,b\n", `{"r":[]}`},
	{"any order", `records: [{name: c, xml: inline, occurs: 1..*, choice: [{name: x, tag: X, fields: []}, {name: y, tag: Y, fields: []}]}]`,
		"Y\nX\nX\nY\n", `{"c":[{"y":{}},{"x":{}},{"x":{}},{"y":{}}]}`},
	{"inline group", `records: [{name: g, xml: inline, occurs: 1..*, records: [{name: x, tag: X, fields: []}, {name: y, occurs: 0..2, tag: Y, fields: []}]}]`,
		"X\nX\nY\nY\n", `{"g":[{"x":{},"y":[]},{"x":{},"y":[{},{}]}]}`},
	{"type in the second column", `records: [{choice: [{name: x, delimiter: ",", fields: [{name: a}, {values: [X]}]}, {name: y, delimiter: ",", fields: [{name: a}, {values: [Y]}]}]}]`,
		"1,Y\n", `{"y":{"a":"1"}}`},
	{"tag inside the record", `records: [{tag: AB, tag_offset: 2, fields: [{name: a, width: 2}, {width: 2}, {name: b, width: 3, align: right, pad: "*"}]}]`,
		"é AB**x\n", `{"a":"é","b":"x"}`},
	{"quotes", `{quote: '"', records: [` + rows + `]}`, "\"1,\n\",\"2\"\"\"\n", `{"r":[{"a":"1,\n","b":"2\""}]}`},
	{"escapes", `{escape: "?", ` + pair + `}`, "1?,,??", `{"a":"1,","b":"?"}`},
	{"repeat delimiter", `{delimiter: "|", repeat_delimiter: "~", fields: [{name: a, occurs: 0..*}, {name: b, occurs: 0..*}, {name: c}]}`,
		"~1~2||3", `{"a":["","1","2"],"c":"3","b":[]}`},
	{"absent subrecord", `{delimiter: "|", order: postfix, fields: [{name: s, occurs: 0..1, ` + pair + `}, {name: c}]}`, "|3|", `{"c":"3"}`},
	{"trimmed delimiters", `{tag: R, delimiter: ",", trim_delimiters: true, omit_empty: true, fields: [{name: a}, {name: b, occurs: 0..1}, {name: c, occurs: 0..1}]}`,
		"R,,2", `{"b":"2"}`},
	{"delimiter that starts another", `{delimiter: "||", fields: [{delimiter: "|", fields: [{name: a, occurs: 1..*}]}, {name: b}]}`, "1|2||3", `{"a":["1","2"],"b":"3"}`},
	{"two kinds of line ending", `{delimiter: "\r\n", records: [{delimiter: "\n", fields: [{name: a, occurs: 1..*}]}, {name: b}]}`, "1\n2\r\n3\r\n", `{"a":["1","2"],"b":"3"}`},
	{"record as a group", `records: [{name: g, occurs: 1..*, delimiter: "\n", fields: [{name: x, occurs: 0..1, tag: X, fields: []}, {name: y, tag: Y, fields: []}]}]`,
		"X\nY\nY\n", `{"g":[{"x":{},"y":{}},{"y":{}}]}`},
	{"documents between header and trailer", `fields: [{delimiter: "\n", order: postfix, fields: [{name: h}]}, {name: d, occurs: 1..*, tag: D, delimiter: "\n", order: postfix, fields: [{name: id}, ` + rows + `]}, {delimiter: "\n", fields: [{name: t}]}]`,
		"h\nD1\n1,2\nD2,3\nt", `{"h":"h","d":[{"id":"1","r":[{"a":"1","b":"2"}]},{"id":"2,3","r":[]}],"t":"t"}`},
	{"types", `{delimiter: ";", decimal_separator: comma, fields: [{name: n, type: number}, {name: e, type: integer}, {name: d, type: date, format: dd.MM.yy}, {name: b, type: boolean, width: 1}, {name: p, min_width: 3, quote: "'", always_quote: true}]}`,
		"-1,50;;29.02.24;1;'x  '", `{"n":-1.50,"e":null,"d":"2024-02-29","b":true,"p":"x"}`},
	{"totals in a header", `records: [{name: g, occurs: 1..*, records: [{tag: H, fields: [{name: h, type: integer, width: 2, pad: "0", control: {hash: [a]}}, {name: s, type: number, control: {sum: [b], where: {a: [51]}}}]}, ` + rows + `]}]`,
		"H039007199254740993.3\n51,0.1\n51,9007199254740993.2\n1,5\nH000\n",
		`{"g":[{"h":3,"s":9007199254740993.3,"r":[{"a":"51","b":"0.1"},{"a":"51","b":"9007199254740993.2"},{"a":"1","b":"5"}]},{"h":0,"s":0,"r":[]}]}`},
	{"blocks without line endings", `{block: {records: 3, filler: "99"}, fields: [{name: n, type: integer, width: 2, control: {blocks: true}}, {name: r, occurs: 1..*, fields: [{name: a, width: 2}]}]}`,
		" 2a b c 9999", `{"n":2,"r":[{"a":"a"},{"a":"b"},{"a":"c"}]}`},
}

func example(name string) layout {
	for _, e := range examples {
		if e.name == name {
			return e.layout
		}
	}
	panic("no example " + name)
}

func TestLayoutsConvertInBothDirections(t *testing.T) {
	for _, e := range examples {
		t.Run(e.name, func(t *testing.T) {
			e.layout.convert(t, "flat", "json").gives(e.file, e.json+"\n")
			for _, format := range []string{"json", "xml"} {
				document := e.layout.convert(t, "flat", format).outputs(e.file)[0]
				if got := string(e.layout.convert(t, format, "flat").after(document)[0].Content); got != e.file {
					t.Errorf("through %s: got %q, want %q", format, got, e.file)
				}
			}
		})
	}
}

func TestXMLHasAttributesAndNamespaces(t *testing.T) {
	const l layout = `{name: order, namespace: "urn:a", records: [{name: note, namespace: "urn:a"}, {name: to, ` + pair + `}, {name: id, xml: attribute}]}`
	const declaration = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"
	long := strings.Repeat("x", 50_000) // the attribute comes after more than one buffer
	file := long + "\n<,\n\"7\n"
	l.convert(t, "flat", "xml").gives(file, declaration+`<order id="&quot;7" xmlns="urn:a"><note>`+long+`</note><to xmlns=""><a>&lt;</a><b></b></to></order>`+"\n")
	write := l.convert(t, "xml", "flat")
	write.gives(`<p:order xmlns:p="urn:a" id="7"> <to><b/><a><![CDATA[<]]></a></to><!-- c --><p:note>n</p:note></p:order>`, "n\n<,\n7\n")
	write.fails(`<order/>`, "the layout describes urn:a#order")
	write.fails(`<order xmlns="urn:a" x="1"/>`, `attribute "x"`)
	write.fails(`<order xmlns="urn:a"><note><x/></note></order>`, `element "x"`)
	write.fails(`<order xmlns="urn:a"><note/><note/></order>`, "too often")
	write.fails(`<order xmlns="urn:a"><note/>text</order>`, "belongs to no field")
}

func TestFilesAsUsersSaveThem(t *testing.T) {
	l, file, document := guide(t)
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(file)
	read := l.convert(t, "flat", "json")
	for _, saved := range []string{
		file, utf16, "\ufeff" + file, "\n" + file, file + "\n \n", file + "\x1a", strings.TrimSpace(file), strings.TrimSpace(file) + "\x1a",
		strings.ReplaceAll(file, "\n", "\r\n"), strings.ReplaceAll(file, "\n", "\r"), strings.ReplaceAll(file, "\n", "\r\r\n"), strings.ReplaceAll(file, "\n", "\n  \n"),
	} {
		read.gives(saved, document)
	}
	(l+`quote: '"'`).convert(t, "flat", "json").gives(strings.Replace(file, "H,ACME", `"H","ACME"`, 1), document)
	l.convert(t, "json", "flat", with{"line_endings": "crlf"}).gives(document, strings.ReplaceAll(file, "\n", "\r\n"))
	l.convert(t, "flat", "json", with{"encoding": "ibm037"}).gives(l.convert(t, "json", "flat", with{"output_encoding": "ibm037"}).text(document), document)
}

func TestDamagedFilesFailWithTheCause(t *testing.T) {
	l, file, _ := guide(t)
	for _, s := range []step{l.convert(t, "flat", "json"), l.split(t, "lines")} {
		for _, c := range [][3]string{
			{"Lnut   000075\n", "", "line 4, column 5: control total trailer.total is 13.25, but the records give 12.50"},
			{"T,1", "T,", "trailer.count is empty"},
			{"T,1,13.25\n", "", "may be truncated"},
			{"Lnut", "Xnut", `line 4: expected orders.lines (tag "L") or entry 1 of orders (tag "O") or trailer (tag "T")`},
			{"000075", "00075", "line 4, column 8: orders.lines.price needs 6 characters"},
			{"000075", "0000750", "expected the end of the line after orders.lines"},
			{"000075", "0000x5", "price is not a number"},
			{"O,17", "O,17,18", "line 2, column 5"},
			{"nut", "n\x00t", "control character"},
			{"nut", "n\xfct", "set encoding"},
			{"13.25\n", "13.25\n" + file, "line 6: expected the end of the file"},
			{"ACME", strings.Repeat("x", 1<<20+1), "exceeds the limit"},
		} {
			s.fails(strings.Replace(file, c[0], c[1], 1), c[2])
		}
		for i := range len(file) - 1 {
			s.fails(file[:i], "")
		}
	}
	example("totals in a header").convert(t, "flat", "json").fails("H000\nH020\n1,5\n", "line 2, column 2: control total g.h is 2")
	example("quotes").convert(t, "flat", "json").fails("1,\"2\n3,4\n", "no closing quote")
	example("quotes").convert(t, "flat", "json").fails("\"Big\" box,2\n", `expected ","`)
	example("inline group").convert(t, "flat", "json").fails("X\nY\nY\nY\n", "line 4")
	layout(`{pad_short_lines: true, records: [{fields: [{name: n, type: integer, width: 4}]}]}`).convert(t, "flat", "json").fails("012\n", "ends early")
}

func TestEmptyFiles(t *testing.T) {
	l, _, _ := guide(t)
	example("quotes").convert(t, "flat", "json").fails("\r\n", "has no records")
	example("quotes").convert(t, "flat", "json", with{"on_empty": "keep"}).gives("", `{"r":[]}`+"\n")
	example("quotes").convert(t, "json", "flat").gives("{}", "")
	l.split(t, "orders").fails("H,A\nT,0,0\n", "has no orders")
	drop := with{"on_empty": "drop"}
	l.split(t, "orders", drop).fails("Access denied\n", "expected header")
	if l.split(t, "orders", drop).outputs("H,A\nT,0,0\n")[0].Dropped == "" || example("quotes").convert(t, "flat", "xml", drop).outputs("\n")[0].Dropped == "" {
		t.Error("an empty file was not dropped")
	}
}

func TestWritingNeverChangesAValue(t *testing.T) {
	l, file, document := guide(t)
	write := l.convert(t, "json", "flat")
	write.gives(strings.Replace(document, "13.25", "1", 1), file)
	for _, c := range [][3]string{
		{"bolt", "bolt M8", "output record 3: orders.lines.item has 7 characters"},
		{"bolt", `\ud83d`, "surrogate"},
		{"12.50", "12.505", "never rounded"},
		{"ACME", "A,B", "would end the value"},
		{"ACME", `A\nO`, "would end the value"},
		{"bolt", `a\nb`, "line break"},
		{`"id":"17",`, "", "orders.id is missing"},
		{`"id"`, `"ID"`, `the key "ID"`},
		{`"id"`, `"id":1,"id"`, "twice"},
		{`"17"`, `[1]`, "needs a single value"},
		{"\n", document, "line 1"},
	} {
		write.fails(strings.Replace(document, c[0], c[1], 1), c[2])
	}
	for _, c := range [][3]string{
		{"tagged trailer of the same shape", `{"r":[{"a":"T","b":1}]}`, "would be read as t"},
		{"any order", `{"c":[{"x":{},"y":{}}]}`, "exactly one of c.x, c.y"},
		{"inline group", `{"g":[{"y":[{},{},{}]}]}`, "occurs 3 times"},
		{"blocks without line endings", `{"r":[{"a":99}]}`, "filler"},
		{"delimiter that starts another", `{"a":[1,"",2],"b":3}`, "would be read as"},
		{"types", `{"n":1,"e":1,"d":"1950-01-01"}`, "cannot hold it"},
	} {
		example(c[0]).convert(t, "json", "flat").fails(c[1], c[2])
	}
	layout(`{delimiter: ",", fields: [{name: a, occurs: 0..2}, {name: b}]}`).convert(t, "json", "flat").fails(`{"a":[1],"b":2}`, "b would take the place of a")
	layout(`fields: [{name: s, occurs: 0..1, fields: [{name: a, width: 1}]}, {name: b, width: 1}]`).convert(t, "json", "flat").fails(`{"b":2}`, "b would take the place of s")
}

func TestWidthsInBytes(t *testing.T) {
	const l layout = `{width_unit: bytes, records: [{name: r, occurs: 1..*, fields: [{name: a, width: 5}, {name: b, width: 1}]}]}`
	const file, records = "\x93\x8c\x8b\x9e 1\n\xb1b   2\n", `[{"a":"東京","b":"1"},{"a":"ｱb","b":"2"}]`
	fixed := func(from, to, key string) step {
		return open(t, convert.Step(), steptest.Config{With: with{"from": from, "to": to, key: "shift_jis", "width_unit": "bytes", "fields": []with{{"name": "a", "width": 5}, {"name": "b", "width": 1}}}})
	}
	japanese := with{"encoding": "shift_jis"}
	l.convert(t, "json", "flat", with{"output_encoding": "shift_jis"}).gives(`{"r":`+records+`}`, file)
	fixed("json", "fixed", "output_encoding").gives(records, file)
	fixed("json", "fixed", "output_encoding").fails(`{"a":"東京都","b":1}`, "has 6 bytes")
	l.convert(t, "json", "flat").fails(`{"r":`+records+`}`, "has 6 bytes")
	for _, s := range []step{l.convert(t, "flat", "json", japanese), fixed("fixed", "json", "encoding")} {
		if got := strings.ReplaceAll(s.text(file), "\n", ""); !strings.Contains(got, records) {
			t.Errorf("got %s, want %s", got, records)
		}
		s.fails("abcd\x93\x8c\n", "inside a multibyte character")
	}
	// Splitting must not change what the widths count.
	line := open(t, split.Step(), steptest.Config{With: with{"format": "lines", "encoding": "shift_jis"}}).outputs(file)[0]
	for _, out := range [][]steptest.Output{
		l.convert(t, "flat", "json").after(l.split(t, "r", japanese).outputs(file)[0]),
		l.convert(t, "flat", "json", japanese).after(line),
		fixed("fixed", "json", "encoding").after(line),
	} {
		if !strings.Contains(string(out[0].Content), `{"a":"東京","b":"1"}`) {
			t.Errorf("got the part %s", out[0].Content)
		}
	}
}

func TestSplitAccountsForEveryRecord(t *testing.T) {
	const l layout = `records: [{name: g, occurs: 1..*, records: [{name: h, occurs: 0..1, tag: H, fields: [{name: id}]},
 {name: d, occurs: 1..*, tag: D, fields: [{name: v}]}, {name: note, occurs: 0..*, tag: N, fields: []}, {tag: T, fields: []}]}]`
	const file = "H7\nD1\r\nD2\nN\nT\nD3\nT\n"
	l.split(t, "d").fails(file, "line 4: g.note would be in no part")
	example("any order").split(t, "x", with{"on_empty": "drop"}).fails("Y\n", "c.y would be in no part")
	byDetail := l.split(t, "d", with{"ignore_elements": []string{"note"}, "properties": with{"id": "h.id"}})
	describe := func(parts []steptest.Output) (s string) {
		for _, p := range parts {
			s += fmt.Sprintf("%s=%s", p.Context["custom.id"], p.Content)
		}
		return s
	}
	parts := byDetail.outputs(file)
	if got := describe(parts); got != "7=D1\r\n7=D2\n=D3\n" || parts[0].Records != (sdk.RecordCounts{In: 7, Out: 3, Skipped: 4}) {
		t.Errorf("got %q and %+v", got, parts[0].Records)
	}
	if got := describe(byDetail.after(l.split(t, "g").outputs(file)[0])); got != "7=D1\r\n7=D2\n" {
		t.Errorf("a second split gave %q", got)
	}
	l.convert(t, "flat", "json", with{"record": "d"}).gives("D1\n", `{"v":"1"}`+"\n")
	l.convert(t, "json", "flat", with{"record": "d"}).gives(`{"v":1}`, "D1\n")
	if _, err := steptest.Open(t, split.Step(), l.config(with{"format": "flat", "path": "d", "properties": with{"v": "v"}})); err == nil {
		t.Error("a property from outside the headers was accepted")
	}
}

func TestBacktrackingIsBounded(t *testing.T) {
	const l layout = `records: [{name: g, occurs: 1..*, records: [{name: h, occurs: 1..*, records: [` + rows + `]}]}]`
	l.convert(t, "flat", "json").fails(strings.Repeat("1,2\n", 200)+"3\n", `line 201, column 2: expected "," before g.h.r.b; the layout is too ambiguous`)
}

func TestInvalidSettingsAreRefused(t *testing.T) {
	refused := func(l layout, settings with, want string) {
		t.Helper()
		_, err := steptest.Open(t, convert.Step(), l.config(with{"from": "flat", "to": "json"}, settings))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s with %v: got %v, want %q", l, settings, err, want)
		}
	}
	for l, want := range map[layout]string{
		`name: a`:                                                    "must have records or fields",
		`records: [{name: a, widht: 1}]`:                             "line 1: unknown key widht",
		`records: [{name: a}, {name: a}]`:                            "used twice",
		`records: [{name: a, occurs: 2..}]`:                          "a: occurs",
		`records: [{occurs: 2}]`:                                     "name is required",
		`records: [{name: a, tag: A}]`:                               "only to an entry with fields",
		`fields: [{name: a}, {name: b}]`:                             "a: the field has no end",
		`records: &a [{records: *a}]`:                                "contains itself",
		`records: [{name: a, occurs: 1..*}, {name: b}]`:              "would take the values after it",
		`records: [{name: a, type: date, format: YYYY}]`:             "format must consist",
		`records: [{name: a, type: integer, control: {count: [x]}}]`: `no entry "x"`,
	} {
		refused(l, nil, want)
	}
	refused(example("quotes"), with{"layout": "x"}, "not listed")
	refused(example("quotes"), with{"to": "csv"}, "JSON or XML")
	refused(example("quotes"), with{"decimal_separator": "comma"}, "decimal_separator")
	refused(example("quotes"), with{"record": "a"}, "is a field")
}

func TestConformance(t *testing.T) {
	l, file, _ := guide(t)
	steptest.Conformance(t, steptest.Case{
		Step: split.Step(), Config: l.config(with{"format": "flat", "path": "lines", "properties": with{"id": "id"}}),
		Samples: []steptest.Input{{Content: []byte(file)}}, Invalid: []steptest.Input{{Content: []byte(file + "x")}},
	})
}
