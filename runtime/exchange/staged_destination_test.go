package exchange

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// repointedAfterStaging is a port that gets destination 2 after it has staged a message at 1.
type repointedAfterStaging struct{ portCaller }

func (p repointedAfterStaging) Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error) {
	reply, err := p.portCaller.Call(ctx, t, r)
	if reply.Destination = 2; r.Op == OpStage {
		reply.Destination = 1
	}
	return reply, err
}

func TestStagedMessageCountsForStagingDestination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before, now := ledger.Destination{ID: 1}, ledger.Destination{ID: 2}
		w := newStagingWorld(t, "one")
		w.kept = true
		w.configure = func(cfg *Config) {
			cfg.BatchCaller = singleCaller{repointedAfterStaging{w}}
		}
		e, s := w.owner(map[string]PortPolicy{"out": {Destination: now}})
		defer e.Close()
		s.list()
		waitIdle()
		if f := e.cfg.Fate("in", "one"); !before.Has(f, "out") || now.Has(f, "out") {
			t.Errorf("recorded as %v, want a delivery to the earlier destination only", f)
		}
	})
}
