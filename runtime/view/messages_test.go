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

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openHistory(t *testing.T) *tracking.Store {
	s, err := tracking.Open(tracking.Config{Dir: t.TempDir()})
	check(t, err)
	t.Cleanup(func() { check(t, s.Close(context.Background())) })
	return s
}

// viewOfHistory returns a view with an empty ledger, whose node is delivering the item "slow".
func viewOfHistory(t *testing.T, replica *tracking.Store) *View {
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
			{"kept", time.Hour, "received, routed a, failed a, routed b backup, sent b", "settled"},
			{"filtered", time.Hour, "received, dropped", "settled"},
			{"discarded", time.Hour, "received, discarded, settled", "discarded"},
		} {
			for step := range strings.SplitSeq(test.steps, ",") {
				e := tracking.Entry{At: time.Now().Add(-test.age), Message: test.id, Key: test.id, Name: test.id + ".csv", Location: "in", Node: "a"}
				fmt.Sscan(step, &e.Kind, &e.Port, &e.Text)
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

func TestClosestNames(t *testing.T) {
	known := []string{"orders.erp", "hr.erp", "hr.erp2", "bank"}
	for name, want := range map[string][]string{"erp": {"hr.erp", "orders.erp"}, "Bnak": {"bank"}, "order.erp": {"orders.erp"}, "archive": nil} {
		if got := closestNames(name, known); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
