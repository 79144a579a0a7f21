package exchange

import (
	"context"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A pushed source that cannot recall a suspended item no longer has it. The remedy is to discard the
// message and submit the item again, usually under the same key. That submission must become a new
// message: mistaking it for the discarded one would acknowledge it without delivering it.

// recallState is what this owner has learned from recalling an item.
type recallState uint8

const (
	recallUnanswered recallState = iota
	recallConfirmed              // the next offer is the recalled item
	recallEnding                 // the source lacks the item, and the consequence is being committed
)

// deferOfferLocked sets an offer aside while it is unknown whether it is a discarded item or a new
// submission, and asks the source. It reports whether it has.
func (r *receiver) deferOfferLocked(c candidate) bool {
	key := c.item.GetKey()
	k := r.fates[key]
	if k == nil || !c.pushed {
		return false
	}
	unanswered := k.fate.GetState() == pb.Fate_DISCARDED && k.fate.GetRecall() && k.recall == recallUnanswered
	if !unanswered && k.recall != recallEnding {
		return false
	}
	r.reoffered[key] = c
	if unanswered {
		k.recalled = time.Time{}
		r.tasks.start(func(ctx context.Context) { r.recall(ctx, time.Now()) })
	}
	return true
}

// resumeOfferLocked queues the offer that deferOfferLocked has set aside, if there is one.
func (r *receiver) resumeOfferLocked(key string) {
	if c, ok := r.reoffered[key]; ok && r.underWay[key] == nil {
		delete(r.reoffered, key)
		r.waiting.add(c)
	}
}

// endUnrecalledLocked commits the consequence of a failed recall in the background.
func (r *receiver) endUnrecalledLocked(key string, what absence, reason string) {
	k := r.fates[key]
	// The fate stays if the source may still present the discarded item: in a listing, because it
	// was never told of the suspension, or because an earlier recall has found the item.
	forget := k.fate.GetState() == pb.Fate_DISCARDED && !k.listed && !k.sourceUnaware && k.recall != recallConfirmed
	k.recall = recallEnding
	r.tasks.start(func(ctx context.Context) {
		changes := []*pb.FateChange{r.absenceChange(key, what, reason)}
		if forget {
			changes = append(changes, r.absenceChange(key, forgetFate, ""))
		}
		r.commitEnds(ctx, changes)
		r.mu.Lock()
		defer r.mu.Unlock()
		k.recall = recallUnanswered
		r.resumeOfferLocked(key)
		r.startLocked()
	})
}
