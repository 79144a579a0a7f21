package convert

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

const (
	xmlToJSON, jsonToXML = "from: xml, to: json, ", "from: json, to: xml, "
	xsi                  = `xmlns:xsi="` + schemaInstanceNamespace + `"`
)

// conversion has an output without its prolog and last line ending, or "error: " and a reason.
type conversion struct{ with, input, want string }

func (c conversion) check(t *testing.T) {
	t.Helper()
	out, err := run(t, c.with, steptest.Input{Content: []byte(c.input)})
	got := strings.TrimSuffix(strings.TrimPrefix(string(out.Content), prolog), "\n")
	if out.Dropped != "" {
		got = "dropped"
	}
	if reason, fails := strings.CutPrefix(c.want, "error: "); fails != (err != nil) || fails && !strings.Contains(err.Error(), reason) || !fails && got != c.want {
		t.Errorf("%s on %.100s:\n got %.300s, %v\nwant %s", c.with, c.input, got, err, c.want)
	}
}

var documents = []conversion{
	{xmlToJSON, "<o id='007'>\n <z>1</z><a c='EUR'>5</a><e/><s> </s><!--c--></o>", `{"o":{"@id":"007","z":"1","a":{"@c":"EUR","#text":"5"},"e":"","s":" "}}`},
	{xmlToJSON + "root: o, arrays: [a, l/b]", "<o><a>1</a><l> </l></o>", `{"a":["1"],"l":{"b":[]}}`},
	{xmlToJSON + "types: {n: number, o/@b: boolean, a: object}", "<o b='1'><n>019.90</n><a>x</a></o>", `{"o":{"@b":true,"n":19.90,"a":{"#text":"x"}}}`},
	{xmlToJSON + "types: {o: sequence}", "<o> <a/><b/><a/></o>", `{"o":{"#content":[{"a":""},{"b":""},{"a":""}]}}`},
	{xmlToJSON + "types: {o: object}, other_repeats: array", "<o><a>1</a><b/><a>2</a></o>", `{"o":{"a":["1","2"],"b":""}}`},
	{xmlToJSON + "namespace: u, namespaces: {c: v}", `<p:o xmlns:p="u" xmlns:q="v" ` + xsi + ` xsi:type="q:T"><a xmlns="v" xsi:nil="1"/></p:o>`, `{"o":{"@xsi:type":"c:T","c:a":null}}`},
	{xmlToJSON + "record: a", `<o xmlns:p="u"><a b="1"/><a/></o>`, "[\n" + `{"@xmlns:p":"u","@b":"1"},` + "\n" + `{"@xmlns:p":"u"}` + "\n]"},
	{xmlToJSON + "record: a, on_empty: drop", "<o/>", "dropped"},
	{xmlToJSON, `<!DOCTYPE o [<!ENTITY e "x"><!ATTLIST o a CDATA "1">]><o>&e;</o>`, `{"o":{"@a":"1","#text":"x"}}`},
	{xmlToJSON, "<o><a/><a/></o>", "error: add o/a to arrays"},
	{xmlToJSON + "arrays: [a]", "<o><a/><b/><a/></o>", "error: type sequence"},
	{xmlToJSON, "<o><a/>\u00a0</o>", "error: type mixed"},
	{xmlToJSON, "<o/><o/>", "error: more than one root"},
	{xmlToJSON + "root: p", "<o/>", "error: check root"},
	{xmlToJSON + "namespaces: {p: u}", "<o xmlns='v'/>", "error: add that to namespaces"},
	{xmlToJSON + "record: a, on_empty: drop", "<o><A/></o>", "error: no <a> element"},
	{xmlToJSON + "record: a", "<o><a/><b/><a/></o>", "error: would be lost"},
	{xmlToJSON + "types: {o: number}", "<o>1,5</o>", "error: not a number"},
	{xmlToJSON + "root: o, arrays: [o/a]", `<p:o xmlns:p="u"/>`, `error: set namespace: "u"`},
	{xmlToJSON + "arrays: [a]", `<p:o xmlns:p="u"><p:a/><p:a/></p:o>`, `error: set namespace: "u"`},
	{xmlToJSON + "arrays: [o/a], namespace: u", `<p:o xmlns:p="u"><p:a/></p:o>`, `{"o":{"a":[""]}}`},
	{xmlToJSON + "record: a, types: {'p:a': number}", `<o xmlns="u"><a>1</a></o>`, "error: URI of each prefix"},
	{xmlToJSON + "arrays: [a]", `<o xmlns:p="u"><p:b><p:a/></p:b></o>`, "error: p:b has a prefix"},
	{xmlToJSON + "arrays: [/o/a]", "", "error: Parent/Name"},

	{jsonToXML, `{"o":{"z":19.90,"a":[true,"<\r"],"@id":7,"unit price":{"#text":1,"@c":null},"n":null}}`, `<o id="7"><z>19.90</z><a>true</a><a>&lt;&#13;</a><unit_price>1</unit_price><n ` + xsi + ` xsi:nil="true"/></o>`},
	{jsonToXML + "root: o, nulls: omit, element_order: {o: [b, a]}", `{"x":1,"a":[[1,2],[3]],"n":null,"b":{}}`, "<o><b/><a><a>1</a><a>2</a></a><a><a>3</a></a><x>1</x></o>"},
	{jsonToXML + "namespace: u, namespaces: {p: v}, nulls: empty", `{"o":{"@xmlns":"u","p:a":null}}`, `<o xmlns="u" xmlns:p="v"><p:a/></o>`},
	{jsonToXML + "root: o, record: a, namespace: u, unqualified: true", `{"b":1}` + "\n2", "<ns0:o xmlns:ns0=\"u\">\n<a><b>1</b></a>\n<a>2</a>\n</ns0:o>"},
	{jsonToXML, "[]", "<records>\n</records>"},
	{jsonToXML + "record: a, on_empty: drop, bom: true", "", "dropped"},
	{jsonToXML, "", "error: empty"},
	{jsonToXML, "[1,", "error: truncated"},
	{jsonToXML, `{"a":1,"b":2}`, "error: set root"},
	{jsonToXML, `{"a":[1]}`, "error: set root"},
	{jsonToXML, `{"a":1}{"a":2}`, "error: set record"},
	{jsonToXML, `{"p:a":1}`, "error: prefix p"},
	{jsonToXML, `{"a":"\u0001"}`, "error: U+0001"},
	{jsonToXML, `{"o":{"a b":1,"a_b":2}}`, "error: both become"},
	{jsonToXML, `{"o":{"@xmlns:p":"u","@xmlns:q":"u","@p:a":1,"@q:a":2}}`, "error: two keys"},
	{jsonToXML, `{"o":{"@a":[1]}}`, "error: attribute"},
	{jsonToXML, `{"o":{"#content":[{"@a":1}]}}`, "error: invalid"},
	{jsonToXML + "namespace: u", `{"o":{"@xmlns":"v"}}`, "error: two different URIs"},
	{jsonToXML + "fields: [{name: a}]", "", "error: transform"},
}

func TestDocuments(t *testing.T) {
	for _, c := range documents {
		c.check(t)
	}
}

func TestSourcePaths(t *testing.T) {
	inputs := map[string]string{
		"json": `{"id":1,"to":{"0":"x"},"lines":[{"sku":"a"},{"sku":"b"}]}`,
		"xml":  `<o><id>1</id><to><a/></to><lines sku="a"/><lines><sku>b</sku></lines></o>`,
	}
	for _, c := range [][3]string{
		{"json", "lines[0].sku", "1,a"}, {"json", "$.lines[1].sku", "1,b"}, {"json", "/lines/1/sku", "1,b"}, {"json", "lines.1.sku", "1,b"},
		{"json", "lines[2].sku", "1,"}, {"json", "to.0", "1,x"}, {"json", "to[1]", "error: is an object"}, {"json", "to", "error: nested fields"},
		{"json", "lines[*].sku", "error: several values"}, {"json", "lines[-1].sku", "error: several values"}, {"json", "$.lines.sku", "error: several values"},
		{"xml", "lines[0].sku", "1,a"}, {"xml", "lines[1].sku", "1,b"}, {"xml", "to", "error: nested fields"}, {"xml", "lines[1]/@sku", "error: joined by dots"},
	} {
		with := fmt.Sprintf("from: %s, to: csv, header: false, other_fields: drop, fields: [{name: id}, {name: v, source: %q, optional: true}]", c[0], c[1])
		input, want := strings.Repeat(inputs[c[0]], 2), c[2]
		if c[0] == "xml" {
			input = "<r>" + input + "</r>"
		}
		if !strings.HasPrefix(want, "error") {
			want += "\n" + want
		}
		conversion{with, input, want}.check(t)
	}
}

func convertText(s settings, input string) (string, error) {
	var out bytes.Buffer
	_, err := s.convertDocument(&out, strings.NewReader(input), text.UTF8)
	return out.String(), err
}

func TestOnlyOneRecordIsHeldInMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("converts 130 MiB")
	}
	large := strings.Repeat("x", 1<<20)
	items := "[" + strings.Repeat(`"`+large+`",`, 33) + "1]"
	elements := "<o>" + strings.Repeat("<a>"+large+"</a>", 33) + "</o>"
	for i, c := range []struct {
		settings
		input string
		want  error
	}{
		{settings{From: "json", To: "xml"}, items, nil},
		{settings{From: "json", To: "xml", Root: "o"}, `{"a":` + items + "}", errDocumentTooLarge},
		{settings{From: "xml", To: "json", Record: "a"}, elements, nil},
		{settings{From: "xml", To: "json"}, elements, errDocumentTooLarge},
	} {
		if _, err := c.convertDocument(io.Discard, strings.NewReader(c.input), text.UTF8); !errors.Is(err, c.want) {
			t.Errorf("case %d: got %v, want %v", i, err, c.want)
		}
	}
}

func chainConversions(t *testing.T, content string, steps ...string) []byte {
	t.Helper()
	for _, with := range steps {
		out, err := run(t, with, steptest.Input{Content: []byte(content)})
		if err != nil {
			t.Fatal(err)
		}
		content = string(out.Content)
	}
	return []byte(content)
}

func generateXML(g tooltest.Generator, name string, depth int, mixed bool) string {
	value := func() string {
		return g.Pick("", " ", "007", "a\r\n\tb", "&#13;&#10;&lt;&amp;\"\\", "Łódź 😀", "]]&gt;")
	}
	content := ""
	for _, i := range g.Perm(4)[:min(depth, 1)*g.IntN(4)] {
		for range 1 + g.IntN(2) {
			if mixed {
				i, content = g.IntN(4), content+value()
			}
			content += generateXML(g, []string{"z", "a", "p:a", "größe"}[i], depth-1, mixed)
		}
	}
	if content == "" {
		content = value() + g.Pick("", "<![CDATA[<&>]]>")
	}
	return fmt.Sprintf("<%s%s%s>%s</%[1]s>", name, g.Pick("", "", ` xmlns="urn:d"`, ` xmlns=""`, ` xmlns:q="urn:other"`),
		g.Pick("", " a='"+value()+"' p:a='1'", ` xml:lang="de"`), content)
}

func TestXMLSurvivesARoundTripThroughJq(t *testing.T) {
	tooltest.Require(t, "xmllint", "jq")
	g := tooltest.NewGenerator(t)
	for _, with := range []string{"other_repeats: array", `arrays: ["*"]`, `types: {"*": mixed}`} {
		doc := `<o xmlns:p="urn:p">`
		for range 100 {
			doc += generateXML(g, "a", 3, strings.Contains(with, "mixed"))
		}
		// A prefix needs the setting namespaces, with which the document's own declarations are not kept.
		doc = strings.ReplaceAll(doc, "p:a", "pa") + "</o>"
		asJSON := tooltest.Run(t, "", chainConversions(t, doc, xmlToJSON+with), "jq", "-a", ".")
		got := tooltest.Run(t, "", chainConversions(t, string(asJSON), jsonToXML), "xmllint", "--c14n", "-")
		if want := tooltest.Run(t, "", []byte(doc), "xmllint", "--c14n", "-"); !bytes.Equal(got, want) {
			t.Errorf("%s:\n got %.500s\nwant %.500s", with, got, want)
		}
	}
}

func generateJSON(g tooltest.Generator, depth int) string {
	value := g.Pick(`""`, `" a "`, `"007"`, `"<&>\"\\\r\n\t]]>"`, `"Łódź 😀"`)
	members := []string{`"p:s":` + g.Pick(value, "null"), `"n":` + g.Pick("19.90", "-9007199254740993", "null"), `"b":` + g.Pick("true", "false")}
	if depth > 0 {
		members = append(members, `"list":[`+generateJSON(g, depth-1)+g.Pick("", ",null", ","+generateJSON(g, depth-1))+"]")
	}
	g.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return "{" + g.Pick("", `"@a":`+value+",") + strings.Join(members[g.IntN(3):], ",") + "}"
}

func TestJSONSurvivesARoundTripThroughXmllint(t *testing.T) {
	tooltest.Require(t, "xmllint")
	g, want := tooltest.NewGenerator(t), ""
	for range 300 {
		want += generateJSON(g, 3) + "\n"
	}
	const both = `record: r, namespace: "urn:d", namespaces: {p: "urn:p"}`
	asXML := tooltest.Run(t, "", chainConversions(t, want, jsonToXML+both), "xmllint", "--format", "--encode", "UTF-16", "-")
	if got := chainConversions(t, string(asXML), xmlToJSON+both+", json_style: lines, arrays: [list], types: {n: number, b: boolean}"); string(got) != want {
		t.Errorf("got %.500s\nwant %.500s", got, want)
	}
}

// FuzzDocument checks that each direction writes only what the other can read.
func FuzzDocument(f *testing.F) {
	for _, c := range documents {
		f.Add(c.input)
	}
	toJSON := settings{From: "xml", To: "json", DocumentSettings: DocumentSettings{Types: map[string]string{"*": "mixed"}}}
	f.Fuzz(func(t *testing.T, input string) {
		asXML, notJSON := convertText(settings{From: "json", To: "xml"}, input)
		if notJSON != nil {
			asXML = input
		}
		asJSON, err := convertText(toJSON, asXML)
		if err == nil && !json.Valid([]byte(asJSON)) || err != nil && notJSON == nil && !strings.Contains(err.Error(), "limit") {
			t.Errorf("%s became %s, %v", asXML, asJSON, err)
		}
	})
}
