package delivery

import (
	"context"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
)

const (
	// exemptionPeriod is how far ahead one record reaches. A busy location renews it halfway.
	exemptionPeriod = 20 * time.Second
	// exemptionWait limits the wait for the first record after a pause, so that a location that needs
	// no ledger does not stall without one.
	exemptionWait = time.Second
)

// Exemption tells the cluster's journal when a location delivers without rows, so that no export of that
// time claims to be complete without asking the history. Safe for concurrent use.
type Exemption struct {
	Location  string
	Reason    journalpb.Exemption_Reason
	Committer *commit.Committer

	mu    sync.Mutex
	until time.Time
	// begun is closed when the first record of the current period is committed.
	begun    chan struct{}
	deadline time.Time
}

// cover returns once the journal knows that this moment is exempt. It does nothing on nil.
func (x *Exemption) cover(ctx context.Context) {
	if x == nil {
		return
	}
	now := time.Now()
	committed := func(error) {}
	x.mu.Lock()
	if now.After(x.until) {
		begun := make(chan struct{})
		x.begun = begun
		x.deadline = now.Add(exemptionWait)
		committed = func(error) { close(begun) }
	}
	renew := x.until.Sub(now) < exemptionPeriod/2
	if renew {
		x.until = now.Add(exemptionPeriod)
	}
	begun, deadline := x.begun, x.deadline
	x.mu.Unlock()
	if renew {
		x.Committer.Append(ctx, journal.Encode(x.recordFrom(now)), committed)
	}
	if isClosed(begun) {
		return
	}
	select {
	case <-begun:
	case <-time.After(time.Until(deadline)):
	case <-ctx.Done():
	}
}

func (x *Exemption) recordFrom(now time.Time) *journalpb.Record {
	period := &journalpb.Exemption{Reason: x.Reason, Location: x.Location, FromMs: now.UnixMilli(), ToMs: now.Add(exemptionPeriod).UnixMilli()}
	return &journalpb.Record{AtNs: now.UnixNano(), Kind: &journalpb.Record_Exemption{Exemption: period}}
}
