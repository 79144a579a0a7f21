package main

import (
	"strings"
	"testing"
)

// checkOutcomes compares output without line breaks, or an error if want starts with "error: ".
func checkOutcomes(t *testing.T, cases []chainCase) {
	t.Helper()
	for _, c := range cases {
		out, err := runChain(t, c.chain, c.input)
		if reason, fails := strings.CutPrefix(c.want, "error: "); fails {
			if err == nil || !strings.Contains(err.Error(), reason) {
				t.Errorf("%s, %.200q: got %q, %v; want an error with %q", c.chain, c.input, joinOutputs(out), err, reason)
			}
		} else if got := strings.NewReplacer("\r", "", "\n", "").Replace(joinOutputs(out)); err != nil || got != c.want {
			t.Errorf("%s, %.200q: got %q, %v; want %q", c.chain, c.input, got, err, c.want)
		}
	}
}

func TestAFirstRowOfValuesIsNoHeader(t *testing.T) {
	const payments, sizes, refused = "4711,ACME\n4712,Bolt\n", "sku,38\nA,1\n", "error: line 1: this line has a number or date"
	checkOutcomes(t, []chainCase{
		{splitTable, payments, refused},
		{csvToLines, payments, refused},
		{csvToLines, "4711\n4712\n", refused},
		{"validate format: csv", payments, refused},
		{"extract format: csv, properties: {a: '4711'}", payments, refused},
		{splitTable + ", header: false", payments, "4711,ACME4712,Bolt"},
		{splitTable + ", header: true > " + csvToLines, sizes, `{"sku":"A","38":"1"}`},
		{"validate format: csv, header: true > " + csvToLines, sizes, `{"sku":"A","38":"1"}`},
		{csvToLines + ", fields: [{name: sku}]", sizes, `{"sku":"A","38":"1"}`},
		{"extract format: csv, properties: {a: SKU}", sizes, "sku,38A,1"},
		{csvToLines, "sku,2026,2027-01-04\nA,1,2\n", `{"sku":"A","2026":"1","2027-01-04":"2"}`},
		{csvToLines, "sku,31 Dec 2026\nA,$1\n", `{"sku":"A","31 Dec 2026":"$1"}`},
	})
	for _, value := range []string{"27 Feb 2018", "27-FEB-18 10:00", "Feb 27, 2018", "£67.40", "-$0.50", "(12.50)", "1.200,50 €", "12,50 EUR", "EUR 12.50"} {
		checkOutcomes(t, []chainCase{{csvToLines + ", delimiter: ';'", "Acme;" + value + "\nBeta;" + value + "\n", refused}})
	}
	for _, name := range []string{"Feb 2018", "Feb-18", "12 months 2027", "£000", "Net (£)", "$", "(2027)", "ISO 9001", "1st", "31-60", "90+"} {
		checkOutcomes(t, []chainCase{{csvToLines, "a;" + name + "\nb;1\n", `{"a":"b","` + name + `":"1"}`}})
	}
}

func TestJoinedCSVFiles(t *testing.T) {
	const bom = "\ufeff"
	checkOutcomes(t, []chainCase{
		{csvToLines, strings.Repeat(bom+"a;b\r\n1;2\r\n", 2), `{"a":"1","b":"2"}{"a":"1","b":"2"}`},
		{splitTable + ", size: 9", strings.Repeat(bom+`"a","b"`+"\n1,2\n", 2), `"a","b"1,21,2`},
		{splitTable + ", header: false", strings.Repeat(bom+"1,2\n", 2), "1,21,2"},
		{csvToLines, "a,b\n1,2\n" + bom + "b,a\n2,1\n", "error: line 3: another file starts here"},
	})
}

func TestRecordsThatDisagreeSetNoProperty(t *testing.T) {
	const byColumn, byPath = "extract format: csv, properties: {c: c}", "extract format: xml, properties: {c: /r/c}"
	checkOutcomes(t, []chainCase{
		{byColumn, "c,n\na,1\na,2\nb,3\n", "error: line 4: column c differs"},
		{byColumn, "c,n\na,1\na,2\nb,3,\n", "error: line 4: column c differs"},
		{byColumn, "c,n\na,1\na,2\na\n", "c,na,1a,2a"},
		{byColumn + ", head_only: true", "c,n\na,1\nb,2\n", "c,na,1b,2"},
		{splitTable + " > " + byColumn, "c,n\na,1\nb,2\n", "c,na,1c,nb,2"},
		{byPath, "<r><c>a</c><c>b</c></r>", "error: several nodes with different values"},
		{byPath, "<r><c>a</c><c>a</c></r>", "<r><c>a</c><c>a</c></r>"},
		{"extract format: xml, properties: {c: '(/r/c)[1]'}", "<r><c>a</c><c>b</c></r>", "<r><c>a</c><c>b</c></r>"},
	})
}

func TestXPathNeverReadsTheFirstOfDifferentNodes(t *testing.T) {
	const document = "<r>\n <o><c>A</c><n>1</n><k> x</k></o>\n <o><c>B</c><n>2</n><k>x</k></o>\n</r>"
	for refused, paths := range map[bool][]string{
		true: {
			"normalize-space(/r/o/c)", "concat(/r/o/k, /r/o/c)", "/r/o/n * 2", "-/r/o/n", "number(/r/o/n)", "local-name(/r/o/*)",
			"name(/r/o/*)", "matches(/r/o/c, 'B')", "count(/r[contains(o/c, 'B')])",
		},
		false: {
			"normalize-space((/r/o/c)[1])", "normalize-space(/r/o/k)", "name(/r/*)", "sum(/r/o/n)", "/r/o/c = 'B'", "boolean(/r/o/c)",
			"string-join(/r/o/c, ',')", "/r/o[contains(c, 'B')]/n", "//*[contains(text(), 'B')]",
		},
	} {
		for _, path := range paths {
			_, err := runChain(t, `extract format: xml, properties: {c: "`+path+`"}`, document)
			if (err != nil) != refused || refused && !strings.Contains(err.Error(), "several nodes") {
				t.Errorf("%s: got %v, want refused = %v", path, err, refused)
			}
		}
	}
}
