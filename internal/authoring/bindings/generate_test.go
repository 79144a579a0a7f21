package bindings

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/runtime/config"
)

const xmlTransmit = `<TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.XMLTransmit"/>`

// artifacts is an application with an order that promotes its total, and a map to an invoice.
type artifacts struct {
	biztalk.Application
	order, invoice *biztalk.Root
}

func newArtifacts(totalType string) *artifacts {
	a := &artifacts{}
	total := biztalk.Property{Name: "Total", TypeName: "Acme.Total", Type: totalType}
	a.Schemas = []*biztalk.Schema{{Properties: []biztalk.Property{total}}}
	a.order, a.invoice = a.addSchema("Order"), a.addSchema("Invoice")
	a.order.Promotions = []biztalk.Promotion{{Property: total, XPath: "/Order/Total"}}
	a.Maps = []*biztalk.Map{{Artifact: biztalk.Artifact{TypeName: "Acme.Bill"}, XSLT: mapFrom("urn:a", "Order").Data,
		Sources: []biztalk.SchemaRef{{Root: a.order}}, Targets: []biztalk.SchemaRef{{Root: a.invoice}}}}
	return a
}

func (a *artifacts) addSchema(name string) *biztalk.Root {
	s := &biztalk.Schema{Artifact: biztalk.Artifact{TypeName: "Acme." + name}, TargetNamespace: "urn:a"}
	s.Roots, a.Schemas = []*biztalk.Root{{Schema: s, Name: name, TypeName: s.TypeName}}, append(a.Schemas, s)
	declare(s, `<element name="`+name+`"/>`)
	return s.Roots[0]
}

func declare(s *biztalk.Schema, content string) {
	s.Content = []byte(`<schema xmlns="http://www.w3.org/2001/XMLSchema" xmlns:a="urn:a" targetNamespace="urn:a">` + content + `</schema>`)
}

// design adds the pipeline Acme.P.
func (a *artifacts) design(stage string, components ...biztalk.Component) {
	a.Pipelines = []*biztalk.Pipeline{{Artifact: biztalk.Artifact{TypeName: "Acme.P"}, Stages: []biztalk.Stage{{Name: stage, Components: components}}}}
}

func (a *artifacts) convert(t *testing.T, parts ...string) flow {
	t.Helper()
	export, err := Read([]File{exportOf(parts...)})
	if err != nil {
		t.Fatal(err)
	}
	r, err := export.Deployment(Options{Application: &a.Application, Culture: "en-GB"})
	if err != nil {
		t.Fatal(err)
	}
	d, err := config.ParseDeployment("app.yaml", []byte(r.Deployment), config.Facts{Files: func(_, path string) ([]byte, error) { return r.Files[path], nil }})
	if err != nil {
		t.Fatalf("%v\n%s", err, r.Deployment)
	}
	return flow{t, r, d}
}

func TestXMLEndpointsWithoutSchemasAreHeld(t *testing.T) {
	parts := []string{receivePort("in", xmlReceive, ""), sendPort("out", fromIn, xmlTransmit)}
	f := new(artifacts).convert(t, parts...)
	f.lacks("in", "--plain-xml")
	f.lacks("out", "--plain-xml")
	importFlow(t, nil, parts...).lacks("in", "")

	// The confirmation does not lift a restriction that the bindings state.
	parts[0] = receivePort("in", xmlReceive+pipelineData("ReceivePipelineData", "XmlDasmComp DocumentSpecNames=Acme.Order"), "")
	importFlow(t, nil, parts...).lacks("in", "document schema Acme.Order")
}

func TestFiltersCompareByThePropertysType(t *testing.T) {
	for _, c := range []struct{ kind, test, matches, differs string }{
		{"long", "== 9007199254740993", " +09007199254740993 ", "9007199254740992"},
		{"decimal", "== 1.5", "1.50", "15"},
		{"boolean", "== True", "1", "false"},
		{"string", "> 10", "9", "1"},
	} {
		f := newArtifacts(c.kind).convert(t, receivePort("in", xmlReceive, ""), sendPort("out", "Acme.Total "+c.test, ""))
		f.lacks("in", "")
		f.routes("in", "out", "custom.total="+c.matches)
		f.routes("in", "", "custom.total="+c.differs)
		f.routes("in", "")
	}
	newArtifacts("date").convert(t, receivePort("in", xmlReceive, ""), sendPort("out", "Acme.Total > 3/4/2026", "")).lacks("out", "not supported")
}

func TestIrreproducibleArtifactsBlockTheLocation(t *testing.T) {
	xml := biztalk.Component{Name: "XmlDasmComp"}
	for want, change := range map[string]func(*artifacts){
		"":                          func(*artifacts) {},
		"XPath that is not a plain": func(a *artifacts) { a.order.Promotions[0].XPath = "//Total" },
		"belongs to BizTalk": func(a *artifacts) {
			a.order.Promotions[0].Namespace = "http://schemas.microsoft.com/BizTalk/2003/file-properties"
		},
		"default or fixed":           func(a *artifacts) { declare(a.order.Schema, `<element name="Total" default="1"/>`) },
		"filters use promoted":       func(a *artifacts) { a.order.Promotions = nil },
		"no imported schema defines": func(a *artifacts) { a.invoice.Name = "Other" },
		"several schemas define":     func(a *artifacts) { a.addSchema("Order") },
		"body XPath":                 func(a *artifacts) { a.invoice.Schema.Envelope, a.invoice.BodyXPath = true, "//Body" },
		"target schema of map":       func(a *artifacts) { a.Maps[0].Targets[0].Root = nil },
		"several source":             func(a *artifacts) { a.Maps[0].Sources = make([]biztalk.SchemaRef, 2) },
		"calls .NET assemblies":      func(a *artifacts) { a.Maps[0].Extensions = make([]biztalk.ExtensionObject, 1) },
		"first disassembler":         func(a *artifacts) { a.design(biztalk.StageDisassemble, xml, xml) },
		"component Acme.Decrypt":     func(a *artifacts) { a.design("", biztalk.Component{Name: "Acme.Decrypt"}, xml) },
		"no disassembler":            func(a *artifacts) { a.design("", biztalk.Component{Name: "XmlValidator"}) },
	} {
		a := newArtifacts("int")
		a.design("", xml)
		change(a)
		a.convert(t, receivePort("in", `<ReceivePipeline Name="Acme.P"/>`, transforms("Acme.Bill")),
			sendPort("out", "Acme.Total > 1 && BTS.MessageType == urn:a#Invoice", "")).lacks("in", want)
	}
}

func TestBindingsOverrideThePipelinesDesign(t *testing.T) {
	a := newArtifacts("int")
	a.design("", biztalk.Component{Name: "XmlAsmComp", Properties: map[string]string{
		"PreserveBom": "true", "AddXmlDeclaration": "false", "TargetCharset": "Big-Endian-UTF16 (1201)", "DocumentSpecNames": "Acme.Order"}})
	const custom = `<TransmitPipeline Name="Acme.P" FullyQualifiedName="Acme:1.0.0.0:Acme.P"/>`
	f := a.convert(t, receivePort("in", "", ""), sendPort("a", fromIn, custom+pipelineData("SendPipelineData", "XmlAsmComp PreserveBom=0 DocumentSpecNames=")), sendPort("b", fromIn, custom))
	for port, want := range map[string]string{
		"a": "map[bom:false declaration:false output_encoding:utf-16be types:types/all.yaml]",
		"b": "map[bom:true declaration:false output_encoding:utf-16be types:types/Order.yaml]",
	} {
		if got := fmt.Sprint(f.steps(port, "assemble")[0].With); got != want {
			t.Errorf("%s: got %s, want %s", port, got, want)
		}
	}
}

func TestValidationListsImportedSchemas(t *testing.T) {
	a := newArtifacts("int")
	declare(a.order.Schema, `<include schemaLocation="..\Common\Bill.xsd"/>`)
	a.order.Schema.Imports = []biztalk.Import{{Location: `..\Common\Bill.xsd`, Schema: a.invoice.Schema}}
	in := receivePort("in", xmlReceive+pipelineData("ReceivePipelineData", "XmlDasmComp DocumentSpecNames=Acme.Order ValidateDocument=-1"), "")
	f := a.convert(t, in, sendPort("out", fromIn, ""))
	files := f.steps("in", "disassemble xsd")[1].Files
	if _, err := stylesheet.LoadSchema("schemas/order.xsd", f.Result.Files); err != nil || len(files) != 2 {
		t.Errorf("%v: %v", files, err)
	}
	a.order.Schema.Imports[0].Schema = nil
	a.convert(t, in, sendPort("out", fromIn, "")).lacks("in", "Bill.xsd")
}

func TestJSONFollowsRecursiveAndDerivedTypes(t *testing.T) {
	a := newArtifacts("int")
	a.design("", biztalk.Component{Name: "JsonEncoder"})
	declare(a.order.Schema, `<element name="Order" type="a:T"/><simpleType name="N"><restriction base="decimal"/></simpleType>
<complexType name="T"><sequence><element name="Total" type="a:N"/><choice maxOccurs="2"><element name="Part" type="a:T"/></choice></sequence><attribute name="ok" type="boolean"/></complexType>`)
	parts := []string{receivePort("in", xmlReceive, ""), sendPort("out", "BTS.MessageType == urn:a#Order", `<TransmitPipeline Name="Acme.P"/>`)}
	with := a.convert(t, parts...).steps("out", "convert")[0].With
	if got := fmt.Sprint(with["arrays"], with["types"]); got != "[Part] map[Order/@ok:boolean Order/Total:number Part/@ok:boolean Part/Total:number]" {
		t.Error(got)
	}
	if got := with["varying_shapes"]; got != "keep" {
		t.Errorf("varying_shapes is %v, so a number with an attribute would fail", got)
	}
	declare(a.order.Schema, `<element name="Order" type="a:N"/><simpleType name="N"><restriction base="a:N"/></simpleType>`)
	a.convert(t, parts...).lacks("out", "circular")
}

func TestJSONEncoderStatesThatThereIsNoNamespace(t *testing.T) {
	a := newArtifacts("int")
	a.design("", biztalk.Component{Name: "JsonEncoder"})
	a.order.Schema.TargetNamespace = ""
	a.order.Schema.Content = []byte(`<schema xmlns="http://www.w3.org/2001/XMLSchema"><element name="Order" type="string"/></schema>`)
	f := a.convert(t, receivePort("in", xmlReceive, ""), sendPort("out", "BTS.MessageType == Order", `<TransmitPipeline Name="Acme.P"/>`))
	f.has(f.steps("out", "convert")[0].With, "namespaces:map[]")
}

func TestResponsesAreMappedByTheirOwnPort(t *testing.T) {
	a := newArtifacts("int")
	a.Maps[0].XSLT = []byte(strings.Replace(string(a.Maps[0].XSLT), "</xsl:stylesheet>",
		`<script xmlns="urn:schemas-microsoft-com:xslt" language="C#">DateTime.Parse(s);</script></xsl:stylesheet>`, 1))
	f := a.convert(t, receivePort("in", "", ""), sendPort("store", "BTS.SPName == out", xmlTransmit),
		twoWay(webPort("out", "HTTP", "https://erp.example", "", fromIn, xmlReceive+`<InboundTransforms><Transform FullName="Acme.Bill"/></InboundTransforms>`)))
	f.lacks("in", "")
	f.steps("out", "")
	f.steps("store", "assemble")
	f.responseSteps("out", "disassemble xslt charset extract")
	got := f.SendPorts["out"].ResponseSteps[1]
	if got.With["culture"] != "en-GB" || got.When != `context["xml.message_type"] == "urn:a#Order"` {
		t.Errorf("got %+v", got)
	}
}

func TestFlatFilesKeepTheSourceEncodingOnlyWithoutACodePage(t *testing.T) {
	for codePage, want := range map[string]string{"": "convert charset", `codepage="65001"`: "convert"} {
		const b = `xmlns="http://schemas.microsoft.com/BizTalk/2003"`
		a := newArtifacts("int")
		a.design("", biztalk.Component{Name: "FFAsmComp", Properties: map[string]string{"DocumentSpecName": "Acme.Invoice"}})
		declare(a.invoice.Schema, `<annotation><appinfo><schemaInfo `+b+` standard="Flat File" `+codePage+`/></appinfo></annotation><element name="Invoice">
<annotation><appinfo><recordInfo `+b+` structure="delimited" child_delimiter_type="char" child_delimiter=";" child_order="postfix"/></appinfo></annotation>
<complexType><sequence><element name="Id" type="string"/></sequence></complexType></element>`)
		a.convert(t, receivePort("in", xmlReceive, ""), sendPort("out", fromIn, `<TransmitPipeline Name="Acme.P"/>`)).steps("out", want)
	}
}

func TestOutboundMapAppliesAfterALoneValidator(t *testing.T) {
	a := newArtifacts("int")
	a.design("", biztalk.Component{Name: "XmlValidator", Properties: map[string]string{"DocumentSpecName": "Acme.Order"}})
	f := a.convert(t, receivePort("in", `<ReceivePipeline Name="Acme.P"/>`, ""), sendPort("out", fromIn, transforms("Acme.Bill")))
	f.steps("out", "xslt assemble")
	if when := f.steps("in", "validate(xml) extract(xml) xsd")[2].When; when != `(context["xml.message_type"].startsWith("urn:a#"))` {
		t.Error(when)
	}
}

func TestFlowsWarnOfTruncation(t *testing.T) {
	const b = `xmlns="http://schemas.microsoft.com/BizTalk/2003"`
	a := newArtifacts("int")
	a.design("", biztalk.Component{Name: "FFAsmComp", Properties: map[string]string{"DocumentSpecName": "Acme.Invoice"}})
	declare(a.invoice.Schema, `<annotation><appinfo><schemaInfo `+b+` standard="Flat File"/></appinfo></annotation><element name="Invoice">
<annotation><appinfo><recordInfo `+b+` structure="positional"/></appinfo></annotation><complexType><sequence><element name="Id" type="string">
<annotation><appinfo><fieldInfo `+b+` pos_length="3"/></appinfo></annotation></element></sequence></complexType></element>`)
	flows := a.convert(t, receivePort("in", xmlReceive, ""), receivePort("other", "", ""), sendPort("out", fromIn, `<TransmitPipeline Name="Acme.P"/>`)).Flows
	if !strings.Contains(fmt.Sprint(flows[0].Warnings), "truncated") || strings.Contains(fmt.Sprint(flows[1].Warnings), "truncated") {
		t.Errorf("%+v", flows)
	}
}
