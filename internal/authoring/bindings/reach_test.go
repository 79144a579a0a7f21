package bindings

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

func (f flow) reaches(port string, want bool) {
	f.t.Helper()
	if got := f.Flows[0].Ports; slices.Contains(got, port) != want {
		f.t.Errorf("the flow reaches %v; want %s: %v", got, port, want)
	}
}

func TestOrchestrationPromotesOnlyBySchemaOrCorrelation(t *testing.T) {
	for _, correlated := range []bool{false, true} {
		a := newArtifacts("int")
		a.addSchema("Note")
		publish := biztalk.LogicalPort{Name: "Out", Direct: true, Actions: []biztalk.Action{{Operation: "Bill", Message: "Acme.Note", Correlated: correlated}}}
		a.orchestrate("Acme.First", directReceive("Acme.Order", ""), publish)
		f := a.application(t, Checks{}, threeFlows(sendPort("large", "BTS.Operation == Bill && Acme.Total == 1", "")))
		f.reaches("large", correlated)
	}
}

func TestBlockedDecoderAddsNoSubscribers(t *testing.T) {
	// An unknown component could choose the disassembler's schema.
	for decoder, want := range map[string]bool{"MIME_SMIME_Decoder": false, "Acme.Unknown": true} {
		a := newArtifacts("int")
		a.design("", biztalk.Component{Name: decoder}, biztalk.Component{Name: "XmlDasmComp", Properties: map[string]string{"DocumentSpecNames": "Acme.Order"}})
		in := withAdapter(receivePort("in", `<ReceivePipeline Name="Acme.P"/>`, ""), "POP3")
		f := a.application(t, Checks{}, exportOf(in, sendPort("out", fromIn, ""), sendPort("bills", "BTS.MessageType == urn:a#Invoice", "")))
		f.reaches("bills", want)
	}
}
