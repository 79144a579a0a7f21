package exchange

import (
	"context"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A suspended item is outstanding until its broker confirms a verdict on it. The broker may not have
// had one: an operator stopped the item while no node held it, its node failed, or the dead-letter
// queue refused it. The broker then redelivers the item to any node, and a recall does not find it.
// An operator's decision has to last until that redelivery, so the ledger records this state.

// isOriginalOffer reports whether a verdict on the candidate reaches the broker's own message.
func (c *candidate) isOriginalOffer() bool { return c.pushed && !c.recalled && !c.isRequest() }

// isRecalled reports whether the source has announced that it will offer the item on request.
func (k *knownItem) isRecalled() bool {
	return k != nil && k.fate.GetRecall() && k.recall == recallConfirmed
}

// staysOutstanding returns the value of Suspend.outstanding for this delivery.
func (d *delivery) staysOutstanding() bool {
	fate := d.currentFate()
	switch {
	case !d.fate.hasProgress():
		return false
	case d.isOriginalOffer(), fate.IsOutstanding():
		return true
	}
	d.r.mu.Lock()
	defer d.r.mu.Unlock()
	idle := d.r.deliveries.inspecting == d // see suspendIdle
	return idle && !fate.GetRecall() && fate.GetRequest() == nil && !isResend(d.item.GetKey(), d.id)
}

// noteAcknowledged commits that the broker has confirmed a verdict. If that fails, the item merely
// stays outstanding.
func (d *delivery) noteAcknowledged(ctx context.Context) {
	if d.isOriginalOffer() && d.currentFate().IsOutstanding() {
		_ = d.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Acknowledged{Acknowledged: &pb.Acknowledged{}}})
		d.r.recalls.applyCommand(d.item.GetKey()) // the commit may have replaced a command's result in the table
	}
}

// redeliveries decides how long a location waits for its outstanding items.
type redeliveries struct {
	*receiver
	// stalled is the last time at which a redelivery might not have reached a delivery.
	stalled time.Time
}

// observe checks whether the location is receiving.
func (r *redeliveries) observe(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	paused := r.schedule.paused != nil && *r.schedule.paused
	backedUp := !r.deliveries.hasCapacityLocked() && len(r.outage.blocked)+r.deliveries.retrying > 0
	if paused || backedUp || r.handler.connected.IsZero() || r.loc.Shared && r.sharing.isAnotherNodeStalled(now) {
		r.stalled = now
	}
}

// isExpectedLocked reports whether to keep waiting for an item's redelivery. The wait is short, because
// the broker may have dropped the message, and a new one with its key would be mistaken for it.
func (r *redeliveries) isExpectedLocked(k *knownItem, now time.Time) bool {
	age := now.Sub(k.since)
	return k.fate.IsOutstanding() && age < pushedGrace && min(age, now.Sub(r.stalled)) < settledGrace
}

// postponesLocked reports whether it is too early to act on a failed recall, because a resumed item may
// still be redelivered.
func (r *redeliveries) postponesLocked(k *knownItem, now time.Time) bool {
	return k.fate.GetState() == pb.Fate_INTENDED && r.isExpectedLocked(k, now)
}
