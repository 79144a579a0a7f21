package exchange

import (
	"context"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// If a push source cannot recall a suspended item, it no longer has the item. The fix is to
// discard the message and submit the item again, usually under the same key. That submission
// must become a new message: mistaking it for the discarded one would acknowledge it without
// delivering it.

// recallState is what this owner has learned from recalling an item.
type recallState uint8

const (
	recallUnanswered recallState = iota
	recallConfirmed              // the next offer is the recalled item
	recallEnding                 // the source does not have the item, and the resulting change is being committed
)

// deferOfferLocked defers an offer, and asks the source, if it is not yet known whether the
// offer is a discarded item or a new submission. It reports whether it deferred the offer.
func (p *dispatcher) deferOfferLocked(c candidate) bool {
	key := c.item.GetKey()
	k := p.fates.byKey[key]
	if k == nil || !c.pushed || c.isRequest() {
		return false
	}
	unanswered := k.fate.GetState() == pb.Fate_DISCARDED && k.fate.GetRecall() && k.recall == recallUnanswered
	if !unanswered && k.recall != recallEnding {
		return false
	}
	p.reoffered[key] = c
	if unanswered {
		k.recalled = time.Time{}
		p.tasks.start(func(ctx context.Context) { p.recalls.request(ctx, time.Now()) })
	}
	return true
}

// resumeOfferLocked queues the offer that deferOfferLocked deferred, if any.
func (p *dispatcher) resumeOfferLocked(key string) {
	if c, ok := p.reoffered[key]; ok && p.inFlight[key] == nil {
		delete(p.reoffered, key)
		p.waiting.add(c)
	}
}

// endUnrecalledLocked commits the result of a failed recall in the background.
func (c *recaller) endUnrecalledLocked(key string, what absence, reason string) {
	k := c.fates.byKey[key]
	// Keep the fate if the discarded item can still reappear: it is listed, the source was never
	// told about the suspension, an earlier recall found it, or another node may have stored it.
	forget := k.fate.GetState() == pb.Fate_DISCARDED && !k.listed && !k.sourceUnaware && !k.fate.IsOutstanding() &&
		k.recall != recallConfirmed && !isResend(key, k.fate.GetMessageId())
	k.recall = recallEnding
	c.tasks.start(func(ctx context.Context) {
		changes := []*pb.FateChange{c.janitor.absenceChange(key, what, reason)}
		if forget {
			changes = append(changes, c.janitor.absenceChange(key, forgetFate, ""))
		}
		c.fates.commitIdle(ctx, changes)
		c.mu.Lock()
		defer c.mu.Unlock()
		k.recall = recallUnanswered
		c.deliveries.resumeOfferLocked(key)
		c.deliveries.startLocked()
	})
}
