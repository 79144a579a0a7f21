package convert

import (
	"encoding/json"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// parseWith parses settings as they are written in a deployment.
func parseWith(t testing.TB, source string) (with map[string]any) {
	t.Helper()
	if err := yaml.Unmarshal([]byte("{"+source+"}"), &with); err != nil {
		t.Fatal(err)
	}
	return with
}

func run(t *testing.T, with string, in steptest.Input) (steptest.Output, error) {
	t.Helper()
	step, err := steptest.Open(t, Step(), steptest.Config{With: parseWith(t, with)})
	if err != nil {
		return steptest.Output{}, err
	}
	out, err := step.Run(t.Context(), in)
	if err != nil {
		return steptest.Output{}, err
	}
	return out[0], nil
}

const (
	prolog   = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"
	toLines  = "from: csv, to: json, json_style: lines"
	payments = `fields: [{name: account, width: 5, pad: "0"}, {width: 1}, {name: payee, width: 6}, {name: amount, type: number, width: 6, pad: "0", decimals: 2}]`
)

func TestWideCSV(t *testing.T) {
	for with, columns := range map[string]int{toLines: maxColumns, toLines + ", other_fields: drop, fields: [{name: a}]": 2 * maxColumns} {
		content := []byte("a")
		for i := range columns - 1 {
			content = fmt.Appendf(content, ",q%d", i)
		}
		content = append(content, "\n1"+strings.Repeat(",2", columns-1)+"\n"...)
		out, err := run(t, with, steptest.Input{Content: content})
		if err != nil || !strings.HasPrefix(string(out.Content), `{"a":"1"`) {
			t.Errorf("%s: got %.40q, %v", with, out.Content, err)
		}
	}
}

func TestConversions(t *testing.T) {
	for _, c := range []struct{ name, with, input, want string }{
		{"values stay strings", "from: csv, to: json", "id,note\n007,\"a \"\"b\"\"\n\\\x01\"\n1e3,\n",
			"[\n" + `{"id":"007","note":"a \"b\"\n\\\u0001"},` + "\n" + `{"id":"1e3","note":""}` + "\n]\n"},
		{"only a header", "from: csv, to: json, on_empty: keep", "a,b\n", "[]\n"},
		{"empty CSV", "from: csv, to: json, on_empty: keep, fields: [{name: a}]", "", "[]\n"},
		{"exact numbers", toLines + ", fields: [{name: n, type: number}]", "n\n12345678901234567890.10\n+007\n.5-\n1E-400\n\" \"\n",
			"{\"n\":12345678901234567890.10}\n{\"n\":7}\n{\"n\":-0.5}\n{\"n\":1E-400}\n{\"n\":null}\n"},
		{"German Excel", toLines + ", encoding: cp1252, skip_lines: 1, decimal_separator: comma, fields: [{name: amount, source: Betrag, type: number}]",
			"Bericht\r\nName; Betrag;Ort\r\nM\xfcller;1,50;Ulm\r\n", `{"Name":"Müller","amount":1.50,"Ort":"Ulm"}` + "\n"},
		{"selection and order", toLines + ", other_fields: drop, fields: [{name: c, type: boolean}, {name: x, optional: true}, {name: a, type: integer}]",
			"a,b,b,c\n1.00,2,3,Y\n", `{"c":true,"x":null,"a":1}` + "\n"},
		{"ordinary spellings", toLines + ", fields: [{name: n, type: number}, {name: name}]",
			"N, NAME\n\u22125.00, \"a, b\"\n", `{"n":-5.00,"name":"a, b"}` + "\n"},
		{"no header", toLines + ", header: false", "1,2\n", `{"field1":"1","field2":"2"}` + "\n"},
		{"named by position", "from: csv, to: json, json_style: object, header: false, fields: [{name: a}, {}, {name: c}]", "1,2,3", `{"a":"1","c":"3"}` + "\n"},
		{"XML names", "from: csv, to: xml, root: Orders, record: Order, namespace: 'urn:a&b'", ",unit price,2nd,a:b\nx,<1>,\"&\n\",\n",
			prolog + "<Orders xmlns=\"urn:a&amp;b\">\n<Order><field1>x</field1><unit_price>&lt;1&gt;</unit_price><_2nd>&amp;&#10;</_2nd><a_b></a_b></Order>\n</Orders>\n"},
		{"unqualified XML", "from: csv, to: xml, namespace: u, unqualified: true, output_encoding: latin1", "a\nü\n",
			"<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?>\n<ns0:records xmlns:ns0=\"u\">\n<record><a>\xfc</a></record>\n</ns0:records>\n"},
		{"CSV to CSV", "from: csv, to: csv, output_delimiter: tab, line_endings: crlf, bom: true", "a;b\n1;2\n", "\ufeffa\tb\r\n1\t2\r\n"},

		{"late and nested JSON fields", "from: json, to: csv", "\ufeff" + `[{"n":12345678901234567890.10,"s":"a,\"\u00fc"},{"at":{"city":"Ulm"},"n":null,"ok":true}]`,
			"n,s,at.city,ok\n12345678901234567890.10,\"a,\"\"ü\",,\n,,Ulm,true\n"},
		{"JSON lines", "from: json, to: csv, delimiter: ';', decimal_separator: comma", "{\"a\":1.5,\"b\":\"1.5\"}\r\n\n{\"b\":2}", "a;b\n1,5;1.5\n;2\n"},
		{"JSON in Windows-1252", "from: json, to: csv, encoding: cp1252, output_encoding: utf-8", "{\"a\":\"\x80\"}", "a\n€\n"},
		{"JSON object", "from: json, to: csv, header: false, fields: [{name: a}]", `{"a":""}`, "\"\"\n"},
		{"JSON path", "from: json, to: csv, path: data.rows, ignore_elements: [x, 'y'], other_fields: drop, fields: [{name: id}]",
			`{"x":[{"id":0}],"data":{"rows":[{"tags":[[1],{"id":9}],"id":1},{"id":2}],"y":{"id":3}}} {"data":{"rows":{"id":4}}}`, "id\n1\n2\n4\n"},
		{"empty JSON array", "from: json, to: csv, fields: [{name: id}]", "[]", "id\n"},
		{"no JSON lines", "from: json, to: csv", "", ""},
		{"formulas", "from: json, to: csv, spreadsheet_safe: true", `{"=h":"=1+1","b":" @x","c":"-12.50","d":"-1+A1","e":"x;=1","f":"a-b@c"}`,
			"'=h,b,c,d,e,f\n'=1+1, '@x,-12.50,'-1+A1,x;'=1,a-b@c\n"},

		{"XML children", "from: xml, to: csv", `<r xmlns="u" xmlns:xsi="` + schemaInstanceNamespace + `">
			<o id="01"> <sum cur="EUR">1.50</sum> <at><city>A<!-- -->&amp;<![CDATA[<]]></city></at> </o>
			<o><sum xsi:nil="true"/><note> x </note></o></r>`, "id,sum.cur,sum,at.city,note\n01,EUR,1.50,A&<,\n,,,, x \n"},
		{"XML records at any depth", "from: xml, to: csv, record: line", `<r><head>x</head><ls><line n="1">a</line></ls><line n="2"/></r>`, "n,line\n1,a\n2,\n"},
		{"empty XML list", "from: xml, to: csv, record: o", `<r count="0"/>`, ""},
		{"XML root as the record", "from: xml, to: csv, record: o, other_fields: drop, fields: [{name: a}]", `<o>text<l>1</l><a>2</a><l>x<b/></l></o>`, "a\n2\n"},

		{"fixed input", "from: fixed, to: csv, " + payments, "00042xMüller001250\r\n\r\n00043 A     -00005\r\n00044             \r\n\x1a",
			"account,payee,amount\n00042,Müller,12.50\n00043,A,-0.05\n00044,,\n"},
		{"fixed output", "from: json, to: fixed, " + payments, `[{"amount":12.5,"payee":"Müller","account":42},{"account":"43","payee":"A","amount":"-0.050"}]`,
			"00042 Müller001250\n00043 A     -00005\n"},
		{"short lines", "from: fixed, to: csv, header: false, pad_short_lines: true, skip_lines: 1, fields: [{name: a, width: 3, align: right, pad: '*'}, {name: b, width: 3}]",
			"A long title\n**1x\n*22\n", "1,x\n22,\n"},
		{"EBCDIC with a packed field", "from: fixed, to: csv, encoding: ibm273, unterminated: true, fields: [{name: a, width: 2}, {width: 2}]",
			"\xc1\x40\x15\x0d\xc0\xf1\x25\x0c", "a\nA\nä1\n"},
		{"EBCDIC output", "from: csv, to: fixed, output_encoding: ibm273, unterminated: true, fields: [{name: a, width: 2}, {name: b, type: boolean, width: 1}]",
			"a,b\nä,true\nB,no\n", "\xc0\x40\xf1\xc2\x40\xf0"},
	} {
		if out, err := run(t, c.with, steptest.Input{Content: []byte(c.input)}); string(out.Content) != c.want || err != nil {
			t.Errorf("%s: got %q, %v\nwant %q", c.name, out.Content, err, c.want)
		}
	}
}

func TestErrorsNamePositionCauseAndRemedy(t *testing.T) {
	const number = toLines + ", fields: [{name: n, type: number}]"
	for _, c := range []struct{ with, input, want string }{
		{"from: json, to: json", "", "must differ"},
		{"from: fixed, to: json", "", "fields: must list"},
		{"from: fixed, to: json, fields: [{name: a}]", "", "fields[0].width: is required"},
		{"from: json, to: csv, header: false", "", "fields: is required for CSV output without a header"},
		{"from: csv, to: fixed, fields: [{name: a, width: 3, pad: '0', align: left}]", "", "would change the value"},
		{"from: json, to: csv, encoding: cp1252", "", "set output_encoding"},
		{toLines + ", fields: [{name: a}, {name: a}]", "", "listed twice"},

		{toLines, "Report\na,b\n1,2\n", "line 1: this line looks like a title"},
		{toLines, "a,b\n1,2\n3\n", "line 3: expected 2 fields but found 1"},
		{toLines, "a,a\n1,2\n", `two columns named "a"`},
		{toLines, strings.Repeat("a,", maxColumns) + "a\n", "split it into narrower files"},
		{toLines + ", fields: [{name: a, source: b}]", "a,b\n1,2\n", `already has a field "a"`},
		{toLines + ", header: false, fields: [{name: a}]", "1,2\n", "line 1: the record has 2 fields, but fields lists 1"},
		{number, "m,o\n", `line 1: the header has no column "n"`},
		{number, "n;m\n1;x\n1,5;x\n", `line 3: field "n" is not a number like -1234.5; check decimal_separator`},
		{number + ", decimal_separator: comma", "n\n1.234\n", "is not a number like -1234,5"},
		{toLines + ", fields: [{name: n, type: integer}]", "n\n1.5\n", "not a whole number"},
		{"from: csv, to: json, json_style: object", "a\n1\n2\n", "line 3: json_style: object requires exactly one record"},
		{"from: csv, to: xml", "a b,a_b\n1,2\n", "would both become the XML element <a_b>"},
		{"from: csv, to: xml", "a\nx\x0b\n", `line 2: field "a" has the character U+000B`},
		{"from: csv, to: csv, output_encoding: latin1", "a\n1\n€\n", "line 3: ISO-8859-1 has no character"},

		{"from: json, to: csv", `[{"a":1},` + "\n" + `{"a":[1]}]`, `line 2, column 6: field "a" has several values`},
		{"from: json, to: csv", `{"a":1,"a":2}`, "several values"},
		{"from: json, to: csv", `[{"a":1},2]`, "a record must be an object, but this is a number"},
		{"from: json, to: csv", `[{"a":1},`, "truncated"},
		{"from: json, to: csv", `{"a":"\ud800"}`, "surrogate"},
		{"from: json, to: csv, path: rows", `{"rows":[]} {"row":[]}`, "no value at path"},
		{"from: json, to: csv, fields: [{name: a}]", `{"a":1} {"b":2}`, `column 9: the record has no field "a"`},
		{"from: json, to: csv", strings.Repeat(`{"a":`, 300), "256"},

		{"from: xml, to: csv", "<r><o><a>1</a><a>2</a></o></r>", `field "a" has several values`},
		{"from: xml, to: csv", "<r><h><a/></h><o><a/></o></r>", "both <h> and <o>; set record"},
		{"from: xml, to: csv", "<o><a>1</a></o>", "holds a value instead of fields"},
		{"from: xml, to: csv", "<r><o><a>1<b/></a></o></r>", "mixes text"},
		{"from: xml, to: csv, record: x", "<r><o/></r>", "no <x> element"},
		{"from: xml, to: csv", `<o id="1"/>`, "which may be the root"},
		{"from: xml, to: csv, root: x", "<r/>", "check root"},
		{"from: xml, to: csv, namespace: x", "<r/>", "check namespace"},
		{"from: xml, to: csv", `<!DOCTYPE r [<!ENTITY e SYSTEM "x">]><r/>`, "DOCTYPE"},

		{"from: fixed, to: csv, " + payments, "00042 Müller0012\n", "line 1: the line has 16 characters, but the fields total 18"},
		{"from: fixed, to: csv, " + payments, "00042 Müller0012500\n", "line 1: the line is longer"},
		{"from: fixed, to: csv, " + payments, "Payments for the month of May\n", "skip_lines if this line is a title"},
		{"from: fixed, to: csv, " + payments, "00042 Müller012.50\n", "decimal places are implied"},
		{"from: fixed, to: csv, unterminated: true, " + payments, "00042 Müller00125000", "record 2: the last record has 2 of 18"},
		{"from: fixed, to: csv, encoding: ibm037, fields: [{name: a, width: 2}]", "\x12\x3c", "packed decimal"},
		{"from: csv, to: fixed, " + payments, "account,payee,amount\n1,Müllers,1\n", `line 2: field "payee" has 7 characters, but its width is 6`},
		{"from: csv, to: fixed, " + payments, "account,payee,amount\n1,a,-1000\n", `field "amount" has 7 characters`},
		{"from: csv, to: fixed, " + payments, "account,payee,amount\n1,a,1.005\n", "never rounded"},
		{"from: csv, to: fixed, " + payments, "account,payee,amount\n1,\"a\nb\",1\n", "line break"},
		{"from: csv, to: fixed, " + payments, "account,payee,amount,iban\n1,a,1,x\n", `field "iban" is not listed in fields`},
		{"from: json, to: fixed, " + payments, `{"iban":1}`, `field "iban" is not listed in fields`},
	} {
		if _, err := run(t, c.with, steptest.Input{Content: []byte(c.input)}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s on %.60q: got %v\nwant %q", c.with, c.input, err, c.want)
		}
	}
}

func TestNameAndContentTypeFollowTheFormat(t *testing.T) {
	for _, c := range []struct{ to, name, wantName, wantType string }{
		{"json", "a.b.CSV", "a.b.json", "application/json"},
		{"json, json_style: lines", "PAY.001", "PAY.001.jsonl", "application/x-ndjson"},
		{"xml", "", "", "application/xml"},
		{"csv, output_encoding: cp1252", "a", "a.csv", "text/csv; charset=windows-1252"},
		{"fixed, fields: [{name: a, width: 1}]", "a.csv", "a.txt", "text/plain; charset=utf-8"},
	} {
		out, err := run(t, "from: csv, to: "+c.to, steptest.Input{Name: c.name, ContentType: "text/csv", Content: []byte("a\n1\n")})
		if name := out.Context["fairlead.filename"]; name != c.wantName || out.ContentType != c.wantType || err != nil {
			t.Errorf("%s to %s: got %q, %q, %v", c.name, c.to, name, out.ContentType, err)
		}
	}
}

func decodeSettings(t testing.TB, with string) settings {
	t.Helper()
	data, _ := json.Marshal(parseWith(t, with))
	s, err := sdk.DecodeProperties[settings](data)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// generated is content of any size: a start, and then one piece repeated.
type generated struct {
	start, piece string
	furthest     int64
}

func (g *generated) ReadAt(p []byte, offset int64) (int, error) {
	for i := range p {
		if at := int(offset) + i; at < len(g.start) {
			p[i] = g.start[at]
		} else {
			p[i] = g.piece[(at-len(g.start))%len(g.piece)]
		}
	}
	g.furthest = max(g.furthest, offset+int64(len(p)))
	return len(p), nil
}

func TestAHugeRecordIsRefusedAtTheLimit(t *testing.T) {
	for with, start := range map[string]string{
		"from: csv, to: json": "a\n", "from: json, to: csv": `{"a":"`, "from: xml, to: csv": "<r><o><a>", "from: fixed, to: csv, " + payments: "",
	} {
		content := &generated{start: start, piece: "x"}
		_, err := decodeSettings(t, with).convert(io.Discard, io.NewSectionReader(content, 0, 1<<30), text.UTF8)
		if err == nil || content.furthest > 2<<20 {
			t.Errorf("%s: got %v after %d bytes", with, err, content.furthest)
		}
	}
}

// heapWatcher measures the live heap after each MiB of output.
type heapWatcher struct {
	written int
	heap    []uint64
}

func (w *heapWatcher) Write(p []byte) (int, error) {
	if w.written += len(p); w.written>>20 > len(w.heap) {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		w.heap = append(w.heap, stats.HeapAlloc)
	}
	return len(p), nil
}

func TestMemoryStaysFlat(t *testing.T) {
	if testing.Short() {
		t.Skip("converts 16 MiB")
	}
	long := strings.Repeat("x", 100)
	for with, content := range map[string]*generated{
		"from: csv, to: xml":  {start: "a,b\n", piece: "1," + long + "\n"},
		"from: json, to: csv": {piece: `{"a":"` + long + `"}`},
		"from: fixed, to: json, fields: [{name: a, width: 100}]": {piece: long + "\n"},
		"from: xml, to: fixed, fields: [{name: a, width: 100}]":  {start: "<r>", piece: "<o><a>" + long + "</a></o>"},
	} {
		var w heapWatcher
		size := len(content.start) + 42000*len(content.piece)
		_, err := decodeSettings(t, with).convert(&w, io.NewSectionReader(content, 0, int64(size)), text.UTF8)
		if len(w.heap) < 4 || w.heap[3] > w.heap[0]+1<<20 { // the XML has no end tag, so it fails at the end
			t.Errorf("%s: the heap after each MiB was %v (error: %v)", with, w.heap, err)
		}
	}
}

func TestEmptyCSVNeedsItsHeader(t *testing.T) {
	const with = "from: csv, to: json, fields: [{name: price}]"
	for _, c := range []struct {
		with, input string
		fails       bool
	}{
		{with, "", true},
		{with, "\ufeff\r\n", true},
		{with, "price\n", false},
		{with + ", on_empty: drop", "", false},
		{with + ", header: false", "", false},
	} {
		if _, err := run(t, c.with, steptest.Input{Content: []byte(c.input)}); (err != nil) != c.fails {
			t.Errorf("%s on %q: got %v, want failure: %t", c.with, c.input, err, c.fails)
		}
	}
}
