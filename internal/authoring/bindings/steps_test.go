package bindings

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const fromIn = "BTS.ReceivePortName == in"

func TestMessageTypesBecomeRoutes(t *testing.T) {
	f := importFlow(t, nil, receivePort("in", xmlReceive, ""), receivePort("raw", "", ""),
		sendPort("orders", "BTS.MessageType == urn:a?b#Order", ""),
		sendPort("others", fromIn+" && BTS.MessageType != urn:a?b#Order", ""),
		sendPort("named", `BTS.ReceivePortName == raw && FILE.ReceivedFileName == C:\in\a.txt`, ""),
		withAdapter(sendPort("junk", "BTS.MessageType == Junk", ""), "nulladapter"))
	f.steps("in", "disassemble")
	f.steps("raw", "")
	f.routes("in", "orders", "xml.message_type=urn:a?b#Order")
	f.routes("in", "others junk", "xml.message_type=Junk")
	f.routes("raw", "named", "file.name=a.txt")
	f.routes("raw", "", "file.name=b.txt")
	if got := f.Summary(); !slices.Equal(got, []string{"6 of 6 endpoints complete. 2 of 2 flows ready."}) || f.SendPorts["junk"].Adapter != "discard" {
		t.Errorf("summary %q, adapter %s", got, f.SendPorts["junk"].Adapter)
	}
}

func TestPromotedPropertiesNameTheMissingXPaths(t *testing.T) {
	f := importFlow(t, nil, receivePort("in", xmlReceive, ""),
		sendPort("large", "Acme.Properties.TotalAmount > 900", ""),
		sendPort("named", "Acme.Properties.Name == x && Other.TotalAmount exists", ""))
	f.lacks("in", "{NAME: XPATH} to an extract step for: total_amount, name_2, total_amount_2")
	f.steps("in", "guard disassemble")
	f.routes("in", "large", "custom.total_amount=1000")
	f.routes("in", "named", "custom.total_amount=95.5", "custom.name_2=x", "custom.total_amount_2=1")
}

func TestEDIFiltersUseEnvelopeValues(t *testing.T) {
	const schemas = "http://schemas.microsoft.com/BizTalk/EDI/"
	f := importFlow(t, nil, receivePort("in", ediReceive, ""), receivePort("eu", ediReceive, ""),
		sendPort("us", fromIn+" && EDI.ISA05 == ZZ && BTS.MessageType == "+schemas+"X12/2006#X12_00401_850", ""),
		sendPort("orders", "BTS.ReceivePortName == eu && BTS.MessageType == "+schemas+"EDIFACT/2006#EFACT_D96A_ORDERS", ""),
		sendPort("invoices", "BTS.ReceivePortName == eu && EDI.UNH2_1 == INVOIC", ""))
	f.steps("in", "split(x12) extract(x12)")
	f.steps("eu", "split(edifact) extract(edifact)")
	f.lacks("in", "translated EDI to XML")
	f.routes("in", "us", "edi.isa05=ZZ", "edi.st01=850", "edi.gs08=004010")
	f.routes("in", "", "edi.isa05=ZZ", "edi.st01=850", "edi.gs08=005010")
	f.routes("eu", "orders", "edi.unh2_1=ORDERS", "edi.unh2_2=D", "edi.unh2_3=96A")
	f.routes("eu", "invoices", "edi.unh2_1=INVOIC")
}

func TestReceivePipelines(t *testing.T) {
	const custom = `<ReceivePipeline Name="Acme.Pipeline1"/>`
	data := func(components ...string) string { return pipelineData("ReceivePipelineData", components...) }
	for _, c := range []struct{ pipeline, steps, lacks string }{
		{xmlReceive + data("Microsoft.BizTalk.Component.XmlDasmComp", "Microsoft.BizTalk.Component.PartyRes"), "disassemble", ""},
		{xmlReceive + data("XmlDasmComp EnvelopeSpecNames=Acme.Batch,Acme"), "guard disassemble", "envelope schema Acme.Batch"},
		{xmlReceive + data("XmlDasmComp ValidateDocument=-1"), "guard disassemble", "XSD"},
		{xmlReceive + data("XmlDasmComp Novel=-1"), "guard disassemble", "setting Novel"},
		{custom + data("FFDasmComp DocumentSpecName=Acme.Payments,Acme"), "guard convert extract(xml)", "flat file schema Acme.Payments"},
		{custom + data("Vendor.UnZipBatch", "XmlDasmComp"), "split(zip) disassemble", ""},
		{custom + data("Vendor.Decrypt", "XmlDasmComp"), "guard supply disassemble", "component Vendor.Decrypt"},
		{custom + data("LocalFolderArchive PerformBackup=0 Folder=/a"), "", ""},
		{custom + data("LocalFolderArchive Folder=/a"), "guard", "check that PerformBackup"},
		{custom + data("FileArchive ArchiveTo=/a", "UnZipBatch"), "split(zip)", "after_delivery: move"},
		{custom + data("FileArchive ArchiveTo=/a", "XmlDasmComp"), "disassemble", "after_delivery: move"},
		{custom + data("Vendor.XmlDasmComp"), "guard supply extract(xml)", "component Vendor.XmlDasmComp"},
		{custom, "guard extract(xml)", "components of pipeline Acme.Pipeline1"},
		{`<ReceivePipeline Name="Acme.PassThruReceive"/>`, "guard extract(xml)", "components of pipeline"},
		{`<ReceivePipeline Name="Acme.RcvUnzipFlatFile"/>`, "guard split(zip) convert extract(xml)", "inferred from its name"},
	} {
		f := importFlow(t, nil, receivePort("in", c.pipeline, ""), sendPort("out", fromIn, ""))
		f.steps("in", c.steps)
		f.lacks("in", c.lacks)
	}
}

func TestSendPipelinesApplyToBothTransports(t *testing.T) {
	const custom = `<TransmitPipeline Name="Acme.Pipeline1"/>`
	data := func(components ...string) string { return pipelineData("SendPipelineData", components...) }
	for _, c := range []struct{ pipeline, steps, lacks string }{
		{`<TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.XMLTransmit"/>`, "assemble", ""},
		{custom + data("XmlAsmComp TargetCharset=UTF-16"), "assemble", ""},
		{custom + data("XmlAsmComp Novel=-1"), "guard assemble", "setting Novel"},
		{custom + data("ZipFile Enabled=-1 FileExtension=.zip"), "compress(zip) set", ""},
		{custom + data("FFAsmComp"), "guard convert", "flat file schema"},
		{`<TransmitPipeline Name="Acme.CsvZipSend"/>`, "guard convert compress(zip)", "inferred from its name"},
		{`<EncryptionCert LongName="CN=partner"/>`, "guard", "certificate CN=partner"},
	} {
		f := importFlow(t, nil, receivePort("in", "", ""), sendPort("out", fromIn, c.pipeline+backupToDisk))
		f.steps("out", c.steps)
		f.steps("out-backup", c.steps)
		f.lacks("out", c.lacks)
	}
}

func TestArchivingComponentsBecomePorts(t *testing.T) {
	archiving := `<ReceivePipeline Name="Acme.P"/>` + pipelineData("ReceivePipelineData", `FileArchive ArchiveTo=\\files\edi\in`)
	f := importFlow(t, nil, receivePort("in", archiving, ""), receivePort("typed", archiving, ""),
		sendPort("orders", "BTS.ReceivePortName == typed && FILE.ReceivedFileName == a.xml", ""),
		sendPort("out", fromIn, `<TransmitPipeline Name="Acme.P"/>`+pipelineData("SendPipelineData", "FileArchive ArchiveTo=/sent", "ZipFile Enabled=-1 FileExtension=.zip")))
	f.lacks("in", "")
	f.lacks("typed", "would only be archived")
	f.routes("in", "out out-archive in-archive")
	f.steps("out-archive", "")
	if got := f.SendPorts["in-archive"]; got.Adapter != "smb" || got.Endpoint["name"] != "{{filename}}" || got.Endpoint["if_exists"] != "rename" {
		t.Errorf("got %s %v", got.Adapter, got.Endpoint)
	}
}

func TestMapsWithStylesheets(t *testing.T) {
	files := fstest.MapFS{"maps/Acme.Order.xsl": mapFrom("urn:acme", "Order"), "maps/Acme.Return.xsl": mapFrom("urn:acme", "Return")}
	f := importFlow(t, files, receivePort("in", xmlReceive, transforms("Acme.Order", "Acme.Return")), sendPort("out", fromIn, transforms("Acme.Return")))
	f.lacks("in", "")
	f.steps("out", "xslt assemble")
	got := f.steps("in", "disassemble xslt xslt charset extract(xml)")[2]
	if got.When != `context["xml.message_type"] == "urn:acme#Return"` || fmt.Sprint(got.Files, got.With) != "[maps/Acme.Return.xsl] map[engine:dotnet stylesheet:maps/Acme.Return.xsl]" {
		t.Errorf("got %+v", got)
	}
}

func TestUnusableMapsFailEveryMessage(t *testing.T) {
	changed := func(old, text string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte(strings.Replace(string(mapFrom("urn:acme", "Order").Data), old, text, 1))}
	}
	for want, file := range map[string]*fstest.MapFile{
		"save it as maps/Acme.Order.xsl": nil,
		"use Validate Map":               {Data: []byte("<mapsource/>")},
		"source message type":            changed(`match="/s0:Order"`, `match="*"`),
		"calls .NET assemblies":          changed("<Out/>", `<xsl:value-of xmlns:x="http://schemas.microsoft.com/BizTalk/2003/ScriptNS0" select="x:F()"/>`),
		"scripts in VB.NET":              changed("</xsl:stylesheet>", `<script xmlns="urn:schemas-microsoft-com:xslt" language="VB"/></xsl:stylesheet>`),
		"--culture":                      changed("</xsl:stylesheet>", `<script xmlns="urn:schemas-microsoft-com:xslt" language="C#">DateTime.Parse(s);</script></xsl:stylesheet>`),
	} {
		files := fstest.MapFS{}
		if file != nil {
			files["maps/Acme.Order.xsl"] = file
		}
		f := importFlow(t, files, receivePort("in", xmlReceive, ""), sendPort("out", fromIn, transforms("Acme.Order")+routeFailures),
			withAdapter(sendPort("errors", "ErrorReport.ErrorType exists", ""), "NullAdapter"))
		f.lacks("out", want)
		f.lacks("in", "incomplete send ports: out")
		f.steps("out", "guard supply")
		if port := f.SendPorts["out"].FailedTo; port != "" {
			t.Errorf("%s: the guard's failures would go to %s", want, port)
		}
	}
}

func TestTooManyMapsStillValidate(t *testing.T) {
	maps := transforms(slices.Repeat([]string{"../A B"}, 40)...)
	importFlow(t, nil, receivePort("in", xmlReceive, maps), sendPort("out", fromIn, maps)).lacks("in", "has 40 maps")
}

func TestFailedMessageRouting(t *testing.T) {
	endpoints := []string{receivePort("in", "", routeFailures), receivePort("quiet", "", ""), sendPort("out", "BTS.ReceivePortName exists", routeFailures+backupToDisk)}
	for _, c := range []struct {
		subscribers    []string
		in, out, lacks string
	}{
		{nil, "", "", ""},
		{[]string{sendPort("errors", "ErrorReport.ErrorType == FailedMessage", routeFailures)}, "errors", "errors", ""},
		{[]string{sendPort("a", "ErrorReport.ReceivePortName == in", ""), sendPort("b", "ErrorReport.SendPortName exists", "")}, "a", "b", ""},
		{[]string{sendPort("a", "ErrorReport.ReceivePortName == in && ErrorReport.FailureCode == 0xc0c01680", "")}, "", "", "only some failed messages"},
		{[]string{sendPort("a", "ErrorReport.ReceivePortName == in", ""), sendPort("b", "ErrorReport.FailureCode exists", "")}, "", "b", "several send ports (a, b)"},
		{[]string{withAdapter(sendPort("a", "ErrorReport.ReceivePortName == in", ""), "SAP")}, "", "", "which was skipped"},
		{[]string{sendPort("a", "ErrorReport.ReceivePortName == in", transforms("M"))}, "a", "", "incomplete send port a"},
	} {
		f := importFlow(t, nil, slices.Concat(endpoints, c.subscribers)...)
		got := []string{f.ReceiveLocations["in"].FailedTo, f.ReceiveLocations["quiet"].FailedTo, f.SendPorts["out"].FailedTo, f.SendPorts["out-backup"].FailedTo}
		if want := []string{c.in, "", c.out, c.out}; !slices.Equal(got, want) {
			t.Errorf("%v: failed_to is %q, want %q", c.subscribers, got, want)
		}
		f.lacks("in", c.lacks)
		f.routes("in", "out")
	}
}
