package node

import (
	"context"
	"time"
)

const (
	// keptUnknown is how long an item may be on disk without a ledger entry before it is reported.
	keptUnknown = 10 * time.Second
	// keptSwept is how long content is retained after the ledger has forgotten its item. It is
	// far longer than a replica with a valid lease can lag.
	keptSwept = time.Hour
	sweepKept = 10 * time.Minute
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

// queueCapacity implements kept.ServersConfig.Capacity.
func (n *Node) queueCapacity() int64 {
	if s := n.queues.Status(); s != nil {
		return int64(s.MaxBytes)
	}
	return 0
}
