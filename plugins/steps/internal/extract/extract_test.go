package extract

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

// extract returns the properties that the step sets.
func extract(t testing.TB, w with, content string) (map[string]string, error) {
	t.Helper()
	s, err := steptest.Open(t, Step(), steptest.Config{With: w})
	if err != nil {
		return nil, err
	}
	out, err := s.Run(t.Context(), steptest.Input{Content: []byte(content)})
	if err != nil {
		return nil, err
	}
	if string(out[0].Content) != content {
		t.Error("the step changed the content")
	}
	return out[0].Context, nil
}

const unset = "(unset)"

// checkValues evaluates each expression. A wanted value that starts with "error: " is an error.
func checkValues(t *testing.T, w with, content string, want map[string]string) {
	t.Helper()
	for expression, want := range want {
		w["properties"] = with{"v": expression}
		properties, err := extract(t, w, content)
		got, ok := properties["custom.v"]
		if !ok {
			got = unset
		}
		if reason, fails := strings.CutPrefix(want, "error: "); fails != (err != nil) || fails && !strings.Contains(err.Error(), reason) || !fails && got != want {
			t.Errorf("%s: got %.100q, %v; want %q", expression, got, err, want)
		}
	}
}

const order = `<?xml version="1.0"?><!--c--><n:Order xmlns:n="urn:a" xmlns:x="urn:x" x:id="other" id="7" xml:lang="de">
  <Id>A&amp;<![CDATA[<1>]]>z</Id><Empty/><n:Buyer><N>Ann</N> <N>Lee</N></n:Buyer>
  <Line n="1"><Qty>2</Qty></Line><!--note--><Line n="2"><Qty>1000000</Qty></Line>
</n:Order>`

func TestXPath(t *testing.T) {
	checkValues(t, with{"format": "xml", "namespaces": with{"a": "urn:a", "b": "urn:x"}}, order, map[string]string{
		"/Order/Id":         "A&<1>z",
		"/Order/Id/text()":  "A&<1>z",
		"/a:Order/a:Buyer":  "Ann Lee",
		"/b:Order/Id":       unset,
		"/Order/Empty":      "",
		"/Order/Missing":    unset,
		"/Order/@id":        "7",
		"/Order/@b:id":      "other",
		"/Order/@xml:lang":  "de",
		"(//Qty)[1]":        "2",
		"//Line[last()]/@n": "2",
		"(//comment())[1]":  "c",
		"/*/comment()":      "note",
		"count(//Line)":     "2",
		"count(/*/@*)":      "3",
		"sum(//Qty)":        "1000002",
		"sum(//Qty) > 5":    "true",

		"//Line[@n=2]/preceding-sibling::Line/Qty": "2",
		"//Qty[.=2]/../@n":                         "1",
		"//Line/@n[.=2]/../Qty":                    "1000000",
		"concat(//N[2], '-', /Order/@id)":          "Lee-7",
		"/*[local-name()='Order' and namespace-uri()='urn:a']/*[local-name()='Id' and namespace-uri()='']":  "A&<1>z",
		"/*[local-name()='Order' and namespace-uri()='urn:a']/@*[local-name()='id' and namespace-uri()='']": "7",
		"/*[local-name()='Order' and namespace-uri()='urn:b']/*":                                            unset,

		"/n:Order":    "error: not listed under namespaces",
		"/Order[":     "error: not a valid XPath",
		"/Order/Id x": "error: not a valid XPath",
		"/a:*/a:*":    "Ann Lee",
	})
}

func TestMessageTypeNeedsOnlyTheRoot(t *testing.T) {
	for doc, want := range map[string]string{order: "urn:a#Order", "<Plain><cut": "Plain", `<!DOCTYPE cXML SYSTEM "cXML.dtd"><cXML/>`: "cXML"} {
		if got, err := extract(t, with{"format": "xml"}, doc); err != nil || got["xml.message_type"] != want {
			t.Errorf("%.20q: got %v, %v; want %s", doc, got, err, want)
		}
	}
}

func TestXMLLimits(t *testing.T) {
	checkValues(t, with{"format": "xml"}, "<r><a>1</a>", map[string]string{"/r/a": "error: truncated"})
	large := "<r><h>1</h><t>" + strings.Repeat("x", 1<<20+200_000) + "</t><z>2</z></r>"
	checkValues(t, with{"format": "xml"}, large, map[string]string{"/r/z": "2", "/r/t": "error: 8 KiB"})
	checkValues(t, with{"format": "xml", "head_only": true}, large, map[string]string{
		"/r/h": "1", "/r/z": unset, "string-length(/r/t)": "error: extends past", "string-length(/r/t/text())": "error: extends past",
	})
}

func TestConcurrentMessagesKeepTheirOwnValues(t *testing.T) {
	s, err := steptest.Open(t, Step(), steptest.Config{With: with{"format": "xml", "properties": with{"a": "/r/a[last()]", "b": "concat(count(//a), '-', (//a)[2])"}}})
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	for worker := range 4 {
		wg.Go(func() {
			for i := range 10 {
				id := fmt.Sprint(worker, ".", i)
				out, err := s.Run(t.Context(), steptest.Input{Content: []byte("<r>" + strings.Repeat("<a>"+id+"</a>", i+2) + "</r>")})
				if err != nil || out[0].Context["custom.a"] != id || out[0].Context["custom.b"] != fmt.Sprint(i+2, "-", id) {
					t.Errorf("%s: got %v, %v", id, out, err)
				}
			}
		})
	}
	wg.Wait()
}

func TestJSONPaths(t *testing.T) {
	doc := "\uFEFF" + `{"x":{"id":0},"id":12345678901234567890.10,"o":{"a.b":"\u00e4","l":[{"s":"A"},{"s":"B"}],"n":null,"t":true},` +
		`"d":1,"d":2,"long":"` + strings.Repeat("é", 3000) + `","huge":"` + strings.Repeat("x", 200_000) + `"}`
	checkValues(t, with{"format": "json"}, doc, map[string]string{
		"id": "12345678901234567890.10", `o["a.b"]`: "ä", "$.o.l[1].s": "B", "o.l.0.s": "A", "/o/l/1/s": "B", "o.t": "true",
		"o.n": unset, "o.l[2].s": unset, "o.id": unset, "long": strings.Repeat("é", 3000),
		"huge": "error: 8 KiB", "o.l": "error: is an array", "d": "error: appears twice", "$..s": "error: without wildcards",
	})
}

func TestCSVColumns(t *testing.T) {
	checkValues(t, with{"format": "csv", "encoding": "windows-1252", "header": true, "head_only": true}, "id; W\xE4hrung;1;x;x\r\n007;\x80;c;d;e\r\n8;b;;;\r\n", map[string]string{
		"id": "007", "Währung": "€", "1": "c", "5": "e", "6": unset, "other": unset, "x": "error: columns 4 and 5",
	})
	checkValues(t, with{"format": "csv", "header": false}, "a,b\n", map[string]string{"2": "b", "id": "error: column number"})
	checkValues(t, with{"format": "csv"}, "id,b\n", map[string]string{"id": unset})
}

func TestEDI(t *testing.T) {
	const x12 = "ISA*00**00**ZZ*ACME *01*B*240101*1200*^*00501*7*0*P*:~GS*PO*A*B*1*1*5*X*1~ST*850*1~N1*ST*X:Y~N1*BT*Z~SE*4*1~"
	const edifact = "UNB+UNOC:3+A+B+1:1+R'UNH+1+ORDERS:D:96A:UN'BGM+220+PO?+1'DTM+137:20240101'UNT+4+1'"
	checkValues(t, with{"format": "x12"}, x12, map[string]string{"N101": "ST", "n102_2": "Y", "ISA09": "240101", "N103": unset, "N1": "error: such as BEG03"})
	checkValues(t, with{"format": "edifact"}, edifact, map[string]string{"BGM2": "PO+1", "DTM1_2": "20240101"})
	if got, err := extract(t, with{"format": "x12"}, x12); got["edi.isa06"] != "ACME" || got["edi.st01"] != "850" {
		t.Errorf("got %v, %v", got, err)
	}
	if got, err := extract(t, with{"format": "edifact"}, edifact); got["edi.unh2_1"] != "ORDERS" {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestRequiredValues(t *testing.T) {
	checkValues(t, with{"format": "xml", "required": []string{"v"}}, order, map[string]string{
		"/Order/@id": "7", "/Order/Missing": "error: custom.v is required", "/Order/Empty": "error: missing or empty",
	})
}

func TestInvalidSettings(t *testing.T) {
	for want, w := range map[string]with{
		"is reserved":                 {"format": "json", "properties": with{"name": "a"}},
		"adds the prefix":             {"format": "json", "properties": with{"custom.a": "a"}},
		"not listed under properties": {"format": "xml", "required": []string{"a"}},
		"required for format json":    {"format": "json"},
		"delimiter: does not apply":   {"format": "xml", "delimiter": ";"},
	} {
		if _, err := extract(t, w, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %q", w, err, want)
		}
	}
}

func TestConformance(t *testing.T) {
	steptest.Conformance(t, steptest.Case{
		Step: Step(), Config: steptest.Config{With: with{"format": "xml", "properties": with{"id": "//Id"}}},
		Samples: []steptest.Input{{Content: []byte(order)}, {Content: []byte("<Invoice/>")}},
		Invalid: []steptest.Input{{Content: []byte("<a>")}},
	})
}
