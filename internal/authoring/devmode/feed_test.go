package devmode

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// printedFor returns the kinds of the lines that the feed prints as a message passes through the states.
func printedFor(t *testing.T, states ...api.Message) (kinds []string) {
	t.Helper()
	latest := make(chan api.Message, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(<-latest)
	}))
	defer server.Close()
	client, err := api.Dial(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	f := newFeed(client, func(l Line) { kinds = append(kinds, l.Kind) })
	for _, m := range states {
		latest <- m
		f.report(t.Context(), "1", f.messages["1"])
	}
	return kinds
}

func TestMessageInASlowStepIsNotReportedAsDropped(t *testing.T) {
	received := api.Message{State: api.MessageSettled, History: []api.Step{{Kind: api.StepReceived}}}
	sent := api.Message{State: api.MessageSettled, History: []api.Step{{Kind: api.StepSent}}}
	if got, want := printedFor(t, received, sent), []string{Delivered}; !slices.Equal(got, want) {
		t.Errorf("printed %q, want %q", got, want)
	}
}

func TestRefusalIsNotReportedAsARetry(t *testing.T) {
	failed := api.Message{State: api.MessageInFlight, Pending: []string{"out"}, Attempts: []api.Attempt{{Port: "out"}}}
	queued := failed
	queued.Waits = []apitypes.Wait{{Port: "out", Cause: apitypes.WaitRetry}}
	for want, next := range map[string]api.Message{Retrying: queued, Suspended: {State: api.MessageSuspended}} {
		if got := printedFor(t, failed, next); !slices.Equal(got, []string{want}) {
			t.Errorf("printed %q, want only %q", got, want)
		}
	}
}

func TestOnlyASlowStartIsAWarning(t *testing.T) {
	var f feed
	now := time.Now()
	for i, round := range []struct {
		alert string
		want  int
	}{{hostStarting, 0}, {hostStarting, 1}, {"port-down", 1}, {nodeStarting, 0}, {hostStarting, 1}} {
		now = now.Add(startGrace)
		if got := f.withoutBriefStart([]api.Attention{{Type: round.alert}}, now); len(got) != round.want {
			t.Errorf("round %d: got %v, want %d alerts", i, got, round.want)
		}
	}
}

func TestReplyCountsAsDelivered(t *testing.T) {
	if kind, text := outcome(&api.Message{History: []api.Step{{Kind: "replied"}}}); kind != Delivered {
		t.Errorf("the reply is reported as %s%s", kind, text)
	}
}

func TestEachOutputHasItsOwnSize(t *testing.T) {
	m := &api.Message{Size: 34}
	send := func(port, file string, size int64) {
		receipt := apitypes.DeliveryReceipt{Parts: []apitypes.Checksum{{Size: size}}}
		m.Ports = append(m.Ports, apitypes.PortOutcome{Port: port, Receipts: []apitypes.DeliveryReceipt{receipt}})
		m.History = append(m.History, api.Step{Kind: api.StepSent, Port: port, Written: file})
	}
	send("shop.archive", "/archive/order.csv", 34)
	send("shop.erp", "/out/order.json", 96)
	_, text := outcome(m)
	if want := " → archive/order.csv (34 B), erp/order.json (96 B)"; text != want {
		t.Errorf("got %q, want %q", text, want)
	}
}

func TestSkippedItemsArePrintedOnce(t *testing.T) {
	var got []string
	f := newFeed(nil, func(l Line) { got = append(got, l.Text) })
	locations := []api.LocationStatus{{Name: "shop.inbox", Left: []api.Left{
		{Reason: "no match", Count: 3, Names: []string{"a.csv"}, Unwanted: true},
		{Reason: "still growing", Count: 1, Names: []string{"b.txt"}, Since: time.Now()},
		{Reason: reasons.UnstableText(30 * time.Second), Count: 1, Names: []string{"c.txt"}, Since: time.Now().Add(-waitGrace)},
	}}}
	f.reportSkipped(locations)
	f.reportSkipped(locations)
	if want := []string{"inbox/a.csv is excluded: no match", "inbox excludes 2 more: no match", "inbox/c.txt: waiting until unchanged for 30s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
