package exchange

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// checkpointLink is a handler that only loads and saves checkpoints.
type checkpointLink struct {
	Link
	e        *Exchange
	answerCh chan *adapterpb.Checkpointed
}

func newCheckpointOwner(w *world) *checkpointLink {
	w.configure = func(cfg *Config) {
		cfg.Checkpoint = func(record string) []byte {
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.machine.State().GetRecords()[record].GetCheckpoint().GetData()
		}
	}
	e, s := w.owner(map[string]PortPolicy{"out": {}})
	waitIdle()
	l := &checkpointLink{Link: s, e: e, answerCh: make(chan *adapterpb.Checkpointed, 1)}
	e.Attach(l, []string{"in"})
	return l
}

func (l *checkpointLink) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	if answer := m.GetCheckpointed(); answer != nil {
		l.answerCh <- answer
	}
	return nil
}

// ask saves data, or loads if it is empty.
func (l *checkpointLink) ask(data string) *adapterpb.Checkpointed {
	l.e.Handle(l, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Checkpoint{
		Checkpoint: &adapterpb.Checkpoint{Location: "in", Save: data != "", Data: []byte(data)},
	}})
	return <-l.answerCh
}

func TestCheckpointReachesTheNextOwnerAndNeverGoesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		if err := w.apply(&pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{
			Version: 2, Groups: []string{"g"}, Locations: map[string]string{"in": "g"}, Sources: map[string]*pb.Source{"in": {Identity: "db"}},
		}}}); err != nil {
			t.Fatal(err)
		}
		first := newCheckpointOwner(w)
		defer first.e.Close()
		if answer := first.ask("first"); answer.GetError() != nil {
			t.Fatal(answer)
		}
		delayed := &pb.FateChange{Location: "in", Change: &pb.FateChange_Checkpoint{
			Checkpoint: &pb.Checkpoint{Data: []byte("delayed"), Incarnation: first.e.cfg.Tenure.Incarnation},
		}}
		if err := first.e.committer.Commit(t.Context(), delayed); err != nil {
			t.Fatal(err)
		}
		delayed.Location = "unknown"
		if err := first.e.committer.Commit(t.Context(), delayed); !errors.Is(err, ledger.ErrUnknown) {
			t.Errorf("a location without a record: got %v", err)
		}
		second := newCheckpointOwner(w)
		defer second.e.Close()
		if first.ask("fenced").GetError() == nil {
			t.Error("the former owner's save succeeded")
		}
		if got := string(second.ask("").GetData()); got != "first" {
			t.Errorf("the next owner loaded %q, want first", got)
		}
	})
}

func TestAdaptersAreToldThatTheClusterIsUpgraded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newCheckpointOwner(newWorld(t))
		defer l.e.Close()
		if !l.ask("").GetUpgraded() {
			t.Error("the cluster does not count as upgraded")
		}
	})
}
