package view

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// noteDelivery notes a message that is received at the given time, and sent to port "out" after a delay.
func noteDelivery(s *tracking.Store, id string, received time.Time, delay time.Duration) {
	parts := []apitypes.Checksum{{Size: 3, SHA256: fmt.Sprintf("%064x", id)}}
	step := tracking.Entry{At: received, Message: id, Key: id, Name: id + ".csv", Location: "in", Node: "a"}
	note := func(kind, port string, facts tracking.Facts) {
		step.Kind, step.Port, step.Facts = kind, port, facts
		s.Note(step)
	}
	note(tracking.Received, "", tracking.Facts{Parts: parts})
	note(tracking.Routed, "out", tracking.Facts{})
	step.At = received.Add(delay)
	note(tracking.Sent, "out", tracking.Facts{Receipt: &apitypes.DeliveryReceipt{Parts: parts, Evidence: apitypes.EvidenceAnswered}})
	note(tracking.Settled, "", tracking.Facts{Decision: &tracking.Decision{End: apitypes.OutcomeDelivered, Finished: []string{"out"}}})
}

func flush(t testing.TB, s *tracking.Store) {
	if _, _, err := s.Query(t.Context(), tracking.Query{Message: "none"}); err != nil {
		t.Fatal(err)
	}
}

func TestExportHasEachDeliveryOfItsPeriodOnce(t *testing.T) {
	v := viewOfHistory(t, openHistory(t))
	since := time.Now().Add(-48 * time.Hour)
	until := since.Add(24 * time.Hour)
	want := map[string]bool{"received earlier": true}
	noteDelivery(v.cfg.History, "received earlier", since.Add(-time.Hour), time.Hour)
	noteDelivery(v.cfg.History, "too early", since.Add(-time.Hour), time.Minute)
	noteDelivery(v.cfg.History, "too late", until.Add(-time.Hour), time.Hour)
	for i := range 2*exportPage + 500 {
		id := fmt.Sprint("m", i)
		at := since.Add(time.Duration(i/1500)*5*time.Hour + time.Duration(i)*time.Microsecond) // in bursts
		noteDelivery(v.cfg.History, id, at, time.Duration(i%3)*time.Hour)
		want[id] = true
		if i%500 == 0 {
			flush(t, v.cfg.History)
		}
	}
	last := until
	check(t, v.ExportDeliveries(t.Context(), apitypes.DeliveryFilter{Port: "out", Since: since, Until: until}, func(d *apitypes.Delivery) error {
		if !want[d.Message.ID] || d.At.After(last) || d.Port.Outcome != apitypes.OutcomeDelivered || d.Receipt.Body().Size != 3 {
			return fmt.Errorf("message %s at %v is repeated, out of place or wrong: %+v", d.Message.ID, d.At, d.Port)
		}
		delete(want, d.Message.ID)
		last = d.At
		return nil
	}))
	if len(want) > 0 {
		t.Errorf("%d deliveries are missing", len(want))
	}
}

// The replica stands for the node through which an operator discarded the message. No search matches there.
func TestEveryViewHasTheSameOutcome(t *testing.T) {
	other := openHistory(t)
	v := viewOfHistory(t, other)
	step := tracking.Entry{At: time.Now().Add(-time.Hour), Message: "m", Name: "order-4711.json", Location: "in"}
	for _, kind := range []string{tracking.Received, tracking.Routed, tracking.Suspended, tracking.Discarded, tracking.Settled} {
		step.At, step.Kind, step.Port = step.At.Add(time.Second), kind, ""
		store := v.cfg.History
		switch kind {
		case tracking.Routed:
			step.Port = "partner"
		case tracking.Discarded:
			store = other
		}
		store.Note(step)
	}
	views := map[string]*api.Message{}
	var err error
	views["page"], err = v.Message(t.Context(), "m")
	check(t, err)
	for name, f := range map[string]api.MessageFilter{"list": {History: true}, "search": {Search: "4711"}, "outcome": {Outcome: "discarded", Port: "partner"}} {
		list, err := v.Messages(t.Context(), f)
		check(t, err)
		if len(list.Messages) == 1 {
			views[name] = &list.Messages[0]
		}
	}
	check(t, v.ExportMessages(t.Context(), api.MessageFilter{History: true, Port: "partner"}, func(m *api.Message) error {
		views["export"] = m
		return nil
	}))
	check(t, v.ExportDeliveries(t.Context(), apitypes.DeliveryFilter{Port: "partner"}, func(d *apitypes.Delivery) error {
		views["deliveries"] = d.Message
		return nil
	}))
	for _, name := range []string{"page", "list", "search", "outcome", "export", "deliveries"} {
		if m := views[name]; m == nil || m.State != api.MessageDiscarded || m.Outcome != "discarded" || m.PortSummary() != "partner: discarded" {
			t.Errorf("%s: got %+v", name, m)
		}
	}
}

func TestMemberHasTheOutcomeOfItsBatch(t *testing.T) {
	v := viewOfHistory(t, openHistory(t))
	const batch = "20260329-140500-abcdefghijkl"
	note := func(e tracking.Entry) { v.cfg.History.Note(e) }
	wantMember := func(outcome, ports, carrier string) {
		t.Helper()
		m, err := v.Message(t.Context(), "member")
		check(t, err)
		if m.Outcome != outcome || m.PortSummary() != ports || m.Ports[0].Batch != batch || m.Ports[0].BatchMessage != carrier {
			t.Errorf("got the outcome %q with %+v, want %q with %s", m.Outcome, m.Ports, outcome, ports)
		}
	}
	note(tracking.Entry{Message: "member", Location: "in", Kind: tracking.Received})
	note(tracking.Entry{Message: "member", Location: "in", Kind: tracking.Routed, Port: "bank"})
	note(tracking.Entry{Message: "member", Location: "in", Kind: tracking.Sent, Port: "bank", Text: tracking.WrittenPrefix + "batch " + batch})
	note(tracking.Entry{Message: "member", Location: "in", Kind: tracking.Settled})
	wantMember("", "bank: in batch", "")

	note(tracking.Entry{Message: "carrier", Location: "bank-batches", Key: batch, Kind: tracking.Routed, Port: "bank-send"})
	note(tracking.Entry{Message: "carrier", Location: "bank-batches", Key: batch, Kind: tracking.Discarded})
	wantMember("discarded", "bank: discarded", "carrier")
	if m, err := v.Message(t.Context(), "carrier"); err != nil || m.Batch != batch {
		t.Errorf("the batch's message is %+v, %v", m, err)
	}

	sent := time.Now()
	receipt := tracking.Facts{Receipt: &apitypes.DeliveryReceipt{Answer: "201 Created"}}
	note(tracking.Entry{At: sent, Message: "carrier", Location: "bank-batches", Key: batch, Kind: tracking.Sent, Port: "bank-send", Facts: receipt})
	for want, f := range map[int]apitypes.DeliveryFilter{0: {Port: "bank", Until: sent}, 1: {Port: "bank", Since: sent}} {
		rows := 0
		check(t, v.ExportDeliveries(t.Context(), f, func(d *apitypes.Delivery) error {
			if rows++; d.Message.ID != "member" || !d.At.Equal(sent) || d.Receipt.Answer != "201 Created" {
				t.Errorf("got %+v, want the member with its batch's time and answer", d)
			}
			return nil
		}))
		if rows != want {
			t.Errorf("%+v: got %d rows, want %d", f, rows, want)
		}
	}
}

func TestCallerIsDeliveredOnlyWithItsResult(t *testing.T) {
	v := viewOfHistory(t, openHistory(t))
	noteDelivery(v.cfg.History, "caller", time.Now().Add(-time.Hour), 0)
	note := func(id, kind string, d tracking.Decision) {
		v.cfg.History.Note(tracking.Entry{Message: id, Location: "in", Kind: kind, Facts: tracking.Facts{Decision: &d}})
	}
	want := func(outcome string) {
		t.Helper()
		if m, err := v.Message(t.Context(), "caller"); err != nil || m.Outcome != outcome {
			t.Errorf("got %+v, %v, want the outcome %s", m, err, outcome)
		}
	}
	note("caller", tracking.Responded, tracking.Decision{Result: "result"})
	want("unknown")
	note("result", tracking.Settled, tracking.Decision{End: "delivered", Ports: map[string]string{"erp": "delivered"}})
	want("delivered")
	note("result", tracking.Settled, tracking.Decision{End: "delivered", Ports: map[string]string{"crm": "replaced"}})
	want("partly delivered")
}

func TestSplitItemHasTheOutcomeOfItsPartsBatches(t *testing.T) {
	v := viewOfHistory(t, openHistory(t))
	batches := []string{"20260329-140500-aaaaaaaaaaaa", "20260329-140500-bbbbbbbbbbbb"}
	v.cfg.History.Note(tracking.Entry{Message: "item", Location: "in", Kind: tracking.Settled, Facts: tracking.Facts{Decision: &tracking.Decision{
		End: "delivered", Parts: 2, Counted: 2, Ports: map[string]string{"bank": "delivered"}, Batches: map[string][]string{"bank": batches},
	}}})
	for i, want := range []string{"bank: in batch", "bank: delivered"} {
		for _, kind := range []string{tracking.Routed, tracking.Sent} {
			v.cfg.History.Note(tracking.Entry{Message: fmt.Sprint(i), Location: "bank-batches", Key: batches[i], Kind: kind, Port: "bank-send"})
		}
		if m, err := v.Message(t.Context(), "item"); err != nil || m.PortSummary() != want {
			t.Errorf("after %d batches: got %+v, %v, want %s", i+1, m, err, want)
		}
	}
}

// BenchmarkExportDeliveries reports the largest live heap during an export, which must not grow with its size.
func BenchmarkExportDeliveries(b *testing.B) {
	for _, messages := range []int{25_000, 250_000} {
		b.Run(fmt.Sprint(messages), func(b *testing.B) {
			v := viewOfHistory(b, openHistory(b))
			start := time.Now().Add(-100 * time.Hour)
			for i := range messages {
				noteDelivery(v.cfg.History, fmt.Sprint("m", i), start.Add(time.Duration(i)*time.Second), time.Millisecond)
				if i%500 == 0 {
					flush(b, v.cfg.History)
				}
			}
			var peak uint64
			for b.Loop() {
				rows := 0
				check(b, v.ExportDeliveries(b.Context(), apitypes.DeliveryFilter{}, func(*apitypes.Delivery) error {
					if rows++; rows%5000 == 0 {
						var stats runtime.MemStats
						runtime.GC()
						runtime.ReadMemStats(&stats)
						peak = max(peak, stats.HeapAlloc)
					}
					return nil
				}))
				if rows != messages {
					b.Fatalf("got %d rows, want %d", rows, messages)
				}
			}
			b.ReportMetric(float64(peak)/(1<<20), "MiB-live")
		})
	}
}
