package split

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

func run(t testing.TB, w with, in steptest.Input) ([]steptest.Output, error) {
	t.Helper()
	s, err := steptest.Open(t, Step(), steptest.Config{With: w})
	if err != nil {
		return nil, err
	}
	return s.Run(t.Context(), in)
}

// example is an input with its parts, or with the error that it causes.
type example struct {
	with  with
	input string
	parts []string // a bad part starts with "BAD "
	err   string
}

func check(t *testing.T, format string, examples map[string]example) {
	t.Helper()
	for name, e := range examples {
		t.Run(name, func(t *testing.T) {
			if e.with == nil {
				e.with = with{}
			}
			e.with["format"] = format
			outputs, err := run(t, e.with, steptest.Input{Content: []byte(e.input)})
			if (err != nil) != (e.err != "") || err != nil && !strings.Contains(err.Error(), e.err) {
				t.Fatalf("got error %v, want %q", err, e.err)
			}
			var got []string
			for _, o := range outputs {
				switch part := strings.TrimPrefix(string(o.Content), xmlDeclaration); {
				case o.Dropped != "":
					got = append(got, "DROPPED "+strings.TrimPrefix(o.Dropped, "step 1 (split): "))
				case o.Failure != nil:
					got = append(got, "BAD "+part)
				default:
					got = append(got, part)
				}
			}
			if !slices.Equal(got, e.parts) {
				t.Errorf("got parts\n%.300q\nwant\n%.300q", got, e.parts)
			}
		})
	}
}

func utf16LE(s string) string {
	var b []byte
	for _, u := range utf16.Encode([]rune("\uFEFF" + s)) {
		b = append(b, byte(u), byte(u>>8))
	}
	return string(b)
}

func TestXML(t *testing.T) {
	const mixed = `<e:All xmlns:e="urn:e"><Head/><List><O>1</O><X><O>no</O></X><e:O>2</e:O></List><Other><O>no</O></Other><List><O>3</O></List></e:All>`
	const e = ` xmlns:e="urn:e"`
	check(t, "xml", map[string]example{
		"text stays as written": {input: "<r>\n<a  b='1'>&#228;\r\n<![CDATA[</a>]]><!--c--><a/></a > <!--x--><b/></r>",
			parts: []string{"<a  b='1'>&#228;\r\n<![CDATA[</a>]]><!--c--><a/></a >", "<b/>"}},
		"inherited namespaces": {with: with{"path": "/r/l/*"},
			input: `<r xmlns="d" xmlns:p="old" xmlns:q='a&amp;"'><l xmlns:p="new"><p:a/><b xmlns="" xmlns:q="own"/></l><l xmlns=""><c/></l></r>`,
			parts: []string{`<p:a xmlns="d" xmlns:q="a&amp;&quot;" xmlns:p="new"/>`, `<b xmlns:p="new" xmlns="" xmlns:q="own"/>`, `<c xmlns:p="old" xmlns:q="a&amp;&quot;"/>`}},
		"any namespace": {with: with{"path": "/All/List/O", "ignore_elements": []string{"Head", "X", "Other"}}, input: mixed, parts: []string{"<O" + e + ">1</O>", "<e:O" + e + ">2</e:O>", "<O" + e + ">3</O>"}},
		"prefix":        {with: with{"path": "/x:All/*/x:*", "namespaces": with{"x": "urn:e"}, "ignore_elements": []string{"Head", "O", "X"}}, input: mixed, parts: []string{"<e:O" + e + ">2</e:O>"}},
		"BizTalk": {with: with{"path": `/*[local-name()='All' and namespace-uri()='urn:e']/*[local-name() = "List"]/*[local-name()='O'][namespace-uri()='']`, "ignore_elements": []string{"Head", "O", "X", "Other"}},
			input: mixed, parts: []string{"<O" + e + ">1</O>", "<O" + e + ">3</O>"}},
		"UTF-16":          {input: utf16LE(`<?xml version="1.0" encoding="UTF-16"?><r><a>€</a></r>`), parts: []string{"<a>€</a>"}},
		"windows-1252":    {input: "<?xml version='1.0' encoding='windows-1252'?><r><a>\x80</a></r>", parts: []string{"<a>€</a>"}},
		"encoding":        {with: with{"encoding": "windows-1252"}, input: "<r><a>\x80</a></r>", parts: []string{"<a>€</a>"}},
		"truncated":       {input: "<r><a/><a/>", err: "truncated"},
		"wrong root":      {with: with{"path": "/Orders/*", "on_empty": "drop"}, input: mixed, err: "root element is urn:e#All, but path expects Orders"},
		"wrong parent":    {with: with{"path": "/All/Lst/O", "on_empty": "drop"}, input: mixed, err: "no Lst element at level 2, but has Head"},
		"empty":           {input: "<r/>", err: "on_empty: drop"},
		"empty dropped":   {with: with{"path": "/r/a", "on_empty": "drop", "ignore_elements": []string{"h"}}, input: "<r><h/></r>", parts: []string{"DROPPED the document has no a element at level 2, but has h there"}},
		"descendant path": {with: with{"path": "//a"}, err: "absolute path"},
		"other predicate": {with: with{"path": "/r/a[@x='1']"}, err: "only supported conditions"},
		"unknown prefix":  {with: with{"path": "/p:r/a"}, err: "not listed under namespaces"},
		"size":            {with: with{"size": 2}, err: "does not apply to format xml"},
	})
}

func TestXMLPartsDescribeThemselves(t *testing.T) {
	in := steptest.Input{Context: map[string]string{"xml.message_type": "u#r"}, Content: []byte(utf16LE("<r xmlns='u'>\n <a/></r>"))}
	parts, err := run(t, with{"format": "xml"}, in)
	if err != nil {
		t.Fatal(err)
	}
	p := parts[0]
	if p.Context["xml.message_type"] != "u#a" || p.Context["fairlead.position"] != "line 2, column 2" ||
		string(p.Content) != "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<a xmlns=\"u\"/>" {
		t.Errorf("got %v, %q", p.Context, p.Content)
	}
}

func TestJSON(t *testing.T) {
	long := `"` + strings.Repeat(`é\"`, 2000) + `"`
	check(t, "json", map[string]example{
		"bytes stay as written": {input: "\uFEFF[ {\"a\" : 1.10,\n\"b\":[ ]} ,12345678901234567890123,\"\\u00e4]\",null,[[]]," + long + "\n]",
			parts: []string{"{\"a\" : 1.10,\n\"b\":[ ]}", "12345678901234567890123", `"\u00e4]"`, "null", "[[]]", long}},
		"nested":        {with: with{"path": "$.d[1].o", "ignore_elements": []string{"*"}}, input: `{"o":[0],"d":[{"o":[1]},{"x":{"o":[2]},"\u006f":[3,4]},{"o":[5]}]}`, parts: []string{"3", "4"}},
		"UTF-16":        {input: utf16LE(`["€"]`), parts: []string{`"€"`}},
		"truncated":     {with: with{"path": "o"}, input: `{"o":[1,2]`, err: "truncated"},
		"duplicate key": {with: with{"path": "o"}, input: `{"o":[1],"o":[2]}`, err: "appears twice"},
		"not an array":  {with: with{"on_empty": "drop"}, input: `{"o":[1]}`, err: "the document is an object"},
		"wrong path":    {with: with{"path": "p", "on_empty": "drop"}, input: `{"o":[1]}`, err: "no value at p"},
		"empty":         {with: with{"on_empty": "drop"}, input: `[ ]`, parts: []string{"DROPPED the array is empty"}},
		"wildcard":      {with: with{"path": "o[*]"}, err: "without wildcards"},
	})
}

func TestCSV(t *testing.T) {
	check(t, "csv", map[string]example{
		"quoted line break": {input: "a,b\r\n1,\"x\r\ny\"\r\n\r\n2,z", parts: []string{"a,b\r\n1,\"x\r\ny\"\r\n", "a,b\r\n2,z"}},
		"batches": {with: with{"size": 2}, input: "a,b\n1,1\n2,2\n3,3\n4\n5,5\n6,6\n7,7\n",
			parts: []string{"a,b\n1,1\n2,2\n", "a,b\n3,3\n", "BAD a,b\n4\n", "a,b\n5,5\n6,6\n", "a,b\n7,7\n"}},
		"header not repeated": {with: with{"repeat_header": false}, input: "a,b\n1,2\n", parts: []string{"1,2\n"}},
		"no header":           {with: with{"header": false}, input: "1,2\n3,4\n", parts: []string{"1,2\n", "3,4\n"}},
		"spreadsheet":         {with: with{"skip_lines": 1}, input: utf16LE("Report\na;b\n€;1,5\n"), parts: []string{"a;b\n€;1,5\n"}},
		"title":               {input: "Report\na;b\n1;2\n3;4\n", err: "skip_lines: 1"},
		"cut in a record":     {input: "a,b,c\n1,2,3\n4,5", err: "line 3: the last record has 2 of 3 fields"},
		"cut in quotes":       {input: "a,b\n1,2\n3,\"4", err: "not closed"},
		"header only":         {input: "a,b\n", err: "no records"},
	})
}

func TestLines(t *testing.T) {
	long := strings.Repeat("x", 2*lineBufferBytes+5) + "\n"
	check(t, "lines", map[string]example{
		"blank and long": {input: "\uFEFFa\r\n\r\n \n" + long + "c", parts: []string{"a\r\n", long, "c"}},
		"batches":        {with: with{"size": 2, "skip_lines": 1}, input: "t\n1\n\n2\n3\n\x1a", parts: []string{"1\n2\n", "3\n"}},
		"windows-1252":   {input: "a\n\x80\n", err: "set encoding"},
		"CR only":        {input: "a\rb\r", parts: []string{"a\n", "b\n"}},
		"empty":          {with: with{"on_empty": "drop"}, parts: []string{"DROPPED the message is empty"}},
	})
}

func TestArchives(t *testing.T) {
	var zipped, tarred, empty bytes.Buffer
	z, tw := zip.NewWriter(&zipped), tar.NewWriter(&tarred)
	for _, name := range []string{"a.csv", "d/b.txt"} {
		w, _ := z.Create(name)
		w.Write([]byte(name))
		tw.WriteHeader(&tar.Header{Name: name, Size: int64(len(name))})
		tw.Write([]byte(name))
	}
	z.Close()
	tw.Close()
	zip.NewWriter(&empty).Close()
	check(t, "zip", map[string]example{
		"zip":       {input: zipped.String(), parts: []string{"a.csv", "d/b.txt"}},
		"limit":     {with: with{"max_entries": 1}, input: zipped.String(), err: "max_entries"},
		"empty zip": {input: empty.String(), err: "on_empty"},
	})
	check(t, "tar", map[string]example{"tar": {with: with{"pattern": "*.txt"}, input: tarred.String(), parts: []string{"d/b.txt"}}})
}

func TestConformance(t *testing.T) {
	for format, samples := range map[string][2]string{
		"xml": {`<r xmlns:a="u" xmlns:b="v"><a:x/><b:y/></r>`, "<r><z>1</z></r>"},
		"x12": {x12Batch, wrapX12(order2)},
	} {
		t.Run(format, func(t *testing.T) {
			steptest.Conformance(t, steptest.Case{
				Step: Step(), Config: steptest.Config{With: with{"format": format}},
				Samples: []steptest.Input{{Content: []byte(samples[0])}, {Content: []byte(samples[1])}},
				Invalid: []steptest.Input{{Content: []byte(samples[0][:30])}},
			})
		})
	}
}
