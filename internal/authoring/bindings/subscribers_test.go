package bindings

import (
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestOperationFilterHoldsItsLocation(t *testing.T) {
	in := webLocation("in", "WCF-WebHttp", "/a", basicLogin+`|HttpMethodAndUrl=<M><Operation Name="Add" Method="POST"/></M>`, "")
	for filter, lacks := range map[string]string{
		"BTS.Operation == Add": "erp", fromIn + " && BTS.Operation != Get": "erp", "BTS.Operation == Other": "",
	} {
		f := importFlow(t, nil, in, receivePort("files", "", ""), sendPort("all", "BTS.ReceivePortName exists", ""), sendPort("erp", filter, ""))
		f.lacks("in", lacks)
		f.lacks("files", "")
	}
}

func TestReadyFlowsDiscardNoResponses(t *testing.T) {
	in, out := receivePort("in", "", ""), twoWay(webPort("out", "HTTP", "https://erp.example", "", fromIn, ""))
	importFlow(t, nil, in, out).lacks("out", "would be discarded")
	importFlow(t, nil, in, out, sendPort("a", "BTS.SPName == out", ""), sendPort("b", "BTS.SPID == {1}", "")).lacks("out", "only some responses")
	f := importFlow(t, nil, in, out, sendPort("store", "BTS.InboundTransportLocation == https://erp.example", ""))
	if f.lacks("in", ""); fmt.Sprint(f.SendPorts["out"].ResponseTo) != "[store]" {
		t.Error(f.Result.Deployment)
	}
}

func TestPaddedFilterValueMatchesPaddedField(t *testing.T) {
	f := importFlow(t, nil, receivePort("in", xmlReceive, ""), sendPort("out", "Acme.Code == A  ", ""))
	f.routes("in", "out", "custom.code=A  ")
	f.routes("in", "out", "custom.code=A")
}

func TestInvalidEndpointInBindingsBlocksOnlyItsFlow(t *testing.T) {
	x, err := Read([]File{exportOf(receivePort("a", "", ""), receivePort("b", "", ""),
		webPort("bad", "FILE", "/out/{{x", "", from("a"), ""), sendPort("good", from("b"), ""))})
	if err != nil {
		t.Fatal(err)
	}
	anything := []byte(`{"type": "object"}`)
	send := []byte(`{"type": "object", "properties": {"name": {"type": "string", "pattern": "xml$", "examples": ["{{fairlead.id}}.xml"]}}}`)
	r, err := x.ValidatedDeployment(Options{}, Checks{Adapters: map[string]config.AdapterFacts{"file": {ReceiveSchema: anything, SendSchema: send}}})
	if err != nil || r.Parsed == nil {
		t.Fatalf("%v: %+v", err, r)
	}
	flow{t, r, r.Parsed}.ranking("a[bad][1] b[good][] invalid:send port bad=1")
}

func TestEmptyServiceIsNotAnOrchestration(t *testing.T) {
	importFlow(t, nil, "<Service />", receivePort("in", "", ""), sendPort("out", fromIn, "")).lacks("in", "")
}
