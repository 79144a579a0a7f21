package bindings

import (
	"fmt"
	"strings"
	"testing"
)

func withComponents(t *testing.T, components string, parts ...string) flow {
	t.Helper()
	r, d := imported(t, Options{Components: []byte(components), PlainXML: true}, exportOf(parts...))
	return flow{t, r, d}
}

func customReceive(components ...string) string {
	return `<ReceivePipeline Name="Acme.Custom"/>` + pipelineData("ReceivePipelineData", components...)
}

const assignments = `
Acme.SetRegion: {set: {Acme.Region: "'EU'"}}
Acme.SetOther: {set: {Acme.Other: "'x'"}}
Acme.Log: {drop: true}`

func TestAssignedPropertiesBelongToTheirPipeline(t *testing.T) {
	regional := receivePort("regional", customReceive("Acme.SetRegion"), "")
	in := receivePort("in", customReceive("Acme.SetOther"), "")
	out := sendPort("out", fromIn, "")
	withComponents(t, assignments, regional, in, out, sendPort("eu", "Acme.Region == EU", "")).ranking("regional[eu][] in[out][]")

	eu := sendPort("eu", fromIn+" && Acme.Region == EU", "")
	withComponents(t, assignments, regional, in, out, eu).lacks("in", "no longer sets")
	in = receivePort("in", customReceive("Acme.Log", "XmlDasmComp"), "")
	withComponents(t, assignments, regional, in, out, eu).lacks("in", "no longer sets")
}

func TestResponsesAreRoutedByAssignedProperties(t *testing.T) {
	for _, c := range []struct {
		component, filter, lacks string
		routes                   int
	}{
		{"Acme.SetRegion", "Acme.Region == EU", "", 1},
		{"Acme.SetRegion", "BTS.SPName == out && Acme.Region == EU", "", 1},
		{"Acme.SetOther", "Acme.Region == EU", "", 0},
		{"Acme.Log", "Acme.Unknown == EU", "do not set Acme.Unknown", 0},
	} {
		f := withComponents(t, assignments, receivePort("in", "", ""), soapService("out", fromIn, customReceive(c.component)),
			sendPort("all", "BTS.SPName == out", ""), sendPort("eu", c.filter, ""))
		f.lacks("out", c.lacks)
		if got := f.SendPorts["out"].ResponseRoutes; len(got) != c.routes {
			t.Errorf("%+v: got routes %+v", c, got)
		}
	}
}

func TestSecretsOfReplacementsAreListed(t *testing.T) {
	f := replaced(t, `Acme.C: {steps: [{step: pgp, with: {a: "${secret:my_key}", b: ["${secret:my_key}", "$${secret:text}"]}}]}`, fromIn)
	if got := fmt.Sprint(f.Result.Secrets); got != "[{my_key the replacement of Acme.C}]" {
		t.Error(got)
	}
}

func TestFlowsWarnOfSubscribersThatGetNothing(t *testing.T) {
	const rename = `Acme.C: {set: {FILE.ReceivedFileName: "'a.xml'"}}`
	for filter, want := range map[string]string{
		"FILE.ReceivedFileName == a.xml": "original file name",
		"BTS.MessageType == Order":       "have no type",
		"BTS.AckSendPortName == out":     "delivery notifications",
	} {
		f := replaced(t, rename, fromIn+" || "+filter)
		if got := fmt.Sprint(f.Flows); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", filter, got)
		}
	}
}
