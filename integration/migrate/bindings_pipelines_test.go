package migrate

import (
	"fmt"
	"html"
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk/biztalktest"
)

// acmeSchema returns a schema whose root element has the given annotations and children.
func acmeSchema(root, info, annotations, children string) string {
	return `<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema" xmlns:b="http://schemas.microsoft.com/BizTalk/2003" xmlns:p="urn:p" xmlns="urn:a" targetNamespace="urn:a">
<xs:annotation><xs:appinfo><b:schemaInfo ` + info + `/><b:imports><b:namespace prefix="p" uri="urn:p" location="Acme.Properties"/></b:imports></xs:appinfo></xs:annotation>
<xs:element name="` + root + `"><xs:annotation><xs:appinfo>` + annotations + `</xs:appinfo></xs:annotation>
<xs:complexType><xs:sequence>` + children + `</xs:sequence></xs:complexType></xs:element></xs:schema>`
}

// acmePipeline returns a pipeline of stock components, written as "CLASS KEY=VALUE ...".
func acmePipeline(policy string, components ...string) string {
	stages := ""
	for _, c := range components {
		words := strings.Fields(c)
		stages += `<Stage><Components><Component><Name>Microsoft.BizTalk.Component.` + words[0] + `</Name><Properties>`
		for _, setting := range words[1:] {
			key, value, _ := strings.Cut(setting, "=")
			stages += `<Property Name="` + key + `"><Value>` + html.EscapeString(value) + `</Value></Property>`
		}
		stages += `</Properties></Component></Components></Stage>`
	}
	return `<Document PolicyFilePath="BTS` + policy + `Policy.xml"><Stages>` + stages + `</Stages></Document>`
}

func acmeProject() biztalktest.Project {
	field := func(name, kind string) string { return `<xs:element name="` + name + `" type="xs:` + kind + `"/>` }
	path := func(root, name string) string {
		return `/*[local-name()='` + root + `' and namespace-uri()='urn:a']/*[local-name()='` + name + `' and namespace-uri()='']`
	}
	promote := func(root string, names ...string) (xml string) {
		for _, name := range names {
			xml += `<b:property name="p:` + name + `" xpath="` + path(root, name) + `"/>`
		}
		return "<b:properties>" + xml + "</b:properties>"
	}
	transform := func(from, to, content string) biztalktest.Map {
		return biztalktest.Map{Source: "Acme." + from, Target: "Acme." + to, XSLT: fmt.Sprintf(
			`<xsl:stylesheet xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:a="urn:a" version="1.0"><xsl:output omit-xml-declaration="yes"/>
<xsl:template match="/a:%s"><a:%s>%s</a:%[2]s></xsl:template></xsl:stylesheet>`, from, to, content)}
	}
	const flat, record = `standard="Flat File" codepage="1252"`, `<b:recordInfo structure="delimited" child_delimiter_type="char" child_delimiter=";" child_order="postfix"/>`
	return biztalktest.Project{Name: "Acme",
		Schemas: map[string]string{
			"Properties": `<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema" xmlns:b="http://schemas.microsoft.com/BizTalk/2003" targetNamespace="urn:p">
<xs:annotation><xs:appinfo><b:schemaInfo schema_type="property"/></xs:appinfo></xs:annotation>` + field("Sender", "string") + field("Total", "int") + `</xs:schema>`,
			"Batch": acmeSchema("Batch", `is_envelope="yes"`, `<b:recordInfo body_xpath="`+path("Batch", "Body")+`"/>`+promote("Batch", "Sender"), field("Sender", "string")+field("Body", "anyType")),
			"Order": acmeSchema("Order", "", promote("Order", "Sender", "Total"), field("Sender", "string")+field("Total", "int")),
			"Cart":  acmeSchema("Cart", "", "", `<xs:element name="Price" type="xs:int" maxOccurs="unbounded"/>`),
			"Head":  acmeSchema("Head", flat, record+promote("Head", "Sender"), field("Sender", "string")),
			"Row":   acmeSchema("Row", flat, record, field("Item", "string")),
		},
		Maps: map[string]biztalktest.Map{
			"CartToOrder": transform("Cart", "Order", `<Sender/><Total><xsl:value-of select="sum(Price)"/></Total>`),
			"OrderToRow":  transform("Order", "Row", `<Item><xsl:value-of select="Sender"/></Item>`),
		},
		Pipelines: map[string]string{
			"Strict":   acmePipeline("Receive", "XmlDasmComp DocumentSpecNames=Acme.Order ValidateDocument=true RecoverableInterchangeProcessing=true"),
			"FromFlat": acmePipeline("Receive", "FFDasmComp HeaderSpecName=Acme.Head DocumentSpecName=Acme.Row"),
			"FromJson": acmePipeline("Receive", "JsonDecoder RootNode=Cart RootNodeNamespace=urn:a", "XmlDasmComp"),
			"ToJson":   acmePipeline("Transmit", "JsonEncoder RemoveOuterEnvelope=true"),
			"ToFlat":   acmePipeline("Transmit", "FFAsmComp"),
			"Wrap":     acmePipeline("Transmit", "XmlAsmComp EnvelopeDocSpecNames=Acme.Batch XmlAsmProcessingInstructions=<?p?>"),
		},
	}
}

func acmeBindings() string {
	const stock = "Microsoft.BizTalk.DefaultPipelines."
	const toOrder, toRow = `<Transform FullName="Acme.CartToOrder"/>`, `<Transform FullName="Acme.OrderToRow"/>`
	location := func(name, pipeline, maps string) string {
		return fmt.Sprintf(`<ReceivePort Name="%s"><Transforms>%s</Transforms><RouteFailedMessage>true</RouteFailedMessage><ReceiveLocations><ReceiveLocation Name="%[1]s">
<Address>/in/%[1]s/*</Address><ReceiveLocationTransportType Name="FILE"/><Enable>true</Enable><ReceivePipeline Name="%[3]s"/></ReceiveLocation></ReceiveLocations></ReceivePort>`, name, maps, pipeline)
	}
	port := func(name, pipeline, maps, filter string) string {
		return fmt.Sprintf(`<SendPort Name="%s"><TransmitPipeline Name="%s"/><Transforms>%s</Transforms><Filter><Group>%s</Group></Filter>
<PrimaryTransport><Address>/out/%[1]s/%%SourceFileName%%.out</Address><TransportType Name="FILE"/></PrimaryTransport></SendPort>`, name, pipeline, maps, filter)
	}
	from := func(name string) string {
		return `<Statement Property="BTS.ReceivePortName" Operator="0" Value="` + name + `"/>`
	}
	return "<BindingInfo><SendPortCollection>" +
		port("large", stock+"XMLTransmit", "", from("xml")+`<Statement Property="Acme.Total" Operator="3" Value="90"/>`) +
		port("rows", "Acme.ToFlat", "", from("xml")+`<Statement Property="BTS.MessageType" Operator="0" Value="urn:a#Row"/>`) +
		port("valid", stock+"PassThruTransmit", "", from("strict")) +
		port("mapped", "Acme.ToFlat", toRow, from("strict")) +
		port("wrapped", "Acme.Wrap", "", from("flat")) +
		port("carts", "Acme.ToJson", "", from("json")) +
		port("errors", stock+"PassThruTransmit", "", `<Statement Property="ErrorReport.ErrorType" Operator="0" Value="FailedMessage"/>`) +
		"</SendPortCollection><ReceivePortCollection>" +
		location("xml", stock+"XMLReceive", toOrder+toRow) + location("strict", "Acme.Strict", "") +
		location("flat", "Acme.FromFlat", "") + location("json", "Acme.FromJson", "") +
		"</ReceivePortCollection></BindingInfo>"
}

func TestImportedPipelinesWriteWhatBizTalkWrote(t *testing.T) {
	// Not parallel: Mono compiles maps at low priority, and would starve beside the clusters of other tests.
	if testing.Short() || runtime.GOOS == "windows" {
		t.Skip("needs the built programs, Mono and xmllint")
	}
	d := importDir{t, t.TempDir()}
	d.write("bindings.xml", acmeBindings())
	report := d.fairlead(0, "", "import", "biztalk", acmeProject().Folder(t), "--bindings", "bindings.xml", "--dir", "acme")
	if !strings.Contains(report, "4 of 4 flows") {
		t.Fatal(report)
	}
	const bom = "\ufeff"
	xml := func(root, content string) string {
		return `<a:` + root + ` xmlns:a="urn:a">` + content + `</a:` + root + `>`
	}
	batch := func(sender, body string) string {
		return xml("Batch", "<Sender>"+sender+"</Sender><Body>"+body+"</Body>")
	}
	order, invalid := xml("Order", "<Sender>é</Sender><Total>1</Total>"), xml("Order", "<Total>x</Total>")
	cart, unknown := xml("Cart", "<Price>60</Price><Price>40</Price>"), `<?xml version="1.0"?>`+batch("", order+"<Payslip/>")
	type byPort = map[string]string
	for name, c := range map[string]struct {
		location, input string
		want            byPort
	}{
		"nested": {"xml", batch("outer", batch("inner", order)+cart), byPort{"rows": "\xe9;",
			"large": bom + `<?xml version="1.0" encoding="utf-8"?>` + xml("Order", "<Sender>outer</Sender><Total>100</Total>")}},
		"unknown":     {"xml", unknown, byPort{"errors": unknown}},
		"unlisted":    {"strict", cart, byPort{"errors": cart}},
		"invalid":     {"strict", invalid, byPort{"errors": invalid}},
		"recoverable": {"strict", batch("", invalid+order), byPort{"errors": bom + invalid, "valid": bom + order, "mapped": "\xe9;"}},
		"json":        {"json", `{"Price": ["7"]}`, byPort{"carts": `{"Price":[7]}` + "\n"}},
		"flat": {"flat", "M\xfcller;bolt;", byPort{"wrapped": `<?xml version="1.0" encoding="windows-1252"?><ns0:Batch xmlns:ns0="urn:a">` +
			"<Sender>M\xfcller</Sender>" + `<Body><?p?><Row xmlns="urn:a"><Item xmlns="">bolt</Item></Row></Body></ns0:Batch>`}},
	} {
		d.write("acme/tests/"+name+"/test.yaml", "location: "+c.location)
		d.write("acme/tests/"+name+"/input/a.csv", c.input)
		for port, content := range c.want {
			d.write("acme/tests/"+name+"/expected/"+port+"/a.csv.out", content)
		}
	}
	importDir{t, d.dir + "/acme"}.fairlead(0, "", "test")
}
