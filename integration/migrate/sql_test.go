package migrate

import (
	"fmt"
	"html"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk/biztalktest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const (
	sqlSpace   = "http://schemas.microsoft.com/Sql/2008/05/"
	procedures = sqlSpace + "TypedProcedures/dbo"
	tableTypes = sqlSpace + "Types/TableTypes/dbo"
	resultSets = sqlSpace + "ProceduresResultSets/dbo/Pay"
	polled     = sqlSpace + "TypedPolling/Due"
)

// sqlSchema returns a schema in the form that the WCF-SQL adapter generates.
func sqlSchema(space string, content ...string) string {
	return fmt.Sprintf(`<schema xmlns="http://www.w3.org/2001/XMLSchema" xmlns:b="http://schemas.microsoft.com/BizTalk/2003" xmlns:own="%s" xmlns:p="%s" xmlns:t="%s" xmlns:r="%s"
elementFormDefault="qualified" targetNamespace="%[1]s">%[5]s</schema>`, space, procedures, tableTypes, resultSets, strings.Join(content, ""))
}

// sequence declares fields that are written as "NAME=TYPE ...".
func sequence(fields string) (xsd string) {
	for field := range strings.FieldsSeq(fields) {
		name, kind, _ := strings.Cut(field, "=")
		xsd += fmt.Sprintf(`<element minOccurs="0" name="%s" nillable="true" type="%s"/>`, name, kind)
	}
	return "<sequence>" + xsd + "</sequence>"
}

func sqlRoot(name, content string) string {
	return `<element name="` + name + `"><complexType>` + content + `</complexType></element>`
}

func sqlTable(name, fields string) string {
	return fmt.Sprintf(`<complexType name="%s">%s</complexType><element name="%[1]s" type="own:%[1]s"/>
<complexType name="ArrayOf%[1]s"><sequence><element minOccurs="0" maxOccurs="unbounded" name="%[1]s" type="own:%[1]s"/></sequence></complexType>`, name, sequence(fields))
}

func imports(name, space string) string {
	return `<import schemaLocation="Bank.` + name + `" namespace="` + space + `"/>`
}

var bank = biztalktest.Project{Name: "Bank", Schemas: map[string]string{
	"Types": sqlSchema(tableTypes, sqlTable("Line", "sku=string qty=int")),
	"Sets": sqlSchema(resultSets,
		sqlTable("StoredProcedureResultSet0", "unit_x0020_price=decimal day=dateTime at=dateTime scan=base64Binary note=string"),
		sqlTable("StoredProcedureResultSet1", "UnNamedColumn0=int")),
	"Procedures": sqlSchema(procedures, imports("Types", tableTypes), imports("Sets", resultSets),
		sqlRoot("Pay", sequence("name=string amount=decimal due=dateTime scan=base64Binary lines=t:ArrayOfLine id=long")),
		sqlRoot("PayResponse", sequence("StoredProcedureResultSet0=r:ArrayOfStoredProcedureResultSet0 StoredProcedureResultSet1=r:ArrayOfStoredProcedureResultSet1 ReturnValue=int id=long")),
		sqlRoot("Ping", sequence("")), sqlRoot("PingResponse", sequence("ReturnValue=int")),
		sqlRoot("Sum", sequence("total=decimal")), sqlRoot("SumResponse", sequence("ReturnValue=int total=decimal"))),
	"Composite": sqlSchema("urn:bank", imports("Procedures", procedures),
		sqlRoot("Many", `<choice maxOccurs="unbounded"><element ref="p:Pay"/><element ref="p:Ping"/></choice>`), sqlRoot("ManyResponse", "")),
	"Polling": sqlSchema(polled, `<annotation><appinfo><b:schemaInfo is_envelope="yes"/></appinfo></annotation>`, sqlTable("TypedPollingResultSet0", "id=int"),
		`<element name="TypedPolling"><annotation><appinfo><b:recordInfo body_xpath="/*[local-name()='TypedPolling']/*[local-name()='TypedPollingResultSet0']"/></appinfo></annotation><complexType>`,
		sequence("TypedPollingResultSet0=own:ArrayOfTypedPollingResultSet0"), `</complexType></element>`),
	"Due": sqlSchema("urn:due", sqlRoot("Due", "")),
}}

func adapterSetting(name, value string) string {
	return html.EscapeString(fmt.Sprintf(`<CustomProps><%s vt="8">%s</%[1]s></CustomProps>`, name, html.EscapeString(value)))
}

// callBindings returns a flow from the location "pay" through the SQL port "db" to the port "pay out".
func callBindings(action string) string {
	port := `<SendPort Name="db" IsTwoWay="true"><PrimaryTransport><Address>mssql://db.invalid//bank?</Address><TransportType Name="WCF-SQL"/><SendHandler Name="Send"/>
<TransportTypeData>` + adapterSetting("StaticAction", action) + `</TransportTypeData></PrimaryTransport><ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.XMLReceive"/>
<Filter><Group><Statement Property="BTS.ReceivePortName" Operator="0" Value="pay"/></Group></Filter></SendPort>`
	return strings.NewReplacer(`ReceivePortName" Operator="0" Value="pay"`, `SPName" Operator="0" Value="db"`, "<SendPortCollection>", "<SendPortCollection>"+port).Replace(bindingsOf("pay"))
}

func newSQLUser(t *testing.T, bindings string) *user {
	u := newUser(t)
	u.adapters = testcluster.AdapterDir(t, "file", "steps", "sql")
	u.write("b.xml", bindings)
	return u
}

// addTest writes a test from alternating paths and contents.
func (u *user) addTest(name string, files ...string) {
	u.write("bank/tests/"+name+"/test.yaml", "{content: canonical, names: any}")
	for i := 0; i < len(files); i += 2 {
		u.write("bank/tests/"+name+"/"+files[i], files[i+1])
	}
}

func TestProceduresKeepBizTalksXML(t *testing.T) {
	const pay, ping, many = "ns-typed-procedures-dbo:Pay", "ns-typed-procedures-dbo:Ping", "ns-urn-bank:Many"
	u := newSQLUser(t, callBindings(`<BtsActionMapping><Operation Action="TypedProcedure/dbo/Pay"/><Operation Action="CompositeOperation"/></BtsActionMapping>`))
	u.run("import biztalk --dir bank b.xml "+bank.Folder(t), 0, "1 of 1")
	u.contains(u.read("bank/app.yaml"), "SERIALIZABLE", "DECLARE @v5 [dbo].[Line]", "EXEC @status = [dbo].[Pay]", "@absent2') = 1, N'DEFAULT', N'@v2')", "@id = @v6 OUTPUT")

	request := func(content string) string {
		return `<Pay xmlns="` + procedures + `" xmlns:t="` + tableTypes + `" xmlns:unused="urn:x" xmlns:i="http://www.w3.org/2001/XMLSchema-instance">` + content + "</Pay>"
	}
	call := func(request, operation, arguments string) string {
		return fmt.Sprintf(`{"request": %q, "operation": %q, "arguments": %q}`, request, operation, arguments)
	}
	outputs := func(request, operation string) string {
		return fmt.Sprintf(`{"columns": ["fairlead_operation", "fairlead_request", "ReturnValue", "id"], "rows": [[%q, %q, "-1", "9007199254740993"]]}`, operation, request)
	}
	const returned = "<ReturnValue>-1</ReturnValue><id>9007199254740993</id></PayResponse>"
	u.addTest("values",
		"input/a.xml", request(`<name i:nil="false"> "&lt;ä&#10;</name> <amount i:nil="true"/> <scan>AP 8=</scan>
<lines><t:Line><t:sku/><t:qty> 2 </t:qty></t:Line><t:Line><t:sku> </t:sku></t:Line><t:Line/></lines>`),
		"expected/db/a.json", "["+call(pay, pay, `<call v1=" &quot;&lt;ä&#10;" absent3="" v4="AP8=" absent6=""><v5 v1="" v2="2"/><v5 v1=" "/><v5/></call>`)+"]",
		"responses/db/a.json", `[{"columns": ["unit price", "day", "at", "scan", "note"], "rows": [["1.5000", "2026-01-02", "2026-01-02T03:04:05.237", {"base64": "AP8="}, null], [null, null, null, null, ""]]},
{"columns": [""], "rows": []}, `+outputs(pay, pay)+"]",
		"expected/pay-out/a.xml", `<PayResponse xmlns="`+procedures+`"><StoredProcedureResultSet0><StoredProcedureResultSet0 xmlns="`+resultSets+`">
<unit_x0020_price>1.5000</unit_x0020_price><day>2026-01-02T00:00:00Z</day><at>2026-01-02T03:04:05.237Z</at><scan>AP8=</scan></StoredProcedureResultSet0>
<StoredProcedureResultSet0 xmlns="`+resultSets+`"><note/></StoredProcedureResultSet0></StoredProcedureResultSet0><StoredProcedureResultSet1/>`+returned)

	pinged := call(many, ping, "<call></call>")
	const pingResponse = "<PingResponse><ReturnValue>-1</ReturnValue></PingResponse>"
	u.addTest("composite",
		"input/a.xml", `<m:Many xmlns:m="urn:bank" xmlns="`+procedures+`"> <Ping/> <Pay><name/><amount>0.10</amount></Pay> <Ping> </Ping></m:Many>`,
		"expected/db/a.json", "["+pinged+","+call(many, pay, `<call v1="" v2="0.10" absent3="" absent4="" absent6=""></call>`)+","+pinged+"]",
		"responses/db/a.json", "["+outputs(many, ping)+`, {"columns": [""], "rows": [["7"]]}, `+outputs(many, pay)+","+outputs(many, ping)+"]",
		"expected/pay-out/a.xml", `<m:ManyResponse xmlns:m="urn:bank" xmlns="`+procedures+`">`+pingResponse+`<PayResponse><StoredProcedureResultSet1>
<StoredProcedureResultSet1 xmlns="`+resultSets+`"><UnNamedColumn0>7</UnNamedColumn0></StoredProcedureResultSet1></StoredProcedureResultSet1>`+returned+pingResponse+"</m:ManyResponse>")

	u.addTest("refused",
		"input/a.xml", request("<amount/>"), "expected/_suspended/a.xml", "amount is not a valid decimal",
		"input/b.xml", request("<due>03/04/2026</due>"), "expected/_suspended/b.xml", "due is not a valid dateTime",
		"input/c.xml", request("<typo>1</typo>"), "expected/_suspended/c.xml", "typo, which its schema does not have",
		"input/d.xml", request("<id>1</id><id>2</id>"), "expected/_suspended/d.xml", "more than once",
		"input/e.xml", `<Sum xmlns="`+procedures+`"/>`, "expected/_suspended/e.xml", "not a procedure of this port")
	u.run("test bank", 0, "3 passed")
}

func TestInexactProceduresBlockTheirFlow(t *testing.T) {
	u := newSQLUser(t, "")
	for action, reason := range map[string]string{"TypedProcedure/dbo/Sum": "precision of output parameter", "Procedure/dbo/Pay": "DataSets"} {
		u.write("b.xml", callBindings(action))
		u.run("import biztalk --dir bank --require-flow b.xml "+bank.Folder(t), 1, "0 of 1")
		u.contains(u.read("bank/app.yaml"), reason)
	}
}

func importPolling(t *testing.T, settings string) *user {
	binding := adapterSetting("BindingConfiguration", `<binding pollingStatement="exec due 'EU'" polledDataAvailableStatement="exec pending" `+settings+"/>")
	u := newSQLUser(t, strings.Replace(bindingsOf("due"), `D:\due\in\*.xml</Address><ReceiveLocationTransportType Name="FILE"/>`,
		`mssql://db.invalid//bank?InboundId=Due</Address><ReceiveLocationTransportType Name="WCF-Custom"/><ReceiveLocationTransportTypeData>`+binding+"</ReceiveLocationTransportTypeData>", 1))
	u.run("import biztalk --dir bank b.xml "+bank.Folder(t), 0, "1 of 1")
	u.contains(u.read("bank/app.yaml"), "EXEC (N'exec pending')", "> 0 EXEC (N'exec due ''EU''')", "keep: cluster")
	return u
}

func TestTypedPollingIsSplitByItsEnvelope(t *testing.T) {
	u := importPolling(t, `inboundOperationType="TypedPolling"`)
	const row = `<TypedPollingResultSet0 xmlns="` + polled + `"><id>%d</id></TypedPollingResultSet0>`
	u.addTest("rows",
		"input/a", `[{"columns": ["id"], "rows": [["1"], ["2"]]}]`, "expected/due-out/1.xml", fmt.Sprintf(row, 1), "expected/due-out/2.xml", fmt.Sprintf(row, 2),
		"input/b", `[{"columns": ["id", "added"], "rows": [["1", "2"]]}]`, "expected/_suspended/b", "columns id, added")
	u.run("test bank", 0, "1 passed")
}

func TestXMLPollingGetsItsRoot(t *testing.T) {
	u := importPolling(t, `inboundOperationType="XmlPolling" xmlStoredProcedureRootNodeName="Due" xmlStoredProcedureRootNodeNamespace="urn:due"`)
	u.addTest("rows", "input/a", `[{"columns": ["xml"], "rows": [["<a>1\n2</a><b/>"]]}]`, "expected/due-out/a.xml", "<Due xmlns='urn:due'><a xmlns=''>1\n2</a><b xmlns=''/></Due>")
	u.run("test bank", 0, "1 passed")
}
