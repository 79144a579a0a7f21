package bindings

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

func (a *artifacts) orchestrate(name string, ports ...biztalk.LogicalPort) {
	a.Orchestrations = append(a.Orchestrations, &biztalk.Orchestration{Artifact: biztalk.Artifact{TypeName: name}, Ports: ports})
}

// directReceive takes one predicate, written as "PROPERTY OPERATOR VALUE", or none.
func directReceive(message, predicate string) biztalk.LogicalPort {
	action := biztalk.Action{Message: message}
	if words := strings.Fields(predicate); len(words) > 0 {
		action.Filter = [][]biztalk.Predicate{{{Property: words[0], Operator: words[1], Value: words[2]}}}
	}
	return biztalk.LogicalPort{Name: "In", Receive: true, Direct: true, Actions: []biztalk.Action{action}}
}

func receiving(schema string) string {
	return xmlReceive + pipelineData("ReceivePipelineData", "XmlDasmComp DocumentSpecNames="+schema)
}

func (f flow) ready(want string) {
	f.t.Helper()
	var got []string
	for _, x := range f.Flows {
		if x.Ready {
			got = append(got, x.Name)
		}
	}
	if strings.Join(got, " ") != want {
		f.t.Errorf("ready flows are %v, want %q; blockers: %v", got, want, f.Blockers)
	}
}

func (f flow) warns(text string, want bool) {
	f.t.Helper()
	if got := f.Flows[0].Warnings; strings.Contains(fmt.Sprint(got), text) != want {
		f.t.Errorf("warnings are %q; want %q: %v", got, text, want)
	}
}

func threeFlows(more ...string) File {
	return exportOf(append(more, receivePort("orders", receiving("Acme.Order"), ""), receivePort("invoices", receiving("Acme.Invoice"), ""),
		receivePort("files", "", ""), sendPort("out", "BTS.ReceivePortName exists", ""))...)
}

func TestOrchestrationHoldsOnlyFlowsThatItReads(t *testing.T) {
	for _, c := range []struct{ message, predicate, ready string }{
		{"Acme.Order", "", "invoices files"},
		{"System.Xml.XmlDocument", `BTS.ReceivePortName Equals "files"`, "orders invoices"},
		{"System.Xml.XmlDocument", `BTS.ReceivePortName Equals Acme.Names.Port`, ""},
		{"System.Xml.XmlDocument", `ErrorReport.ErrorType Equals "FailedMessage"`, "orders invoices files"},
		{"Other.Missing", "", "orders invoices files"},
	} {
		a := newArtifacts("int")
		a.orchestrate("Acme.Watch", directReceive(c.message, c.predicate))
		a.application(t, Checks{}, threeFlows()).ready(c.ready)
	}
}

func TestMissingTypeHoldsFlowsThatAcceptAnySchema(t *testing.T) {
	a := newArtifacts("int")
	a.orchestrate("Acme.Watch", directReceive("Other.Missing", ""))
	f := a.application(t, Checks{}, threeFlows(receivePort("any", xmlReceive, "")))
	f.ready("orders invoices files")
	f.routes("orders", "out", "xml.message_type=urn:a#Order")
}

func TestOrchestrationFiltersBecomeRoutes(t *testing.T) {
	a := newArtifacts("int")
	publish := biztalk.LogicalPort{Name: "Out", Direct: true, Actions: []biztalk.Action{{Operation: "Bill", Message: "Acme.Invoice"}}}
	a.orchestrate("Acme.First", directReceive("Acme.Order", "Acme.Total GreaterThanOrEquals 100"), publish)
	a.orchestrate("Acme.Second", directReceive("Acme.Invoice", `BTS.Operation Equals "Bill"`))
	f := a.application(t, Checks{}, threeFlows())
	f.ranking("orders[out first-in second-in][1 2] invoices[out][] files[out][] orchestration:Acme.First=1 orchestration:Acme.Second=1")
	f.routes("orders", "out first-in", "xml.message_type=urn:a#Order", "custom.total=100")
	f.routes("orders", "out", "xml.message_type=urn:a#Order", "custom.total=99")
	f.routes("first-out", "second-in", "xml.message_type=urn:a#Invoice")
}

func TestOrchestrationWithoutDefinitionHoldsEveryFlow(t *testing.T) {
	export := exportOf(`<Service Name="Acme.Hidden"><Ports/></Service>`, receivePort("in", "", ""), sendPort("out", fromIn, ""))
	new(artifacts).application(t, Checks{}, export).ranking("in[out][1] orchestration:Acme.Hidden=1")
	if r, _ := imported(t, Options{}, export); r.CanRun() {
		t.Error("the flow runs when only bindings are imported")
	}
	if r, _ := imported(t, Options{Unenlisted: []string{"Acme.Hidden"}}, export); !r.CanRun() {
		t.Error("an unenlisted orchestration holds the flow")
	}
}

func TestUnusableSchemaBlocksOnlyFlowsThatNameIt(t *testing.T) {
	a := newArtifacts("int")
	a.addSchema("Rows")
	envelope := a.addSchema("Rows")
	envelope.Schema.Envelope = true
	envelope.BodyXPath = "/Rows"
	f := a.convert(t, receivePort("in", xmlReceive, ""), receivePort("rows", xmlReceive, ""),
		sendPort("out", fromIn, xmlTransmit), sendPort("db", from("rows")+" && BTS.MessageType == urn:a#Rows", ""))
	f.ready("in")
	f.warns("urn:a#Rows", true)
	if types := f.Result.Files[f.steps("in", "disassemble")[0].Files[0]]; !strings.Contains(string(types), "Rows:\n  refuse: several schemas") {
		t.Errorf("types:\n%s", types)
	}
}

func TestPlanNamesTheBlockerThatFreesMost(t *testing.T) {
	f := importFlow(t, nil, receivePort("a", "", ""), receivePort("b", "", ""), receivePort("c", "", ""),
		withAdapter(sendPort("erp", from("a")+" || "+from("b"), ""), "SAP"), sendPort("odd", from("a")+" && BTS.PartyName == x || "+from("b"), ""),
		withAdapter(sendPort("mq", from("c"), ""), "MQSC"))
	if got, want := fmt.Sprint(f.Plan), "{[{adapter Replace adapters 2 3 1} {filter Rewrite filters 1 2 0}] [3] 1}"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
