package bindings

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// replaced imports a location on drive D whose pipeline has the component Acme.C, and then the others.
func replaced(t *testing.T, components, filter string, others ...biztalk.Component) flow {
	t.Helper()
	a := newArtifacts("int")
	custom := biztalk.Component{Name: "Acme.C", Properties: map[string]string{"Region": `N"E`, "Folder": `D:\old\%y`, "On": "false", "Password": "hunter2"}}
	a.design("", append([]biztalk.Component{custom}, others...)...)
	in := strings.Replace(receivePort("in", `<ReceivePipeline Name="Acme.P"/>`, ""), "/in/in/", `D:\in\`, 1)
	export, err := Read([]File{exportOf(in, sendPort("out", filter, ""))})
	if err != nil {
		t.Fatal(err)
	}
	r, err := export.ValidatedDeployment(Options{Name: "shop", Application: &a.Application, Components: []byte(components), Drives: map[string]string{"D": "/d"}}, Checks{})
	if err != nil || r.Parsed == nil {
		t.Fatalf("%v: %+v", err, r)
	}
	if strings.Contains(r.Deployment+r.Values+string(r.Components), "hunter2") {
		t.Error("a password was copied")
	}
	return flow{t, r, r.Parsed}
}

func TestComponentsFileKeepsEntriesAndGainsClasses(t *testing.T) {
	first := replaced(t, "", fromIn)
	first.lacks("in", ComponentsFile)
	filled := string(first.Components) + "  drop: true"
	replaced(t, filled, fromIn).lacks("in", "")
	if got := string(replaced(t, filled, fromIn, biztalk.Component{Name: "Acme.New"}).Components); got != filled+"\n# Used by: in\nAcme.New:\n" {
		t.Error(got)
	}
}

func TestReplacementGetsExactSettings(t *testing.T) {
	other := biztalk.Component{Name: "Acme.D", Properties: map[string]string{"Separator": "\t", "On": "${Archive}"}}
	const head = "Acme.C: {drop: true}\nAcme.D: "
	f := replaced(t, head+`{set: {A.B: "${quoted:Separator}"}}`, fromIn, other)
	if !strings.Contains(f.Result.Deployment, `"\t"`) {
		t.Errorf("the tab is missing:\n%s", f.Result.Deployment)
	}
	replaced(t, head+`{archive: /a, only_if: On}`, fromIn, other).lacks("in", "contains a variable")
}

func TestReplacements(t *testing.T) {
	for _, c := range []struct{ entry, steps, lacks string }{
		{`steps: [{step: decompress, with: {format: gzip}}], set: {A.B: "'x'"}`, "decompress(gzip) set", ""},
		{`steps: [{step: decompress}], only_if: On`, "", ""},
		{`set: {A.B: "${quoted:Regoin}"}`, "guard set", "no setting Regoin"},
		{`set: {A.B: "${quoted:Password}"}`, "guard set", "may hold a password"},
		{`archive: "${setting:Folder}"`, "guard", "own macros"},
	} {
		f := replaced(t, "Acme.C: {"+c.entry+"}", fromIn)
		f.lacks("in", c.lacks)
		f.steps("in", c.steps)
	}
	for _, entry := range []string{"drop", "{dorp: true}", "{}", "{drop: true, archive: /a}", "{set: {BTS.Operation: x}}", "{steps: [{}]}"} {
		if _, err := parseReplacements([]byte("Acme.C: " + entry)); err == nil {
			t.Errorf("%s was accepted", entry)
		}
	}
}

func TestFiltersSeeAssignedProperties(t *testing.T) {
	f := replaced(t, `Acme.C: {set: {Acme.Region: "${quoted:Region}"}}`, `Acme.Region == N"E`)
	f.lacks("in", "")
	f.routes("in", "out", `custom.region=N"E`)
	if got := fmt.Sprint(f.steps("in", "set")[0].With); got != `map[properties:map[region:"N\"E"]]` {
		t.Error(got)
	}
}

func TestArchivesGetTheOriginals(t *testing.T) {
	const byYear = `Acme.C: {archive: "${setting:Folder}", replace: {"%y": "{{now:2006}}"}}`
	xml := biztalk.Component{Name: "XmlDasmComp"}
	replaced(t, byYear, fromIn).routes("in", "out in-archive")
	moved := replaced(t, byYear, fromIn, xml)
	moved.ranking("in[out][]")
	if got := moved.ReceiveLocations["in"].Endpoint["move_to"]; got != "/d/old/{{now:2006}}" {
		t.Errorf("move_to is %v", got)
	}
	replaced(t, `Acme.C: {archive: 'E:\old'}`, fromIn, xml).lacks("in", "or_history")
	replaced(t, `Acme.C: {archive: 'E:\old', or_history: true}`, fromIn, xml).lacks("in", "")
}

func TestPortWarnsOfBizTalkReadingItsFolder(t *testing.T) {
	for mask, want := range map[string]bool{"*.*": true, "*.xml": false} {
		reader := strings.Replace(receivePort("next", "", ""), "/in/next/*", "/OUT/out/"+mask, 1)
		importFlow(t, nil, receivePort("in", "", ""), reader, sendPort("out", fromIn, "")).warns("takes this port's temporary", want)
	}
}

func TestDiscardedFailuresAreSuspended(t *testing.T) {
	f := importFlow(t, nil, receivePort("in", "", routeFailures), sendPort("out", fromIn, ""), withAdapter(sendPort("bin", "ErrorReport.FailureCode == 1", ""), "NULL"))
	f.ranking("in[out][]")
	f.warns("NULL port", true)
}

func TestXMLFlowsFromBindingsAloneRunUnconfirmed(t *testing.T) {
	r, d := imported(t, Options{}, exportOf(receivePort("in", xmlReceive, ""), sendPort("out", fromIn, xmlTransmit)))
	f := flow{t, r, d}
	f.lacks("in", "")
	f.steps("out", "")
	f.ready("")
	f.warns("only the schemas show", true)
}

func TestUnfinishedValidationFailsTheImport(t *testing.T) {
	export, err := Read([]File{exportOf(sendPort("out", fromIn, ""))})
	if err != nil {
		t.Fatal(err)
	}
	file := config.AdapterFacts{SendSchema: []byte(`{"type": "object"}`)}
	file.Check = func(context.Context, bool, []byte) ([]config.Problem, error) { return nil, context.Canceled }
	if _, err := export.ValidatedDeployment(Options{}, Checks{Adapters: map[string]config.AdapterFacts{"file": file}}); err == nil {
		t.Error("the import succeeded without the port")
	}
}

func TestDroppedComponentStarvesNoSubscriber(t *testing.T) {
	for _, filter := range []string{"Acme.Region == N", fromIn + " && BTS.MessageType == urn:a#Order"} {
		replaced(t, "Acme.C: {drop: true}", fromIn+" || "+filter).lacks("in", "no longer sets")
	}
}

func TestUnescapedSettingsAreRead(t *testing.T) {
	port := `<SendPort Name="out"><PrimaryTransport><Address>https://erp.example</Address><TransportType Name="WCF-WebHttp"/><TransportTypeData><CustomProps>
<EndpointBehaviorConfiguration><behavior><oauth/></behavior></EndpointBehaviorConfiguration></CustomProps></TransportTypeData></PrimaryTransport></SendPort>`
	importFlow(t, nil, port).lacks("out", "behaviors")
}
