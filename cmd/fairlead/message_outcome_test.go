package main

import (
	"context"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Coverage implements api.CoverageReporter.
func (*fakeNode) Coverage(context.Context, api.MessageFilter) (*apitypes.Coverage, error) {
	return &apitypes.Coverage{Gaps: []string{"the history begins at noon", "node b is down"}, Notes: []string{"in is at-least-once"}}, nil
}

// ExportDeliveries implements api.DeliveryExporter.
func (*fakeNode) ExportDeliveries(context.Context, apitypes.DeliveryFilter, func(*apitypes.Delivery) error) error {
	return nil
}

func TestIncompleteExportWarnsOrFails(t *testing.T) {
	address := serve(t, healthyNode())
	env := environment{getenv: func(name string) string { return map[string]string{addressEnv: address}[name] }}
	r := fairleadContext(t.Context(), env, "message", "export")
	if r.code != exitOK || !strings.Contains(r.err, "the history begins at noon") || !strings.Contains(r.out, "INCOMPLETE") {
		t.Errorf("got %+v", r)
	}
	if strings.Count(r.err, "\n") != 1 || !strings.Contains(r.err, "1 more") {
		t.Errorf("want one line that counts the other gaps, got %q", r.err)
	}
	if r := fairleadContext(t.Context(), env, "message", "export", "--coverage"); !strings.Contains(r.err, "node b is down") {
		t.Errorf("with --coverage: got %+v", r)
	}
	if r := fairleadContext(t.Context(), env, "message", "export", "--require-complete"); r.code != exitFailed || r.out != "" {
		t.Errorf("with --require-complete: got %+v", r)
	}
	for until, warns := range map[string]bool{"2001-01-01": false, "2200-01-01": true} {
		r := fairleadContext(t.Context(), env, "message", "export", "--require-complete", "--until", until)
		if strings.Contains(r.err, "the period has not ended") != warns {
			t.Errorf("until %s: got %+v", until, r)
		}
	}
}

func TestMessageShowsEachPortsOutcomeAndReceipt(t *testing.T) {
	m := api.Message{State: api.MessageDiscarded, Outcome: apitypes.OutcomePartlyDelivered, Ports: []apitypes.PortOutcome{
		{Port: "crm", Outcome: apitypes.OutcomeDiscarded},
		{Port: "erp", Outcome: apitypes.OutcomeDelivered, Receipts: []apitypes.DeliveryReceipt{{
			Node: "node-a", Deployment: 7, Address: "https://erp.example/in", Answer: "201 Created\x1b[2J",
			Parts: []apitypes.Checksum{{Size: 83, SHA256: "abc123"}}, Evidence: apitypes.EvidenceProbed,
		}}},
	}}
	var shown, listed page
	renderMessage(&shown, &m)
	renderMessages(&listed, []api.Message{m})
	for _, want := range []string{"PORT crm: discarded", "deployment 7", "https://erp.example/in", "83 B", "abc123", "201 Created", "probed"} {
		if !strings.Contains(shown.String(), want) || strings.Contains(shown.String(), "\x1b") {
			t.Errorf("want %q and no escape character in\n%s", want, shown.String())
		}
	}
	if want := "partly delivered (crm: discarded, erp: delivered)"; !strings.Contains(listed.String(), want) {
		t.Errorf("want %q in\n%s", want, listed.String())
	}
}
