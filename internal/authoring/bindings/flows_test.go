package bindings

import (
	"errors"
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// ranking checks the flows, written as NAME[PORTS][BLOCKERS], and the blockers, as KIND:SUBJECT=FLOWS.
func (f flow) ranking(want string) {
	f.t.Helper()
	var got []string
	for _, x := range f.Flows {
		got = append(got, fmt.Sprintf("%s%v%v", x.Name, x.Ports, x.Blockers))
		if x.Ready != (len(x.Blockers) == 0) || x.Ready != f.ReceiveLocations[x.Location].Enabled {
			f.t.Errorf("flow %+v contradicts its blockers or its location", x)
		}
	}
	for _, b := range f.Blockers {
		got = append(got, fmt.Sprintf("%s:%s=%d", b.Kind, b.Subject, b.Flows))
	}
	if text := strings.Join(got, " "); text != want {
		f.t.Errorf("got  %s\nwant %s", text, want)
	}
}

func (a *artifacts) application(t *testing.T, checks Checks, files ...File) flow {
	t.Helper()
	export, err := Read(files)
	if err != nil {
		t.Fatal(err)
	}
	r, err := export.ValidatedDeployment(Options{Name: "shop", Application: &a.Application}, checks)
	if err != nil || r.Parsed == nil {
		t.Fatalf("%v: %+v", err, r)
	}
	return flow{t, r, r.Parsed}
}

func from(port string) string { return "BTS.ReceivePortName == " + port }

func TestBlockersAreRankedByFlows(t *testing.T) {
	f := importFlow(t, nil, receivePort("a", "", ""), receivePort("b", "", ""), receivePort("c", "", ""),
		withAdapter(sendPort("erp", from("a"), ""), "SAP"), withAdapter(sendPort("erp2", from("a"), ""), "SAP"), withAdapter(sendPort("mq", from("a"), ""), "MQSC"),
		sendPort("copy", from("b"), withAdapter(backupToDisk, "SAP")), sendPort("out", from("c"), ""), withAdapter(sendPort("idle", "", ""), "Siebel"))
	f.ranking("a[erp erp2 mq][1 2] b[copy copy-backup][1] c[out][] adapter:SAP=2 adapter:MQSC=1")
	if got := f.FlowCount(); got != "1 of 3 flows ready" {
		t.Error(got)
	}
}

func TestBlockedPortHoldsOnlyLocationsWithItsType(t *testing.T) {
	only := func(settings string) string {
		return xmlReceive + pipelineData("ReceivePipelineData", "XmlDasmComp DocumentSpecNames=Acme.Order "+settings)
	}
	newArtifacts("string").convert(t, receivePort("orders", only(""), ""), receivePort("mapped", only(""), transforms("Acme.Bill")),
		receivePort("any", xmlReceive, ""), receivePort("lenient", only("AllowUnrecognizedMessage=true"), ""),
		sendPort("out", "BTS.MessageType == urn:a#Order", ""), withAdapter(sendPort("erp", "BTS.MessageType == urn:a#Invoice", ""), "SAP"),
	).ranking("orders[out][] mapped[erp][1] any[out erp][1] lenient[out erp][1] adapter:SAP=3")
}

func TestOrchestrationPortsBecomeQueues(t *testing.T) {
	const service = `<Service Name="Acme.Approve"><Ports><Port Name="In"><ReceivePortRef Name="in"/></Port><Port Name="Out"><SendPortRef Name="out"/></Port></Ports></Service>`
	a := newArtifacts("string")
	batch := a.addSchema("Batch")
	batch.Schema.Envelope, batch.BodyXPath = true, "/Batch"
	// The second export must not add a second set of queues.
	f := a.application(t, Checks{}, exportOf(service, receivePort("in", "", ""), sendPort("out", "", ""), sendPort("audit", "BTS.ReceivePortName exists", "")), exportOf(service))
	f.ranking("in[audit approve-in out][1] orchestration:Acme.Approve=1")
	f.routes("approve-out", "out")
	f.steps("approve-in", "")
	if got := fmt.Sprint(f.SendPorts["approve-in"].Endpoint, f.ReceiveLocations["approve-out"].Endpoint); got != "map[broker:embedded: queue:shop-approve-in] map[broker:embedded: queue:shop-approve-out]" {
		t.Error(got)
	}
	if types := f.Result.Files[f.steps("approve-out", "disassemble")[0].Files[0]]; strings.Contains(string(types), "/Batch") {
		t.Errorf("an envelope from the program would be split:\n%s", types)
	}
}

func TestDirectPortInAnAssemblyHoldsLocations(t *testing.T) {
	a := newArtifacts("string")
	a.Orchestrations = []*biztalk.Orchestration{{Artifact: biztalk.Artifact{TypeName: "Acme.Watch"}, Ports: []biztalk.LogicalPort{{Name: "In", Receive: true, Direct: true}}}}
	a.application(t, Checks{}, exportOf(receivePort("in", xmlReceive, ""), sendPort("out", fromIn, ""))).ranking("in[out watch-in][1] orchestration:Acme.Watch=1")
}

func TestInvalidStepBlocksOnlyItsFlows(t *testing.T) {
	refuseMaps := Checks{Step: func(s config.Step, _ map[string][]byte) error {
		return map[string]error{"xslt": errors.New("syntax error")}[s.Step]
	}}
	f := newArtifacts("string").application(t, refuseMaps, exportOf(receivePort("a", xmlReceive, ""), receivePort("b", "", ""),
		sendPort("mapped", from("a"), transforms("Acme.Bill")+backupToDisk), sendPort("plain", from("b"), "")))
	f.ranking("a[mapped mapped-backup][1] b[plain][] invalid:maps/Acme.Bill.xsl=1")
	f.steps("mapped", "guard supply assemble")
	f.lacks("mapped", "syntax error")
}

func TestInvalidEndpointIsLeftOut(t *testing.T) {
	anything := []byte(`{"type": "object"}`)
	onlyFiles := Checks{Adapters: map[string]config.AdapterFacts{"file": {ReceiveSchema: anything, SendSchema: anything,
		Steps: []config.StepFacts{{Name: "filter", Schema: anything}}}}}
	f := new(artifacts).application(t, onlyFiles, exportOf(receivePort("a", "", ""), receivePort("b", "", ""),
		withAdapter(sendPort("junk", from("a"), ""), "NULL"), sendPort("all", "BTS.ReceivePortName exists", "")))
	f.ranking("a[junk all][1] b[all][] invalid:send port junk=1")
}

func TestDefaultsReachNothingThatBizTalkUses(t *testing.T) {
	f := new(artifacts).application(t, Checks{}, estate(t))
	local, err := config.ParseDeployment(AppFile, []byte(f.Result.Deployment), config.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	check := func(adapter string, endpoint map[string]any) {
		for key, value := range endpoint {
			if text := fmt.Sprint(value); slices.Contains([]string{"address", "url", "broker", "proxy"}, key) && !strings.Contains(text, ".invalid") && text != "embedded:" ||
				adapter == "file" && key == "directory" && !strings.HasPrefix(text, "data/") {
				t.Errorf("%s defaults to %s", key, text)
			}
		}
	}
	for _, l := range local.ReceiveLocations {
		check(l.Adapter, l.Endpoint)
	}
	for _, p := range local.SendPorts {
		check(p.Adapter, p.Endpoint)
	}
	_, plain := imported(t, Options{}, estate(t))
	for name, p := range plain.SendPorts {
		if got, want := fmt.Sprint(f.SendPorts[name].Endpoint), fmt.Sprint(p.Endpoint); got != want {
			t.Errorf("with its values, %s has %s, want %s", name, got, want)
		}
	}
}

func TestURLVariablesUsePromotedProperties(t *testing.T) {
	port := func(property string) string {
		return `<SendPort Name="out"><PrimaryTransport><Address>https://erp.example</Address><TransportType Name="WCF-WebHttp"/><TransportTypeData><CustomProps><HttpMethodAndUrl>` +
			html.EscapeString(`<M><Operation Method="PUT" Url="/sum/{n}"/></M>`) + `</HttpMethodAndUrl><VariablePropertyMapping>` +
			html.EscapeString(`<M><Variable Name="N" PropertyName="`+property+`"/></M>`) +
			`</VariablePropertyMapping></CustomProps></TransportTypeData></PrimaryTransport><Filter>` + filterXML(fromIn) + `</Filter></SendPort>`
	}
	f := newArtifacts("string").convert(t, receivePort("in", xmlReceive, ""), port("Total"))
	if f.lacks("in", ""); f.SendPorts["out"].Endpoint["url"] != "https://erp.example/sum/{{custom.total}}" {
		t.Error(f.SendPorts["out"].Endpoint)
	}
	newArtifacts("string").convert(t, receivePort("in", xmlReceive, ""), port("Other")).lacks("out", "URL variable {n}")
}

func TestOnlyAnMSIsOwnBindingsOverrideIt(t *testing.T) {
	exported := &biztalk.BindingFile{Origin: "a.msi!1", Exported: true, Content: exportOf(sendPort("out", fromIn, "")).Data}
	for origin, overrides := range map[string]bool{"a.msi!2": true, "b.msi!2": false, "loose.xml": false} {
		x, err := ReadApplication([]*biztalk.BindingFile{exported, {Origin: origin, Content: exportOf(sendPort("out", fromIn, routeFailures)).Data}}, "")
		if (err == nil) != overrides || overrides && (len(x.ports) != 1 || !x.ports[0].routesFailures) {
			t.Errorf("%s: %v", origin, err)
		}
	}
}

// Otherwise, a saved values file could switch on the wrong flow after another import.
func TestSwitchesKeepTheirNames(t *testing.T) {
	long := strings.Repeat("x", 48)
	for _, filter := range []string{from(long + "b"), "BTS.ReceivePortName exists"} {
		f := new(artifacts).application(t, Checks{}, exportOf(receivePort(long+"a", "", ""), receivePort(long+"b", "", ""), sendPort("out", filter, "")))
		if !strings.Contains(f.Values, long+"b_enabled: true") {
			t.Error(f.Values)
		}
	}
}

func TestSkippedLocationHasItsPortsAndTheirBlockers(t *testing.T) {
	importFlow(t, nil, withAdapter(receivePort("a", "", ""), "Schedule"), withAdapter(sendPort("erp", from("a"), ""), "SAP"), sendPort("copy", from("a"), "")).
		ranking("a[erp copy][1 2] adapter:SAP=1 adapter:Schedule=1")
}

func TestSubscriberByTypeBlocksItsOnlyPossibleSource(t *testing.T) {
	in, archive := receivePort("in", xmlReceive, ""), sendPort("archive", fromIn, "")
	erp := withAdapter(sendPort("erp", "BTS.MessageType == urn:a#Invoice", ""), "SAP")
	bare := receivePort("bare", xmlReceive, "")
	a := newArtifacts("string")
	a.convert(t, in, archive, erp).ready("")
	a.convert(t, in, archive, erp, bare).ready("in")
	a.convert(t, in, archive, erp, spare(bare)).ready("")
	a.convert(t, in, archive, erp, bare, sendPort("orders", "BTS.MessageType == urn:a#Order", "")).ready("")
	a.convert(t, in, archive, sendPort("other", "BTS.MessageType == urn:a#NotImported", "")).ready("")
}

func TestSubscriberByTypeDoesNotBlockALocationWithItsOwn(t *testing.T) {
	f := newArtifacts("string").convert(t, receivePort("orders", xmlReceive, ""), sendPort("out", from("orders"), ""),
		receivePort("invoices", receiving("Acme.Invoice"), ""), withAdapter(sendPort("erp", "BTS.MessageType == urn:a#Invoice", ""), "SAP"),
		sendPort("faults", "BTS.MessageType == http://schemas.xmlsoap.org/soap/envelope/#Fault", ""))
	f.ready("orders")
	steps := f.ReceiveLocations["orders"].Steps
	if when := steps[len(steps)-1].When; when != hasType("urn:a#Invoice") {
		t.Errorf("the last step applies when %s; want it to fail invoices", when)
	}
	if got := fmt.Sprint(f.Flows[0].Warnings); !strings.Contains(got, "#Invoice") || !strings.Contains(got, "#Fault") {
		t.Errorf("the warnings lack a type: %s", got)
	}
}

func TestDoubtfulSourcesAreNotReady(t *testing.T) {
	masked := receivePort("a", "<ReceiveLocationTransportTypeData>"+sqlProperties("FileMask", "*.xml")+"</ReceiveLocationTransportTypeData>", "")
	importFlow(t, nil, masked, sendPort("out", from("a"), "")).lacks("a", "different masks")

	file := config.AdapterFacts{
		ReceiveSchema: []byte(`{"x-fairlead-reads": {"directory": "directory"}}`), SendSchema: []byte(`{}`),
		Source: func(map[string]any) string { return "" },
	}
	rival := strings.Replace(receivePort("b", "", ""), "/in/b/", "/in/a/b", 1)
	export := exportOf(receivePort("a", "", ""), rival, receivePort("c", "", ""), sendPort("out", "BTS.ReceivePortName exists", ""))
	file.Steps = []config.StepFacts{{Name: "filter", Schema: []byte(`{}`)}}
	new(artifacts).application(t, Checks{Adapters: map[string]config.AdapterFacts{"file": file}}, export).ready("c")
}
