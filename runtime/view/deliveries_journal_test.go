package view

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// journalView is a view whose journal begins with the cluster, a day before start.
type journalView struct {
	*View
	t     testing.TB
	start time.Time
	index uint64
}

func newJournalView(t testing.TB) *journalView {
	t.Helper()
	store, err := journal.Open(journal.Config{Dir: t.TempDir()})
	check(t, err)
	t.Cleanup(func() { check(t, store.Close(context.Background())) })
	v := &journalView{View: viewOfHistory(t, openHistory(t)), t: t, start: time.Now().Add(-24 * time.Hour).Truncate(time.Second)}
	v.cfg.Journal = store
	v.cfg.CatchUp = func(context.Context) error { return nil }
	v.commit(-24 * time.Hour)
	return v
}

func (v *journalView) commit(at time.Duration, records ...*journalpb.Record) {
	v.index++
	position := journal.Position{Cluster: "c", Index: v.index}
	v.cfg.Journal.Add(journal.Entry{Position: position, After: v.index - 1, AtMs: v.start.Add(at).UnixMilli(), Records: journal.Encode(records...)})
}

func (v *journalView) about(id, location string) *journalpb.Delivery {
	return &journalpb.Delivery{Message: id, Name: id, Location: location, Node: "a", ReceivedMs: v.start.UnixMilli()}
}

// deliver commits a receipt.
func (v *journalView) deliver(at time.Duration, about *journalpb.Delivery, port, written string, confirms bool) {
	sum := sha256.Sum256([]byte(about.Message))
	r := &apitypes.DeliveryReceipt{At: v.start.Add(at), Name: written, Parts: []apitypes.Checksum{{Size: 3, SHA256: hex.EncodeToString(sum[:])}}}
	v.commit(at, outcome.ReceiptRow(about, port, r, confirms))
}

func (v *journalView) decide(at time.Duration, about *journalpb.Delivery, d tracking.Decision) {
	v.commit(at, outcome.DecisionRows(about, &d, v.start.Add(at))...)
}

// wantRows takes the rows in the order of their times.
func (v *journalView) wantRows(f apitypes.DeliveryFilter, want ...string) {
	v.t.Helper()
	var got []string
	check(v.t, v.ExportDeliveries(v.t.Context(), f, func(d *apitypes.Delivery) error {
		row := fmt.Sprint(d.At.Sub(v.start), " ", d.Message.ID, " ", d.Port.Port, " ", d.Port.Outcome)
		if d.Receipt != nil && d.Receipt.Repeat {
			row += " repeat"
		}
		got = append(got, row)
		return nil
	}))
	if slices.Reverse(got); !slices.Equal(got, want) {
		v.t.Errorf("got the rows %q, want %q", got, want)
	}
}

func (v *journalView) wantMessage(id, want string) {
	v.t.Helper()
	m, err := v.Message(v.t.Context(), id)
	check(v.t, err)
	if got := m.Outcome + " (" + m.PortSummary() + ")"; got != want {
		v.t.Errorf("%s is %s, want %s", id, got, want)
	}
}

func TestMessageWithoutAHistoryHasItsOutcomeFromTheJournal(t *testing.T) {
	v := newJournalView(t)
	toBoth := func(id, other string) *journalpb.Delivery {
		d := v.about(id, "in")
		d.OtherPorts = []string{other}
		return d
	}
	v.deliver(1, toBoth("whole", "b"), "a", "", false)
	v.deliver(2, toBoth("whole", "a"), "b", "", false)
	v.deliver(3, toBoth("filtered", "b"), "a", "", false)
	v.decide(4, toBoth("filtered", "a"), tracking.Decision{Ports: map[string]string{"b": apitypes.OutcomeFilteredOut}})
	v.deliver(5, toBoth("half", "b"), "a", "", false)
	v.decide(6, v.about("dropped", "in"), tracking.Decision{End: apitypes.OutcomeFilteredOut})
	call := v.about("call", "in")
	call.Result = "result"
	v.deliver(7, call, "a", "", false)
	v.decide(8, v.about("result", "in"), tracking.Decision{End: apitypes.OutcomeDiscarded, Ports: map[string]string{"b": apitypes.OutcomeDiscarded}})

	v.wantMessage("whole", "delivered (a: delivered, b: delivered)")
	v.wantMessage("filtered", "partly delivered (a: delivered, b: filtered out)")
	v.wantMessage("half", "unknown (a: delivered, b: unknown)")
	v.wantMessage("dropped", "filtered out ()")
	v.wantMessage("result", "discarded (b: discarded)")
	v.wantMessage("call", "partly delivered (a: delivered)")
}

func TestJournalRestoresTheReceiptThatACrashHasLost(t *testing.T) {
	v := newJournalView(t)
	step := tracking.Entry{At: v.start, Message: "m", Location: "in"}
	for _, e := range [][2]string{{tracking.Received, ""}, {tracking.Routed, "a"}, {tracking.Settled, ""}} {
		step.Kind, step.Port = e[0], e[1]
		v.cfg.History.Note(step)
	}
	v.wantMessage("m", "unknown (a: unknown)")
	v.deliver(0, v.about("m", "in"), "a", "", false)
	v.wantMessage("m", "delivered (a: delivered)")
}

func TestSplitMessageHasTheOutcomeOfItsPartsRows(t *testing.T) {
	v := newJournalView(t)
	part := func(item string, n int) *journalpb.Delivery {
		d := v.about(fmt.Sprint(item, n), "in")
		d.PartOf, d.Parts = item, 2
		return d
	}
	v.deliver(1, part("whole", 1), "a", "", false)
	v.deliver(2, part("whole", 2), "a", "", false)
	v.deliver(3, part("cut", 1), "a", "", false)
	described := v.about("cut", "in")
	described.Received = &journalpb.Checksum{Size: 7}
	v.commit(3, &journalpb.Record{AtNs: v.start.Add(3).UnixNano(), Kind: &journalpb.Record_Suspended{Suspended: described}})
	v.decide(4, v.about("cut", "in"), tracking.Decision{End: apitypes.OutcomeDiscarded, Parts: 2, Left: 1})
	v.wantMessage("whole", "delivered (a: delivered)")
	v.wantMessage("cut", "partly delivered (a: partly delivered)")
	v.wantRows(apitypes.DeliveryFilter{Port: "a", Since: v.start.Add(3)}, "3ns cut1 a delivered", "4ns cut a partly delivered")
	check(t, v.ExportDeliveries(t.Context(), apitypes.DeliveryFilter{Since: v.start.Add(4)}, func(d *apitypes.Delivery) error {
		if len(d.Message.Parts) != 1 {
			t.Errorf("the split message has no checksum: %+v", d.Message)
		}
		return nil
	}))
}

func TestMembersAreExportedWithTheDeliveryOfTheirBatch(t *testing.T) {
	v := newJournalView(t)
	batch := v.start.UTC().Format("20060102-150405") + "-abcdefghijkl"
	carrier := v.about("carrier", "out-batches")
	carrier.CarriedBatch = batch
	v.deliver(time.Second, v.about("early", "in"), "out", "batch "+batch, false)
	v.wantRows(apitypes.DeliveryFilter{})
	v.wantMessage("early", " (out: in batch)")

	v.decide(time.Hour, carrier, tracking.Decision{Ports: map[string]string{"out-send": apitypes.OutcomeReplaced}})
	v.deliver(2*time.Hour, carrier, "backup", "", false)
	v.deliver(3*time.Hour, carrier, "backup", "", false)
	v.deliver(4*time.Hour, v.about("late", "in"), "out", "batch "+batch, true) // its first owner failed before the commit
	v.wantRows(apitypes.DeliveryFilter{Location: "in"}, "2h0m0s early out partly delivered", "4h0m0s late out partly delivered")
	v.wantRows(apitypes.DeliveryFilter{Port: "out", Since: v.start.Add(time.Hour), Until: v.start.Add(3 * time.Hour)}, "2h0m0s early out partly delivered")
	v.wantMessage("early", "partly delivered (out: partly delivered)")
}

func TestDiscardedBatchHasItsMembersAndItsChecksum(t *testing.T) {
	v := newJournalView(t)
	batch := v.start.UTC().Format("20060102-150405") + "-abcdefghijkl"
	v.deliver(time.Second, v.about("member", "in"), "out", "batch "+batch, false)
	described := v.about("carrier", "out-batches")
	described.Received = &journalpb.Checksum{Size: 7}
	v.commit(time.Minute, &journalpb.Record{AtNs: v.start.Add(time.Minute).UnixNano(), Kind: &journalpb.Record_Suspended{Suspended: described}})
	fate := &pb.Fate{MessageId: "carrier", State: pb.Fate_DISCARDED, Recall: true}
	fate.SetDetails(&pb.FateDetails{Progress: []*pb.Progress{{Port: "out-send", State: pb.Progress_UNSENT}}})
	v.commit(time.Hour, outcome.CommandRows(ledger.DecidedItem{Location: "out-batches", Key: batch, Was: fate, Now: fate}, v.start.Add(time.Hour))...)
	v.wantRows(apitypes.DeliveryFilter{}, "1h0m0s member out discarded", "1h0m0s carrier out-send discarded")
	check(t, v.ExportDeliveries(t.Context(), apitypes.DeliveryFilter{Port: "out-send"}, func(d *apitypes.Delivery) error {
		if d.Message.Size != 7 {
			t.Errorf("got %+v", d.Message)
		}
		return nil
	}))
}

func TestDecisionNamesItsActorWithoutTheHistory(t *testing.T) {
	const actor = "ada on a"
	v := newJournalView(t)
	fate := func(id string, state pb.Fate_State, port string, waived ...string) *pb.Fate {
		f := &pb.Fate{MessageId: id, State: state, Recall: true, IntendedAtMs: v.start.UnixMilli(), Pending: strings.Fields(port)}
		if port != "" {
			f.SetDetails(&pb.FateDetails{Waived: waived, Progress: []*pb.Progress{{Port: "erp", State: pb.Progress_UNSENT}}})
		}
		return f
	}
	decide := func(key string, was, now *pb.Fate) {
		item := ledger.DecidedItem{Location: "in", Key: key, Was: was, Now: now, By: actor}
		v.commit(time.Hour, outcome.CommandRows(item, v.start.Add(time.Hour))...)
	}
	for id, port := range map[string]string{"unrouted": "", "refused": "erp", "remembered": "erp"} {
		decide(id, fate(id, pb.Fate_SUSPENDED, port), fate(id, pb.Fate_DISCARDED, port))
	}
	end := &tracking.Decision{End: apitypes.OutcomeDiscarded, Ports: map[string]string{"erp": apitypes.OutcomeDiscarded}}
	for _, e := range []tracking.Entry{{Kind: tracking.Received}, {Kind: tracking.Routed, Port: "erp"}, {Kind: tracking.Settled, Facts: tracking.Facts{Decision: end}}} {
		e.At, e.Message, e.Location = v.start, "remembered", "in" // only the owner's history is left
		v.cfg.History.Note(e)
	}
	decide("k", fate("redirected", pb.Fate_SUSPENDED, "erp"), fate("redirected", pb.Fate_INTENDED, "spare", "erp"))
	v.deliver(2*time.Hour, v.about("redirected", "in"), "spare", "", false)

	for id, want := range map[string]string{
		"unrouted": "discarded ()", "refused": "discarded (erp: discarded)", "remembered": "discarded (erp: discarded)",
		"redirected": "partly delivered (erp: replaced, spare: delivered)",
	} {
		v.wantMessage(id, want)
		m, err := v.Message(t.Context(), id)
		check(t, err)
		if steps := slices.DeleteFunc(m.History, func(s apitypes.Step) bool { return s.Text != "by "+actor }); len(steps) != 1 {
			t.Errorf("%s: these steps name the actor: %+v", id, steps)
		}
	}
	named := 0
	check(t, v.ExportDeliveries(t.Context(), apitypes.DeliveryFilter{}, func(d *apitypes.Delivery) error {
		if d.By == actor && d.Receipt == nil {
			named++
		}
		return nil
	}))
	if named != 4 {
		t.Errorf("%d rows name the actor, want 4", named)
	}
}

func TestHistoryOfANodeThatReturnsWithAnEmptyDiskHasAGap(t *testing.T) {
	now := time.Now()
	page := &clusterPage{nodes: map[string]*nodeCoverage{
		"a": {Own: tracking.Coverage{Created: now.Add(-time.Hour)}},
		"b": {Replicas: map[string]period{"a": {now.Add(-3 * time.Hour), now}}},
	}}
	for since, complete := range map[time.Duration]bool{2 * time.Hour: false, time.Minute: true} {
		if c := coverageIn(period{From: now.Add(-since)}, page, historyFacts{}); c.Complete != complete {
			t.Errorf("the last %v: got %+v", since, c)
		}
	}
}

func TestReceiptForAnEarlierAttemptAddsNoCopyAndKeepsItsRepeat(t *testing.T) {
	v := newJournalView(t)
	v.deliver(1, v.about("once", "in"), "a", "", false)
	v.deliver(2, v.about("once", "in"), "a", "", true)
	notice := &pb.Event{Kind: apitypes.NoticePossibleDuplicate, Subject: &pb.Subject{Message: "twice"}}
	v.commit(3, &journalpb.Record{AtNs: v.start.Add(3).UnixNano(), Kind: &journalpb.Record_Event{Event: notice}})
	v.deliver(4, v.about("twice", "in"), "a", "", true)
	v.wantRows(apitypes.DeliveryFilter{}, "1ns once a delivered", "4ns twice a delivered repeat")
}

func (v *journalView) exempt(at time.Duration, reason journalpb.Exemption_Reason, location string) {
	from := v.start.Add(at)
	period := &journalpb.Exemption{Reason: reason, Location: location, FromMs: from.UnixMilli(), ToMs: from.Add(20 * time.Second).UnixMilli()}
	v.commit(at, &journalpb.Record{AtNs: from.UnixNano(), Kind: &journalpb.Record_Exemption{Exemption: period}})
}

func TestHistoryAnswersOnlyForTheJournalsGaps(t *testing.T) {
	v := newJournalView(t)
	v.deliver(time.Minute, v.about("before", "in"), "out", "", false)
	noteDelivery(v.cfg.History, "uncommitted", v.start, 2*time.Minute)
	v.exempt(time.Hour, journalpb.Exemption_AT_LEAST_ONCE, "in")
	noteDelivery(v.cfg.History, "exempt", v.start, time.Hour)
	noteDelivery(v.cfg.History, "both", v.start, time.Hour+time.Second)
	v.deliver(time.Hour+time.Second, v.about("both", "in"), "out", "", false)
	v.index++ // a missing entry
	noteDelivery(v.cfg.History, "missing", v.start, 2*time.Hour)
	v.deliver(3*time.Hour, v.about("after", "in"), "out", "", false)
	v.wantRows(apitypes.DeliveryFilter{},
		"1m0s before out delivered", "1h0m0s exempt out delivered", "1h0m1s both out delivered", "2h0m0s missing out delivered", "3h0m0s after out delivered")
}

func TestCoverageOfDeliveries(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		v := newJournalView(t)
		v.exempt(time.Hour, journalpb.Exemption_AT_LEAST_ONCE, "fast")
		v.exempt(2*time.Hour, journalpb.Exemption_UNTRACKED, "other.quiet")
		v.commit(5 * time.Hour)
		want := func(f apitypes.DeliveryFilter, from, to time.Duration, complete bool, text string) {
			t.Helper()
			f.Since, f.Until = v.start.Add(from), v.start.Add(to)
			c, err := v.DeliveryCoverage(t.Context(), f)
			check(t, err)
			said := strings.Join(slices.Concat(c.Gaps, c.Notes), "; ")
			if c.Complete != complete || !strings.Contains(said, text) || text == "" && said != "" {
				t.Errorf("from %v to %v: got %+v, want complete=%t and %q", from, to, c, complete, text)
			}
		}
		want(apitypes.DeliveryFilter{}, 0, time.Hour, true, "")
		want(apitypes.DeliveryFilter{}, 0, 90*time.Minute, true, "location fast delivered at least once")
		want(apitypes.DeliveryFilter{}, 0, 3*time.Hour, false, "location other.quiet delivered messages with track: none")
		want(apitypes.DeliveryFilter{Application: "default"}, 90*time.Minute, 3*time.Hour, true, "")
		v.deliver(time.Minute, v.about("m", "in"), "retired", "", false)
		want(apitypes.DeliveryFilter{Port: "retired"}, 0, time.Hour, true, "has forgotten this name")
		want(apitypes.DeliveryFilter{Port: "retried"}, 0, time.Hour, false, "check its spelling")
		v.cfg.CatchUp = func(context.Context) error { return errors.New("no leader") }
		want(apitypes.DeliveryFilter{}, 3*time.Hour, 4*time.Hour, true, "")
		want(apitypes.DeliveryFilter{}, 3*time.Hour, 6*time.Hour, false, "cannot reach a quorum")
	})
}

// BenchmarkExportOfOneDay exports a day in the middle of 2,500,000 deliveries, 50,000 on each day.
func BenchmarkExportOfOneDay(b *testing.B) {
	const days, perDay = 50, 50_000
	v := newJournalView(b)
	v.start = v.start.Add(-days * 24 * time.Hour)
	for i := range days * perDay {
		at := time.Duration(i) * (24 * time.Hour / perDay)
		about := v.about(uuid.Must(uuid.NewV7()).String(), "orders")
		about.Name = fmt.Sprintf("order-%08d.json", i)
		sum := sha256.Sum256([]byte(about.Name))
		about.ReceivedMs = v.start.Add(at).UnixMilli()
		about.Received = &journalpb.Checksum{Size: 900, Sha256: sum[:]} // a step has changed it
		v.deliver(at, about, "erp", "/srv/erp/inbox/"+about.Name, false)
		if i%35 == 0 { // a minute has passed
			check(b, v.cfg.Journal.Sync(b.Context()))
		}
	}
	day := apitypes.DeliveryFilter{Since: v.start.Add(25 * 24 * time.Hour), Until: v.start.Add(26 * 24 * time.Hour)}
	var first time.Duration
	var heap runtime.MemStats
	for b.Loop() {
		began, rows := time.Now(), 0
		check(b, v.ExportDeliveries(b.Context(), day, func(*apitypes.Delivery) error {
			switch rows++; rows {
			case 1:
				first = time.Since(began)
			case perDay:
				runtime.GC()
				runtime.ReadMemStats(&heap)
			}
			return nil
		}))
		if rows != perDay {
			b.Fatalf("got %d rows", rows)
		}
	}
	b.ReportMetric(float64(first.Milliseconds()), "ms-to-first-row")
	b.ReportMetric(float64(heap.HeapAlloc)/1e6, "heap-MB")
	b.ReportMetric(float64(v.cfg.Journal.Stats().Bytes)/(days*perDay), "bytes/delivery")
}
