package flatfile_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk/flatschema"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/convert"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/split"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

const (
	crlf       = ` child_delimiter_type="hex" child_delimiter="0xD 0xA" `
	eachLine   = crlf + `child_order="postfix" `
	commas     = ` child_delimiter_type="char" child_delimiter="," `
	positional = ` structure="positional" `
)

func annotation(name, attributes string) string {
	return "<x:annotation><x:appinfo><b:" + name + " " + attributes + "/></x:appinfo></x:annotation>"
}

func xsd(attributes, info, body string) *flatschema.Schema {
	return &flatschema.Schema{Name: "S", Content: []byte(`<?xml version="1.0" encoding="utf-16"?><x:schema xmlns:x="http://www.w3.org/2001/XMLSchema" ` +
		`xmlns:b="http://schemas.microsoft.com/BizTalk/2003" ` + attributes + ">" + annotation("schemaInfo", `standard="Flat File" `+info) + body + "</x:schema>")}
}

// declare takes a name that further attributes may follow.
func declare(kind, name, body string) string {
	name, attributes, _ := strings.Cut(name, " ")
	return fmt.Sprintf("<x:%s name=%q %s>%s</x:%[1]s>", kind, name, attributes, body)
}

func xsdField(name, info string) string {
	return declare("element", name, annotation("fieldInfo", info))
}

func xsdRecord(name, info string, children ...string) string {
	return declare("element", name, annotation("recordInfo", info)+"<x:complexType><x:sequence>"+strings.Join(children, "")+"</x:sequence></x:complexType>")
}

func rootSchema(schemaInfo, recordInfo string, children ...string) flatschema.Source {
	return flatschema.Source{Document: *xsd("", schemaInfo, xsdRecord("R", recordInfo, children...))}
}

type component = func(flatschema.Source) (*flatschema.Conversion, error)

// runComponent runs the steps for a pipeline component. It removes XML declarations.
func runComponent(t *testing.T, generate component, source flatschema.Source, inputs ...string) (texts []string, _ error) {
	source.LayoutFile = "l.yaml"
	c, err := generate(source)
	if err != nil {
		return nil, err
	}
	var messages []steptest.Output
	for _, input := range inputs {
		messages = append(messages, steptest.Output{Content: []byte(input)})
	}
	for _, s := range c.Steps {
		step, err := steptest.Open(t, map[string]sdk.StepType{"split": split.Step(), "convert": convert.Step()}[s.Name], layout(c.Layout).config(s.With))
		if err != nil {
			return nil, fmt.Errorf("invalid layout: %w", err)
		}
		var next []steptest.Output
		for _, m := range messages {
			outputs, err := step.Run(t.Context(), steptest.Input{Content: m.Content, Format: m.Format})
			if err != nil {
				return nil, err
			}
			next = append(next, outputs...)
		}
		messages = next
	}
	for _, m := range messages {
		text := string(m.Content)
		if _, document, ok := strings.Cut(text, "?>"); ok {
			text = strings.TrimSpace(document)
		}
		texts = append(texts, text)
	}
	return texts, nil
}

var fieldA, fieldB = xsdField("a", ""), xsdField("b", "")

func withEnvelope() flatschema.Source {
	s := rootSchema("", eachLine, xsdRecord("l", commas, fieldA, fieldB))
	s.Header = xsd("", `codepage="1252"`, xsdRecord("R", eachLine+`tag_name="H"`, xsdField(`a default="ead"`, "")))
	s.Trailer = xsd("", "", xsdRecord("R", crlf, xsdField(`a fixed="end"`, "")))
	return s
}

func withImport() flatschema.Source {
	const imports = `<x:import schemaLocation=".\t.xsd"/>`
	types := xsd(`targetNamespace="urn:t" xmlns="urn:t" elementFormDefault="qualified"`, "", imports+fieldB+
		declare("complexType", "Base", "<x:sequence>"+xsdField("a", `sequence_number="2"`)+"</x:sequence>"+declare("attribute", "a", annotation("fieldInfo", `sequence_number="1"`)))+
		declare("complexType", "T", `<x:complexContent><x:extension base="Base"><x:sequence><x:element ref="b"/></x:sequence></x:extension></x:complexContent>`))
	types.Name = "types"
	return flatschema.Source{
		Document: *xsd(`targetNamespace="urn:r" xmlns:t="urn:t"`, `root_reference="R.1"`, imports+fieldA+xsdRecord("R.1", eachLine, declare("element", `l type="t:T"`, annotation("recordInfo", commas)))),
		Resolve:  func(_, location string) (flatschema.Schema, bool) { return *types, location == `.\t.xsd` },
	}
}

// bizTalkCases have one line of XML per message. A case without a file is only written.
var bizTalkCases = map[string]struct {
	source             flatschema.Source
	file, xml, written string
}{
	"one message per root": {rootSchema("", eachLine, xsdRecord("l", commas, fieldA, fieldB)),
		" 1 ,2\r\n3,\r\n", "<R><l><a> 1</a><b>2</b></l></R>\n<R><l><a>3</a><b></b></l></R>", " 1,2\r\n3,\r\n"},
	"one message per file": {rootSchema("", eachLine, xsdRecord(`l maxOccurs="unbounded"`, commas, fieldA)),
		"1\r\n2\r\n", "<R><l><a>1</a></l><l><a>2</a></l></R>", ""},
	"infix root": {rootSchema(`allow_message_breakup_of_infix_root="true"`, crlf, xsdRecord("l", commas, fieldA, fieldB)),
		"1,2\r\n3,4", "<R><l><a>1</a><b>2</b></l></R>\n<R><l><a>3</a><b>4</b></l></R>", "1,23,4"},
	"choice": {rootSchema("", eachLine, xsdRecord("h", `tag_name="H"`), `<x:choice maxOccurs="unbounded">`,
		xsdRecord("p", positional+`tag_name="P"`, xsdField("a", `pos_offset="1" pos_length="2"`)), xsdRecord("d", commas+`tag_name="D"`, fieldA), "</x:choice>"),
		"H\r\nD,1\r\nP2 \r\nH\r\nD,3\r\n", "<R><h></h><d><a>1</a></d><p><a>2</a></p></R>\n<R><h></h><d><a>3</a></d></R>", ""},
	"header, trailer and code page": {withEnvelope(),
		"Hx\r\n\xe4,2\r\n3,4\r\nbye", "<R><l><a>ä</a><b>2</b></l></R>\n<R><l><a>3</a><b>4</b></l></R>", "Head\r\n\xe4,2\r\nendHead\r\n3,4\r\nend"},
	"imports and attributes": {withImport(),
		"1,2,3\r\n", `<R.1 xmlns="urn:r"><l a="1" xmlns=""><a xmlns="urn:t">2</a><b xmlns="urn:t">3</b></l></R.1>`, ""},
	"zeros": {rootSchema(`default_pad_char="0" pad_char_type="char"`, positional, xsdField("a", `pos_length="4" justification="right"`), xsdField("b", `pos_length="2"`)),
		"0-7010000000", "<R><a>-70</a><b>1</b></R>\n<R><a></a><b></b></R>", ""},
	"early termination": {rootSchema(`allow_early_termination="true"`, eachLine, xsdRecord("l", positional, xsdField("a", `pos_length="3"`))),
		"1\r\n", "<R><l><a>1</a></l></R>", "1  \r\n"},
	"wrap and escape": {rootSchema(`default_wrap_char="#" wrap_char_type="char"`, commas+`escape_char_type="char" escape_char="?"`, fieldA, xsdField("b", `wrap_char_type="none" min_length_with_pad="4"`)),
		"#1,?##,2?,3 ", "<R><a>1,#</a><b>2,3</b></R>", ""},
	"repeating delimiter": {rootSchema("", commas+`repeating_delimiter_type="char" repeating_delimiter="~"`, xsdField(`a maxOccurs="9"`, ""), fieldB),
		"1~2,3", "<R><a>1</a><a>2</a><b>3</b></R>", ""},
	"dates": {rootSchema("", commas, xsdField(`a type="x:date"`, `datetime_format="ddMMyy"`), xsdField(`b type="x:string"`, `datetime_format="yyyy"`)),
		"030455,x", "<R><a>1955-04-03</a><b>x</b></R>", ""},
	"part of a time": {rootSchema("", commas, xsdField(`a type="x:dateTime"`, `datetime_format="yyyyMMdd"`)),
		"", "<R><a>2026-04-03T10:00:00</a></R>", "20260403"},
	"empty nodes": {rootSchema(`suppress_empty_nodes="true"`, eachLine, xsdRecord(`l maxOccurs="unbounded"`, commas+`suppress_trailing_delimiters="true"`, fieldA, fieldB)),
		"1,\r\n,\r\n,2\r\n", "<R><l><a>1</a></l><l><b>2</b></l></R>", "1\r\n,2\r\n"},
	"default": {rootSchema("", commas, xsdField(`a default="x"`, ""), fieldB), ",2", "<R><a>x</a><b>2</b></R>", "x,2"},
	"missing field before a record": {rootSchema("", commas, fieldA, xsdField(`b minOccurs="0"`, ""), xsdRecord("l", `tag_name="L"`, fieldA)),
		"1,L2", "<R><a>1</a><l><a>2</a></l></R>", ""},
}

func TestLongValuesAreCutOnlyOnRequest(t *testing.T) {
	const document = "<R><a>äöü</a><b>äöü</b></R>"
	source := rootSchema(`count_positions_by_byte="true"`, positional, xsdField("a", `pos_length="3" justification="right"`), xsdField("b", `pos_length="3"`))
	if got, err := runComponent(t, flatschema.Assembler, source, document); err == nil || !strings.Contains(err.Error(), "its width is 3") {
		t.Errorf("wrote %q, %v; want an error", got, err)
	}
	truncating := func(s flatschema.Source) (*flatschema.Conversion, error) {
		c, err := flatschema.Assembler(s)
		if err == nil {
			c.Layout = append(c.Layout, "truncate: true\n"...)
		}
		return c, err
	}
	if got, err := runComponent(t, truncating, source, document); strings.Join(got, "") != " üä " {
		t.Errorf("with truncate: wrote %q, %v", got, err)
	}
}

func TestBizTalkSchemas(t *testing.T) {
	for name, c := range bizTalkCases {
		t.Run(name, func(t *testing.T) {
			if c.file != "" {
				if got, err := runComponent(t, flatschema.Disassembler, c.source, c.file); strings.Join(got, "\n") != c.xml {
					t.Errorf("read %q, %v; want %q", got, err, c.xml)
				}
			}
			got, err := runComponent(t, flatschema.Assembler, c.source, strings.Split(c.xml, "\n")...)
			if want := cmp.Or(c.written, c.file); strings.Join(got, "") != want {
				t.Errorf("wrote %q, %v; want %q", got, err, want)
			}
		})
	}
}

func TestBizTalkSchemaFailsBadMessages(t *testing.T) {
	source := rootSchema("", eachLine, xsdRecord("title", "", fieldA), xsdRecord(`l maxOccurs="unbounded"`, commas, fieldA, fieldB))
	if got, err := runComponent(t, flatschema.Disassembler, source, "title\r\n1,2\r\n3\r\n5,6\r\n"); !strings.Contains(fmt.Sprint(err), "line 3") {
		t.Errorf("a short record: got %q, %v", got, err)
	}
	if got, err := runComponent(t, flatschema.Assembler, source, "<R><l/></R>"); !strings.Contains(fmt.Sprint(err), "title is missing") {
		t.Errorf("a missing record: got %q, %v", got, err)
	}
}

func TestBizTalkSchemaErrorsNameTheCause(t *testing.T) {
	noImport, infixHeader, promoting := withImport(), withEnvelope(), withEnvelope()
	noImport.Resolve, infixHeader.Header = nil, infixHeader.Trailer
	promoting.Header.Content = []byte(strings.Replace(string(promoting.Header.Content), "<b:recordInfo", `<b:properties><b:property name="p:Batch"/></b:properties><b:recordInfo`, 1))
	check := func(generate component, cases map[string]flatschema.Source) {
		for want, source := range cases {
			if _, err := generate(source); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	}
	check(flatschema.Disassembler, map[string]flatschema.Source{
		`S: R/a: novel="1"`:       rootSchema("", commas, xsdField("a", `novel="1"`)),
		`codepage="65000"`:        rootSchema(`codepage="65000"`, commas, fieldA),
		"generate_empty_nodes":    rootSchema(`generate_empty_nodes="false"`, commas, fieldA),
		"datetime_format":         rootSchema("", commas, xsdField(`a type="x:time"`, `datetime_format="hh tt"`)),
		"culture":                 rootSchema(`culture="de-DE"`, commas, xsdField(`a type="x:date"`, `datetime_format="MMM yyyy"`)),
		"sequence_number":         rootSchema("", commas, xsdField("a", `sequence_number="2"`), xsdField("b", `sequence_number="1"`)),
		"xs:any":                  rootSchema("", commas, "<x:any/>"),
		"recursive":               rootSchema("", commas, `<x:element ref="R"/><x:element ref="R"/>`),
		"200 levels":              rootSchema("", commas, strings.Repeat("<a>", 200)),
		"pos_length":              rootSchema("", positional, fieldA),
		"no child_delimiter":      rootSchema("", "", fieldA, fieldB),
		`imported schema .\t.xsd`: noImport,
		"must be postfix":         infixHeader,
	})
	check(flatschema.Assembler, map[string]flatschema.Source{
		`case="upper"`:       rootSchema(`case="upper"`, commas, fieldA),
		"preserve_delimiter": rootSchema("", commas+`preserve_delimiter_for_empty_data="false"`, fieldA),
		"p:Batch":            promoting,
	})
}

func TestBizTalkHeaderFieldsCanBePromoted(t *testing.T) {
	c, err := flatschema.Disassembler(withEnvelope())
	if err != nil {
		t.Fatal(err)
	}
	parts := layout(c.Layout).split(t, "R", with{"properties": with{"batch": flatschema.HeaderName("R") + ".a"}}).outputs("H17\r\n1,2\r\nend")
	if got := parts[0].Context["custom.batch"]; got != "17" {
		t.Errorf("custom.batch is %q, want 17", got)
	}
}

func FuzzBizTalkSchema(f *testing.F) {
	for _, c := range bizTalkCases {
		f.Add(c.source.Document.Content)
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		s := withImport()
		s.Document.Content = content
		for _, s.Header = range []*flatschema.Schema{nil, &s.Document} {
			for _, generate := range []component{flatschema.Disassembler, flatschema.Assembler} {
				if c, err := generate(s); err == nil && len(c.Layout) == 0 {
					t.Error("no layout and no error")
				}
			}
		}
	})
}

func TestSourceEncodingIsKeptUnlessTheFileHasABOM(t *testing.T) {
	c, err := flatschema.Disassembler(rootSchema("", eachLine, fieldA))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range []struct{ encoding, content, want string }{
		{"utf-16le", "a\x00\r\x00\n\x00", "utf-16le"},
		{"utf-16le", "\xff\xfea\x00\r\x00\n\x00", ""},
		{"windows-1252", "\xe9\r\n", "windows-1252"},
		{"windows-1252", "\ufeffé\r\n", ""},
	} {
		l, settings := layout(c.Layout), with{"encoding": file.encoding}
		toXML := l.convert(t, "flat", "xml", settings)
		part := l.split(t, "R", settings).outputs(file.content)[0]
		for i, out := range []steptest.Output{toXML.outputs(file.content)[0], toXML.after(part)[0]} {
			if got := out.Context["xml.source_encoding"]; !strings.EqualFold(got, file.want) {
				t.Errorf("%q after %d splits: got %q, want %q", file.content, i, got, file.want)
			}
		}
	}
}

func TestZeroPaddingIsReported(t *testing.T) {
	for pad, want := range map[string]bool{"0": true, "_": false} {
		c, err := flatschema.Disassembler(rootSchema("", commas, xsdField("a", `pad_char_type="char" pad_char="`+pad+`"`)))
		if err != nil || c.PadsWithZeros != want {
			t.Errorf("%s: got %+v, %v", pad, c, err)
		}
	}
}
