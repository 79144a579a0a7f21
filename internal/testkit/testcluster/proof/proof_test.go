package proof

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const (
	delivered = apitypes.OutcomeDelivered
	discarded = apitypes.OutcomeDiscarded
	unknown   = apitypes.OutcomeUnknown
)

// fixture is a true history. "order" has reached two ports, "bad" was discarded, and "row" went in a batch.
type fixture struct {
	Truth
	list                   apitypes.MessageList
	order, bad, row, batch *apitypes.Message
}

func sentTo(port, name, content string) apitypes.PortOutcome {
	return apitypes.PortOutcome{Port: port, Outcome: delivered, Receipts: []apitypes.DeliveryReceipt{{
		At: time.Unix(1, 0), Node: "a", Deployment: 1, Name: name, Evidence: apitypes.EvidenceAnswered, Parts: []apitypes.Checksum{Sum([]byte(content))},
	}}}
}

func newFixture() *fixture {
	folder, log := &Destination{}, &Destination{}
	folder.Add(Arrival{Name: "order.csv", Items: []string{"order"}}, Sum([]byte("1\n2\n")))
	folder.Add(Arrival{Name: "rows.csv", Items: []string{"row"}}, Sum([]byte("rows")))
	log.Append(Arrival{Items: []string{"order"}}, []byte("torn1\n"))
	log.Append(Arrival{Items: []string{"order"}}, []byte("2\n"))
	f := &fixture{Truth: Truth{
		Destinations:   map[string]*Destination{"folder": folder, "log": log},
		DestinationsOf: func(port string, _ uint64) []string { return []string{port} },
		TakesFailures:  func(port string) bool { return port == "errors" },
		ItemsOf:        func(m *apitypes.Message) []string { return []string{m.Name} },
		OutcomeOf:      func(*apitypes.Message) string { return "" },
		IsRequest:      func(*apitypes.Message) bool { return false },
		Finished:       []string{"order", "bad"},
	}}
	f.list = apitypes.MessageList{Coverage: &apitypes.Coverage{Complete: true}, Messages: []apitypes.Message{
		{ID: "1", Name: "order", Outcome: delivered, Ports: []apitypes.PortOutcome{sentTo("folder", "/out/order.csv", "1\n2\n"), sentTo("log", "", "1\n2\n")}},
		{ID: "2", Name: "bad", Outcome: discarded, Ports: []apitypes.PortOutcome{{Port: "folder", Outcome: discarded}, sentTo("errors", "", "bad")}},
		{ID: "3", Name: "row", Outcome: delivered, Ports: []apitypes.PortOutcome{{Port: "folder", Outcome: delivered, Batch: "b", BatchMessage: "4"}}},
		{ID: "4", Name: "row", Batch: "b", Outcome: delivered, Ports: []apitypes.PortOutcome{sentTo("folder", "rows.csv", "rows")}},
	}}
	all := f.list.Messages
	f.order, f.bad, f.row, f.batch = &all[0], &all[1], &all[2], &all[3]
	return f
}

func TestFalsifiedHistoryIsFound(t *testing.T) {
	receipt := func(f *fixture, port int) *apitypes.DeliveryReceipt { return &f.order.Ports[port].Receipts[0] }
	crash := func(f *fixture) { f.Crashed, f.list.Coverage.Complete = true, false }
	for name, c := range map[string]struct {
		falsify func(*fixture)
		want    string
	}{
		"true":                    {func(*fixture) {}, ""},
		"size":                    {func(f *fixture) { receipt(f, 0).Parts[0].Size++ }, FalseReceipt},
		"checksum":                {func(f *fixture) { receipt(f, 0).Parts[0] = Sum([]byte("1\n3\n")) }, FalseReceipt},
		"checksum of an append":   {func(f *fixture) { receipt(f, 1).Parts[0] = Sum([]byte("1\n3\n")) }, FalseReceipt},
		"checksum after a crash":  {func(f *fixture) { crash(f); receipt(f, 0).Parts = nil }, FalseReceipt},
		"name":                    {func(f *fixture) { receipt(f, 0).Name = "/out/my-order.csv" }, FalseReceipt},
		"name, observed":          {func(f *fixture) { f.ObservedAt, receipt(f, 0).Name = time.Unix(2, 0), "/out/new.csv" }, FalseReceipt},
		"name, not yet observed":  {func(f *fixture) { f.Busy, f.ObservedAt, receipt(f, 0).Name = true, time.Unix(0, 0), "/out/new.csv" }, ""},
		"no receipt":              {func(f *fixture) { f.order.Ports[0].Receipts = nil }, Unproven},
		"crash that is not noted": {func(f *fixture) { f.Crashed, f.order.Ports[0].Receipts = true, nil }, Unproven},
		"crash that is noted":     {func(f *fixture) { crash(f); f.order.Ports[0].Receipts = nil }, ""},
		"gap without a crash":     {func(f *fixture) { f.list.Coverage.Complete = false }, Unproven},
		"missing message":         {func(f *fixture) { f.list.Messages = slices.Delete(f.list.Messages, 1, 2) }, Unproven},
		"no outcome":              {func(f *fixture) { crash(f); f.bad.Outcome = "" }, FalseOutcome},
		"green for a discard":     {func(f *fixture) { f.bad.Outcome = delivered }, FalseOutcome},
		"partly for no reason":    {func(f *fixture) { f.order.Outcome = apitypes.OutcomePartlyDelivered }, FalseOutcome},
		"failed_to counts":        {func(f *fixture) { f.bad.Outcome = apitypes.OutcomePartlyDelivered }, FalseOutcome},
		"green at the port too":   {func(f *fixture) { crash(f); f.bad.Outcome, f.bad.Ports[0].Outcome = delivered, delivered }, FalseOutcome},
		"discard of an arrival": {func(f *fixture) {
			crash(f)
			f.order.Outcome, f.order.Ports = discarded, []apitypes.PortOutcome{{Port: "folder", Outcome: discarded}}
		}, FalseOutcome},
		"unknown without a crash": {func(f *fixture) { f.bad.Outcome, f.bad.Ports[0].Outcome = unknown, unknown }, FalseOutcome},
		"unknown after a crash":   {func(f *fixture) { crash(f); f.bad.Outcome, f.bad.Ports[0].Outcome = unknown, unknown }, ""},
		"member unlike its batch": {func(f *fixture) { f.row.Outcome, f.row.Ports[0].Outcome = discarded, discarded }, FalseOutcome},
		"member without a batch":  {func(f *fixture) { f.row.Ports[0].BatchMessage = "" }, Unproven},
		"unlike the model":        {func(f *fixture) { f.OutcomeOf = func(*apitypes.Message) string { return delivered } }, FalseOutcome},
	} {
		f := newFixture()
		c.falsify(f)
		found := f.Check(&f.list)
		if c.want == "" && found != nil || c.want != "" && !slices.ContainsFunc(found, func(f Finding) bool { return f.Kind == c.want }) {
			t.Errorf("%s: got %v, want %q", name, found, c.want)
		}
	}
}

func TestRequestThatTimesOutAfterALookupNeedsARepeat(t *testing.T) {
	for _, isRepeated := range []bool{true, false} {
		f := newFixture()
		f.IsRequest = func(*apitypes.Message) bool { return true }
		f.OutcomeOf = func(m *apitypes.Message) string { return map[string]string{"order": delivered}[m.Name] }
		f.order.Parts = []apitypes.Checksum{Sum([]byte("1\n2\n"))}
		repeat := *f.order
		repeat.ID = "5"
		f.order.State, f.order.Outcome = apitypes.MessageDiscarded, apitypes.OutcomePartlyDelivered
		f.order.Ports[0].Receipts[0].Response = new(Sum([]byte("found")))
		if isRepeated {
			f.list.Messages = append(f.list.Messages, repeat)
		}
		found := f.Check(&f.list)
		if slices.ContainsFunc(found, func(f Finding) bool { return f.Kind == FalseOutcome }) == isRepeated {
			t.Errorf("repeated %v: got %v", isRepeated, found)
		}
	}
}
