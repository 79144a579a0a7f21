package view

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openHistory(t testing.TB) *tracking.Store {
	s, err := tracking.Open(tracking.Config{Dir: t.TempDir()})
	check(t, err)
	t.Cleanup(func() { check(t, s.Close(context.Background())) })
	return s
}

// viewOfHistory returns a view with an empty ledger, whose node is delivering the item "slow".
func viewOfHistory(t testing.TB, replica *tracking.Store) *View {
	store := raft.NewInmemStore()
	_, transport := raft.NewInmemTransport("a")
	l, err := ledger.Open(ledger.Config{
		Node: "a", Logs: store, Votes: store, Snapshots: raft.NewInmemSnapshotStore(), Transport: transport,
		Timing: ledger.Timing{Heartbeat: time.Second, Election: time.Second, LeaderLease: time.Second, Commit: time.Second},
	})
	check(t, err)
	t.Cleanup(func() { check(t, l.Close(context.Background())) })
	log := slog.New(slog.DiscardHandler)
	return New(Config{
		Node: "a", Ledger: l, Deployed: deployed.New(l, log), History: openHistory(t), Log: log,
		Replicas: func() []*tracking.Store { return []*tracking.Store{replica} },
		Members:  func() []membership.Member { return nil },
		InFlight: func(_, key string) (api.Message, bool) { return api.Message{}, key == "slow" },
	})
}

func TestMessageIsSettledOnlyOnEvidence(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		replica := openHistory(t)
		v := viewOfHistory(t, replica)
		replica.Note(tracking.Entry{At: time.Now().Add(-time.Minute), Message: "failover", Location: "in", Kind: tracking.Settled})
		for _, test := range []struct {
			id    string
			age   time.Duration
			steps string // kind, port and text
			want  string
		}{
			{"new", 0, "received", "in-flight"},
			{"slow", time.Hour, "received", "in-flight"},
			{"crashed", time.Hour, "received", "unknown"},
			{"half", time.Hour, "received, routed a, routed b, sent a", "unknown"},
			{"failover", time.Hour, "received, routed a", "settled"},
			{"kept", time.Hour, "received, routed a, failed a, routed b backup_of_a, sent b", "settled"},
			{"filtered", time.Hour, "received, dropped", "settled"},
			{"discarded", time.Hour, "received, discarded, settled", "discarded"},
		} {
			for step := range strings.SplitSeq(test.steps, ",") {
				e := tracking.Entry{At: time.Now().Add(-test.age), Message: test.id, Key: test.id, Name: test.id + ".csv", Location: "in", Node: "a"}
				fmt.Sscan(step, &e.Kind, &e.Port, &e.Text)
				e.Text = strings.ReplaceAll(e.Text, "_", " ")
				v.cfg.History.Note(e)
			}
			shown, err := v.Message(t.Context(), test.id)
			check(t, err)
			list, err := v.Messages(t.Context(), api.MessageFilter{Text: test.id + ".csv", State: test.want})
			check(t, err)
			if shown.State != test.want || len(list.Messages) != 1 {
				t.Errorf("%s: shown as %s, and listed %d times as %s", test.id, shown.State, len(list.Messages), test.want)
			}
		}
	})
}

func TestListLinksOnlyCopiesToTheirOriginals(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		v := viewOfHistory(t, openHistory(t))
		properties := map[string]string{"fairlead.resend_of": "original", "fairlead.replaces": "original"}
		for id, want := range map[string]string{"copy": "original", "downstream": ""} {
			v.cfg.History.Note(tracking.Entry{At: time.Now(), Message: id, Key: "resend:copy", Name: id + ".csv", Location: "in", Kind: tracking.Received, Context: properties})
			list, err := v.Messages(t.Context(), api.MessageFilter{Text: id + ".csv"})
			check(t, err)
			if got := list.Messages; len(got) != 1 || got[0].ResendOf != want || got[0].Replaces != want {
				t.Errorf("%s: got %+v, want links to %q", id, got, want)
			}
		}
	})
}

func TestFateIsMergedWithHistory(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		x := viewOfHistory(t, openHistory(t)).items()
		fate := &pb.Fate{State: pb.Fate_INTENDED, Pending: []string{"bank"}}
		fate.SetDetails(&pb.FateDetails{Context: map[string]string{"fairlead.pushed": "true"}})
		m := x.message(ledger.Item{Fate: fate})
		x.enrich(&m, &tracking.Record{Steps: []tracking.Entry{{Kind: tracking.Sent, Port: "bank"}, {Kind: tracking.Sent, Port: "archive"}}})
		if !slices.Equal(m.Delivered, []string{"archive"}) {
			t.Errorf("delivered to %v while %v is pending", m.Delivered, m.Pending)
		}
		if len(m.Context) != 0 || len(fate.GetContext()) != 1 {
			t.Errorf("want the marker only in the fate; the message has %v, and the fate %v", m.Context, fate.GetContext())
		}
	})
}

func TestResumedMissingItemShowsEarlierReason(t *testing.T) {
	m := api.Message{ReasonCode: reasons.Gone, Reason: reasons.GoneText}
	for _, reason := range []string{"timeout", "rejected; it is not listed at its source any more", reasons.GoneText, reasons.GoneText} {
		m.History = append(m.History, api.Step{Kind: tracking.Suspended, Text: reason})
	}
	noteEarlierReason(&m)
	if want := reasons.GoneText + ". Previously suspended because: rejected"; m.Reason != want {
		t.Errorf("got %q, want %q", m.Reason, want)
	}
}
