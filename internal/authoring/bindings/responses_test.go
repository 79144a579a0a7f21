package bindings

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/route"
)

func (f flow) responseSteps(port, want string) {
	f.t.Helper()
	var got []string
	for _, s := range f.SendPorts[port].ResponseSteps {
		if s.Step == "soap" {
			s.Step = fmt.Sprint(s.With["action"])
		}
		got = append(got, s.Step)
	}
	if strings.Join(got, " ") != want {
		f.t.Errorf("response steps of %s: got %v, want %s", port, got, want)
	}
}

func soapService(name, filter, more string) string {
	return twoWay(webPort(name, "WCF-BasicHttp", "https://erp.example/"+name, "", filter, more))
}

func TestRepliesGetTheirMapsAndEnvelope(t *testing.T) {
	in := twoWay(webLocation("in", "WCF-BasicHttp", "/S.svc", basicLogin, `<OutboundTransforms><Transform FullName="Acme.Bill"/></OutboundTransforms>`))
	out := soapService("out", fromIn, xmlReceive)
	f := newArtifacts("int").convert(t, in, out)
	f.lacks("in", "")
	f.steps("in", "soap")
	f.steps("out", "soap")
	f.responseSteps("out", "unwrap disassemble xslt assemble reply")

	newArtifacts("int").convert(t, in, out, sendPort("store", "BTS.SPName == out", "")).lacks("out", "different forms")
}

func TestMappedResponsesReachTheNextService(t *testing.T) {
	first := soapService("first", fromIn, xmlReceive+`<InboundTransforms><Transform FullName="Acme.Bill"/></InboundTransforms>`)
	second := soapService("second", "BTS.MessageType == urn:a#Invoice", xmlReceive)
	f := newArtifacts("int").convert(t, receivePort("in", "", ""), first, second, sendPort("store", "BTS.SPName == second", ""))
	f.lacks("in", "")
	if r := f.SendPorts["first"].ResponseRoutes; len(r) != 1 || r[0].When != hasType("urn:a#Invoice") || r[0].To[0] != "second" {
		t.Errorf("got response routes %+v", r)
	}
}

func TestResponsesAreNotRoutedByTheRequestsProperties(t *testing.T) {
	f := newArtifacts("int").convert(t, receivePort("in", xmlReceive, ""), soapService("out", fromIn, xmlReceive), sendPort("store", "Acme.Total exists", ""))
	r := f.SendPorts["out"].ResponseRoutes[0]
	table, err := route.Compile([]route.Rule{{When: r.When, To: r.To}})
	if err != nil {
		t.Fatal(err)
	}
	property := strings.Split(r.When, `"`)[1]
	for kind, want := range map[string]int{"urn:a#Order": 1, "urn:a#Invoice": 0} {
		if got, _ := table.Route(route.Message{Context: map[string]string{messageType: kind, property: "1"}}); len(got) != want {
			t.Errorf("%s goes to %v with %s", kind, got, r.When)
		}
	}
}

func TestCustomPortsWithBasicHTTPBinding(t *testing.T) {
	const binding = `BindingConfiguration=<binding sendTimeout="00:05:00"><security mode="Transport"><transport clientCredentialType="Basic"/></security></binding>`
	const bodyPath = "BindingType=basicHttpBinding|InboundBodyLocation=UseBodyPath|InboundBodyPathExpression=/*[local-name()='Result']"
	for settings, lacks := range map[string]string{bodyPath: "", bodyPath + "/*[local-name()='Part']": "whole body", "BindingType=customBinding": "check its SOAP version"} {
		out := twoWay(webPort("out", "WCF-Custom", "https://erp.example/S", binding+"|"+settings, fromIn, ""))
		f := importFlow(t, nil, receivePort("in", "", ""), out, sendPort("store", "BTS.SPName == out", ""))
		f.lacks("out", lacks)
		f.has(f.SendPorts["out"].Endpoint, "auth:basic")
		f.has(f.SendPorts["out"].Endpoint, "soap:1.1 timeout:5m")
	}
}

func TestVariableInAFilterCanNameAnyEndpoint(t *testing.T) {
	importFlow(t, nil, receivePort("in", "", ""), soapService("out", fromIn, ""),
		sendPort("all", "BTS.SPName == out", ""), sendPort("copy", "BTS.SPName == ${Service}", "")).lacks("out", "contains a variable")
	importFlow(t, nil, receivePort("in", "", routeFailures), sendPort("out", fromIn, ""),
		sendPort("errors", "ErrorReport.ReceivePortName == ${Port}", "")).lacks("in", "failed messages went to send port errors")
	if !mayMatch(filterGroup{{typeProperty, "==", "${Type}"}}, []string{"Order"}) {
		t.Error("a variable must match any response type")
	}
}
