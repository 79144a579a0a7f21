package bindings

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// Enabling the location would consume messages that BizTalk also gave to the second subscriber.
func TestNoEnabledLocationBypassesASubscriber(t *testing.T) {
	second := sendPort("second", fromIn, "")
	group := func(member string) string {
		return `<DistributionList Name="g"><SendPorts><SendPortRef Name="` + member + `"/></SendPorts><Filter>` + filterXML(fromIn) + `</Filter></DistributionList>`
	}
	for name, c := range map[string]struct {
		parts []string
		// everywhere means that the subscription could also match the other location.
		everywhere bool
	}{
		"unsupported adapter":   {parts: []string{withAdapter(second, "SAP")}},
		"two-way":               {parts: []string{strings.Replace(second, ">", ` IsTwoWay="true">`, 1)}},
		"dynamic":               {parts: []string{strings.Replace(second, ">", ` IsStatic="false">`, 1)}},
		"unsupported backup":    {parts: []string{sendPort("second", fromIn, withAdapter(backupToDisk, "SAP"))}},
		"unsupported statement": {parts: []string{sendPort("second", fromIn+" && BTS.SourcePartyID == 1", "")}},
		"by message type":       {parts: []string{withAdapter(sendPort("second", "BTS.MessageType == Order", ""), "SAP")}},
		"XML of an EDI schema":  {parts: []string{sendPort("second", "BTS.MessageType == urn:edi#X12_00401_850", `<TransmitPipeline Name="EdiSend"/>`)}},
		"member of a group":     {parts: []string{withAdapter(sendPort("second", "", ""), "SAP"), group("second")}},
		"member in other file":  {parts: []string{group("second")}},
		"incomplete error port": {parts: []string{sendPort("second", fromIn, routeFailures), sendPort("errors", "ErrorReport.SendPortName == second", transforms("M"))}},
		"orchestration":         {parts: []string{`<Service Name="second"><Ports><Port><ReceivePortRef Name="in"/></Port></Ports></Service>`}},
		"direct binding":        {[]string{`<Service Name="second"><Ports><Port Modifier="2" BindingOption="3"/></Ports></Service>`}, true},
		"any location":          {[]string{sendPort("second", "BTS.SourcePartyID == 1", "")}, true},
		"variable":              {[]string{sendPort("second", "BTS.ReceivePortName == ${Port}", "")}, true},
		"broken filter":         {[]string{strings.Replace(second, filterXML(fromIn), "&lt;Filter", 1)}, true},
	} {
		t.Run(name, func(t *testing.T) {
			f := importFlow(t, nil, append(c.parts, receivePort("in", xmlReceive, ""), receivePort("other", "", ""), sendPort("first", "BTS.ReceivePortName exists", ""))...)
			f.lacks("in", "second")
			f.lacks("other", map[bool]string{true: "second"}[c.everywhere])
			f.lacks("first", "")
		})
	}
}

func TestImportsWithoutRoutesValidate(t *testing.T) {
	f := importFlow(t, nil, receivePort("in", "", ""), sendPort("out", "", ""), withAdapter(receivePort("erp", "", ""), "SAP"))
	f.lacks("in", "no imported send port subscribes")
	f.routes("in", "")
	f.steps("out", "")
	summary := strings.Join(f.Summary(), "\n")
	for _, want := range []string{"0 of 3 endpoints complete.", "receive location erp is incomplete:\n  skipped: there is no adapter for SAP"} {
		if !strings.Contains(summary, want) {
			t.Errorf("want %q in\n%s", want, summary)
		}
	}
	importFlow(t, nil, withAdapter(receivePort("erp", "", ""), "SAP")).lacks("erp", "skipped")
	if got := importFlow(t, nil).Summary(); !strings.Contains(got[0], "no receive locations or send ports") {
		t.Errorf("got %q", got)
	}
}

func TestEveryMacroThatChangesIsReported(t *testing.T) {
	for macro, complete := range map[string]bool{
		"%MessageID%": true, "%datetime%": true, "%time%": true, "%datetime_bts2000%": false, "%datetime.tz%": false, "%time.tz%": false,
		"%SourceParty%": false, "%DestinationParty%": false, "%SourcePartyQualifier%": false, "%Custom.Name%": false,
	} {
		f := importFlow(t, nil, receivePort("in", "", ""), strings.Replace(sendPort("out", fromIn, ""), "%MessageID%", macro, 1))
		noted := slices.ContainsFunc(f.Notes, func(n Note) bool { return strings.HasPrefix(n.Text, macro) })
		name := fmt.Sprint(f.SendPorts["out"].Endpoint["name"])
		if !noted || strings.Contains(name, "%") || f.ReceiveLocations["in"].Enabled != complete {
			t.Errorf("%s became %s; notes: %v", macro, name, f.Notes)
		}
	}
}

func TestSettingsThatChangeBehaviorAreReported(t *testing.T) {
	settings := func(adapter, xml string) string {
		return strings.Replace(sendPort("out", fromIn, ""), `<TransportType Name="FILE"/>`, `<TransportType Name="`+adapter+`"/><TransportTypeData><CustomProps>`+xml+`</CustomProps></TransportTypeData>`, 1)
	}
	for want, port := range map[string]string{
		"Novel (true)":              settings("FILE", `<Novel vt="11">-1</Novel>`),
		"text came from file a.txt": settings("SMTP", `<EmailBodyFile>a.txt</EmailBodyFile>`),
		"also attaches the message": settings("SMTP", `<EmailBodyText>Done</EmailBodyText>`),
		"encryptionAlgorithm (RC4)": settings("MSMQ", `<encryptionAlgorithm>RC4</encryptionAlgorithm>`),
		"$(Out) is a build":         strings.Replace(sendPort("out", fromIn, ""), "/out/", "/$(Out)/", 1),
	} {
		importFlow(t, nil, receivePort("in", "", ""), port).lacks("out", want)
	}
	importFlow(t, nil, receivePort("in", "", "<Authentication>1</Authentication>"), sendPort("out", fromIn, "")).lacks("in", "known parties")
}

func TestOrderingStaysValid(t *testing.T) {
	const ordered = "<OrderedDelivery>true</OrderedDelivery><StopSendingOnFailure>true</StopSendingOnFailure>"
	parts := []string{receivePort("in", xmlReceive, ""), receivePort("raw", "", ""), sendPort("orders", "BTS.MessageType == Order", ordered)}
	f := importFlow(t, nil, append(parts, sendPort("out", "BTS.ReceivePortName == raw", ""))...)
	if in, raw := f.ReceiveLocations["in"], f.ReceiveLocations["raw"]; !in.Ordered || f.SendPorts["orders"].OnFailure != "hold" || raw.OnFailure == "hold" {
		t.Errorf("got %+v and %+v", in, raw)
	}
	importFlow(t, nil, append(parts, sendPort("out", fromIn, backupToDisk))...).lacks("orders", "ordered delivery was dropped")

	queue := withAdapter(receivePort("in", `<ReceiveLocationTransportTypeData><CustomProps><serialProcessing>true</serialProcessing></CustomProps></ReceiveLocationTransportTypeData>`, ""), "MSMQ")
	if f := importFlow(t, nil, queue, sendPort("out", fromIn, "")); !f.ReceiveLocations["in"].Ordered {
		t.Error("a queue with ordered processing is not ordered")
	}
	importFlow(t, nil, queue, sendPort("out", fromIn, backupToDisk)).lacks("in", "ordered delivery was dropped")
}

func TestQueuesOnDifferentMachinesStayApart(t *testing.T) {
	queue := func(name string) string {
		return strings.Replace(withAdapter(sendPort(name, fromIn, ""), "MSMQ"), "%MessageID%.xml", "orders", 1)
	}
	f := importFlow(t, nil, receivePort("in", "", ""), queue("a"), queue("b"))
	f.lacks("a", "")
	f.lacks("b", "another MSMQ address")
	if a, b := f.SendPorts["a"].Endpoint["stream"], f.SendPorts["b"].Endpoint["stream"]; a == b {
		t.Errorf("both ports use stream %v", a)
	}
}

func TestLargeImportsDropComments(t *testing.T) {
	r := &Result{Deployment: "# head\nsend_ports:\n" + strings.Repeat("  # note\n", maxDeployment/8) + "  out: {}\n"}
	if r.fit(); r.Deployment != "# head\nsend_ports:\n  out: {}\n" || len(r.Notes) != 1 {
		t.Errorf("got %.100q and %v", r.Deployment, r.Notes)
	}
}

// largeExport has filters that name one location, and filters that match every location or failure.
func largeExport(n int) File {
	var parts []string
	for i := range n {
		name := fmt.Sprint("p", i)
		parts = append(parts, receivePort(name, xmlReceive, routeFailures),
			sendPort(name, "BTS.ReceivePortName == "+name+" || BTS.MessageType == "+name+" && Acme."+name+" exists", transforms(name)+routeFailures),
			sendPort("same name", "ErrorReport.ErrorType exists", ""))
	}
	return exportOf(parts...)
}

func allocatedByImport(t testing.TB, f File) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	export, err := Read([]File{f})
	if err == nil {
		_, err = export.Deployment(Options{})
	}
	if err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestImportAllocatesLinearly(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: imports a thousand endpoints")
	}
	if few, many := allocatedByImport(t, largeExport(40)), allocatedByImport(t, largeExport(320)); many > 10*few {
		t.Errorf("8 times the endpoints allocate %d bytes instead of %d", many, few)
	}
}

func BenchmarkImport(b *testing.B) {
	for _, n := range []int{1000, 4000} {
		f := largeExport(n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				allocatedByImport(b, f)
			}
		})
	}
}
