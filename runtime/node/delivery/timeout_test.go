package delivery

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// silentLink is a handler that never responds.
type silentLink struct{ doneCh chan struct{} }

func (silentLink) Send(context.Context, *adapterpb.ToAdapter) error { return nil }

func (l silentLink) Done() <-chan struct{} { return l.doneCh }

func TestAttemptTimesOutAfterAnHour(t *testing.T) {
	store := raft.NewInmemStore()
	_, transport := raft.NewInmemTransport("a")
	l, err := ledger.Open(ledger.Config{
		Node: "a", Log: slog.New(slog.DiscardHandler),
		Timing: ledger.Timing{Heartbeat: time.Minute, Election: time.Minute, LeaderLease: time.Minute, Commit: time.Second},
		Logs:   store, Votes: store, Snapshots: raft.NewInmemSnapshotStore(), Transport: transport,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close(t.Context())
	race.Synctest(t, func(t *testing.T) {
		s := &Sender{Node: "a", Ports: exchange.NewPorts(), Ledger: l}
		nodes := &portNodes{generation: l.Generation()}
		nodes.byPort.Store("out", "a")
		s.nodes.Store(nodes)
		link := silentLink{make(chan struct{})}
		s.Ports.Attach(link, "out", exchange.PortLimits{})
		defer s.Ports.Wait()
		defer close(link.doneCh)

		started := time.Now()
		_, err := s.Call(t.Context(), ownership.Tenure{}, exchange.Request{Op: exchange.OpSend, Port: "out", Message: &exchange.Message{Id: "m1"}})
		if got := time.Since(started); err == nil || got != time.Hour {
			t.Errorf("got %v after %v, want an error after 1h", err, got)
		}
	})
}
