package convert

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func schemaOf(attributes, definitions string) []byte {
	return []byte(`<x:schema xmlns:x="http://www.w3.org/2001/XMLSchema" ` + attributes + ">" + definitions + "</x:schema>")
}

var orderSchemas = map[string][]byte{
	"order.xsd": schemaOf(`xmlns:c="c"`, `
		<x:import namespace="c" schemaLocation="common/c.xsd"/>
		<x:element name="order"><x:complexType><x:sequence>
			<x:annotation><x:documentation><x:element name="no" maxOccurs="2"/></x:documentation></x:annotation>
			<x:element name="id" type="x:token" minOccurs="0"/>
			<x:element name="line" type="Line" minOccurs="0" maxOccurs="unbounded"/>
		</x:sequence></x:complexType></x:element>
		<x:complexType name="Line">
			<x:sequence><x:element name="id" type="x:int" minOccurs="0" nillable="true"/><x:element ref="c:net" minOccurs="0"/></x:sequence>
			<x:attributeGroup ref="flags"/>
		</x:complexType>
		<x:attributeGroup name="flags"><x:attribute name="rush" type="x:boolean"/></x:attributeGroup>
		<x:complexType name="Kit"><x:complexContent><x:extension base="Line">
			<x:sequence><x:element name="line" type="Line" maxOccurs="2"/></x:sequence>
		</x:extension></x:complexContent></x:complexType>
		<x:group name="ab"><x:choice><x:element name="a" type="x:int"/><x:element name="b" type="x:int"/></x:choice></x:group>
		<x:element name="one"><x:complexType><x:choice>
			<x:group ref="ab"/><x:sequence><x:element name="z" type="x:int"/><x:group ref="ab"/></x:sequence>
		</x:choice></x:complexType></x:element>
		<x:element name="many"><x:complexType><x:group ref="ab" maxOccurs="9"/></x:complexType></x:element>
		<x:element name="text"><x:complexType mixed="true"><x:group ref="ab" minOccurs="0"/></x:complexType></x:element>
		<x:element name="spaces"><x:complexType><x:sequence>
			<x:element name="d" type="x:date"/><x:element name="s" type="x:string"/><x:element name="n" type="x:normalizedString"/>
			<x:element name="f"><x:simpleType><x:restriction base="x:string"><x:whiteSpace value="collapse"/></x:restriction></x:simpleType></x:element>
		</x:sequence><x:attribute name="t" type="x:token"/></x:complexType></x:element>
		<x:element name="list"><x:simpleType><x:list itemType="x:int"/></x:simpleType></x:element>
		<x:element name="open"><x:complexType><x:sequence><x:any processContents="lax" maxOccurs="9"/></x:sequence></x:complexType></x:element>
		<x:element name="head" type="x:double" abstract="true"/><x:element name="member" substitutionGroup="head"/>
		<x:element name="group"><x:complexType><x:sequence><x:element ref="head" maxOccurs="9"/></x:sequence></x:complexType></x:element>
		<x:element name="both"><x:complexType><x:choice><x:element name="net" type="x:int"/><x:element ref="c:net"/></x:choice></x:complexType></x:element>
		<x:element name="bare"><x:complexType><x:simpleContent><x:restriction base="c:Amount">
			<x:attribute name="currency" use="prohibited"/>
		</x:restriction></x:simpleContent></x:complexType></x:element>`),
	"common/c.xsd": schemaOf(`targetNamespace="c"`, `<x:include schemaLocation="amount.xsd"/>`),
	"common/amount.xsd": schemaOf("", `
		<x:element name="net" type="Amount"/>
		<x:simpleType name="Money"><x:restriction base="x:decimal"><x:fractionDigits value="2"/></x:restriction></x:simpleType>
		<x:complexType name="Amount"><x:simpleContent><x:extension base="Money"><x:attribute name="currency"/></x:extension></x:simpleContent></x:complexType>`),
}

var validOrders = []conversion{
	{"", `<order> </order>`, `{"order":{"line":[]}}`},
	{"", `<order><id>007</id><line rush="1"><id>+007</id></line></order>`, `{"order":{"id":"007","line":[{"@rush":true,"id":7}]}}`},
	{"root: order", `<order><line> </line><line><id ` + xsi + ` xsi:nil="true"/></line></order>`, `{"line":[{},{"id":null}]}`},
	{"", `<p:net xmlns:p="c"> .50 </p:net>`, `{"net":{"#text":0.50}}`},
	{"", `<net xmlns="c" currency="EUR">5.</net>`, `{"net":{"@currency":"EUR","#text":5}}`},
	{"types: {net: string}", `<net xmlns="c">05</net>`, `{"net":{"#text":"05"}}`},
	{"root: order", `<order><line ` + xsi + ` xsi:type="Kit"><id>1</id><line/></line></order>`, `{"line":[{"@xsi:type":"Kit","id":1,"line":[{}]}]}`},
	{"record: line, json_style: lines", `<order><id>1</id><line><id>2</id></line></order>`, `{"id":2}`},
	{"", `<one><a>1</a></one>`, `{"one":{"a":1}}`},
	{"", `<many><a>1</a></many>`, `{"many":{"#content":[{"a":1}]}}`},
	{"types: {many: object}", `<many><a>1</a></many>`, `{"many":{"a":[1],"b":[]}}`},
	{"", `<text>hi</text>`, `{"text":{"#content":["hi"]}}`},
	{"root: spaces", "<spaces t=' a  b '><d>\n 2027-01-04\n</d><s> a </s><n> a\tb</n><f> a \n b\u00a0</f></spaces>", `{"@t":"a b","d":"2027-01-04","s":" a ","n":" a b","f":"a b` + "\u00a0" + `"}`},
	{"", `<list>1</list>`, `{"list":"1"}`},
	{"", `<bare>1</bare>`, `{"bare":1}`},
	{"", `<group><member>1E3</member></group>`, `{"group":{"member":[1E3]}}`},
	{"", `<group><member>INF</member></group>`, `error: member is not a number`},
	{"", `<open><bare>1</bare><u><v>1</v></u></open>`, `{"open":{"bare":[1],"u":[{"v":"1"}]}}`},
	{"", `<open><u><v/><v/></u></open>`, `error: add u/v to arrays`},
	{"", `<open><u/><v/><u/></open>`, `error: type sequence`},
	{"", `<open><u/><u xmlns="d"/></open>`, `error: a prefix in namespaces`},
	{"", `<both><net>1</net></both>`, `error: a prefix in namespaces`},
	{"namespaces: {c: c}", `<both><net xmlns="c">1</net></both>`, `{"both":{"c:net":{"#text":1}}}`},
}

func TestShapesComeFromTheSchema(t *testing.T) {
	invalid := []conversion{
		{"", `<line><id>1</id></line>`, `{"line":{"id":1}}`}, // a part of a split
		{"", `<id>1</id>`, "error: does not declare <id>"},
		{"", `<order><no/></order>`, "error: does not declare <no>"},
		{"", `<order xmlns="v2"/>`, `error: with the namespace "v2"`},
		{"", `<order><id a="1"/></order>`, "error: has the attribute @a"},
		{"", `<order ` + xsi + ` xsi:type="T"/>`, `error: xsi:type "T"`},
		{"other_repeats: array", `<order><id/><id/></order>`, "error: the schema allows one"},
	}
	for _, c := range append(invalid, validOrders...) {
		with := parseWith(t, xmlToJSON+"schemas: [common/c.xsd, order.xsd], "+c.with)
		step, err := steptest.Open(t, Step(), steptest.Config{With: with, Files: orderSchemas})
		if err != nil {
			t.Fatal(err)
		}
		out, err := step.Run(t.Context(), steptest.Input{Content: []byte(c.input)})
		if reason, fails := strings.CutPrefix(c.want, "error: "); fails {
			tooltest.WantFailure(t, err, reason)
		} else if err != nil {
			t.Errorf("%s: %v", c.input, err)
		} else if got := string(out[0].Content); got != c.want+"\n" {
			t.Errorf("%s: got %s, want %s", c.input, got, c.want)
		}
	}
}

func TestXmllintAcceptsTheValidOrders(t *testing.T) {
	tooltest.Require(t, "xmllint")
	dir := t.TempDir()
	for name, content := range orderSchemas {
		tooltest.WriteFile(t, dir, name, content)
	}
	for _, c := range validOrders {
		input := strings.ReplaceAll(c.input, "\n 2027-01-04\n", "2027-01-04") // libxml2 refuses the padding that the specification allows
		tooltest.Run(t, dir, []byte(input), "xmllint", "--noout", "--schema", "order.xsd", "-")
	}
}

func TestValidationNamesTheElementsWithAnyContent(t *testing.T) {
	t.Setenv(checkwarning.Env, "1")
	var s settings
	s.Schemas = []string{"order.xsd"}
	if got := fmt.Sprint(s.ValidateFiles(orderSchemas)); !strings.Contains(got, checkwarning.Prefix) || !strings.Contains(got, "(open)") {
		t.Errorf("got %s, want a warning about <open>", got)
	}
	s.OtherRepeats = "fail"
	if err := s.ValidateFiles(orderSchemas); err != nil {
		t.Errorf("with other_repeats: %v", err)
	}
}
