package node

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const (
	// keptUnknown is how long an item may be on disk without a ledger entry before it is reported.
	keptUnknown = 10 * time.Second
	// keptSwept is how long content is retained after the ledger has forgotten its item. It is
	// far longer than a replica with a valid lease can lag.
	keptSwept = time.Hour
	sweepKept = 10 * time.Minute
	// checkKept is the interval between history lookups for unknown items, and keptQuestions limits the
	// lookups per interval.
	checkKept     = 5 * time.Second
	keptQuestions = 16
)

// sweepKept removes kept content whose item was delivered or discarded under another owner. For
// this node's own groups, the exchange removes it.
func (n *Node) sweepKept(ctx context.Context) {
	tick := time.NewTicker(sweepKept)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if !n.leaseHolder.Lease().Valid() {
				continue
			}
			if err := n.kept.Sweep(keptSwept, func(record, key string) bool { return n.groups.Fate(record, key) != nil }); err != nil {
				n.log.Warn("cannot delete unneeded content from disk", "error", err)
			}
		}
	}
}

// checkKept confirms stored copies that another owner has delivered. That clears their alert, prevents a
// second send, and lets sweepKept remove them.
func (n *Node) checkKept(ctx context.Context) {
	tick := time.NewTicker(checkKept)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			n.confirmDelivered(ctx)
		}
	}
}

func (n *Node) confirmDelivered(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, checkKept)
	defer cancel()
	err := n.kept.ConfirmDelivered(keptUnknown, keptQuestions, func(id, key string) bool {
		m, err := n.backend.View.Message(ctx, id)
		return err == nil && m.Key == key && m.Outcome == apitypes.OutcomeDelivered
	})
	if err != nil {
		n.log.Warn("cannot mark stored content as delivered", "error", err)
	}
}

// queueCapacity implements kept.ServersConfig.Capacity.
func (n *Node) queueCapacity() int64 {
	if s := n.queues.Status(); s != nil {
		return int64(s.MaxBytes)
	}
	return 0
}
