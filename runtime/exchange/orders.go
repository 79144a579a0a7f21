package exchange

import (
	"context"
	"fmt"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// recallAgain is the time after which a source that has not offered a recalled item is asked
// again.
const recallAgain = 30 * time.Second

// Refresh applies the operators' orders: suspended items that were resumed or discarded, and
// ports that were stopped or started. Call it after the replica has changed; it does not
// block for long.
func (e *Exchange) Refresh() {
	e.sendPorts.wake()
	for _, r := range e.receivers.all() {
		if r.applyOrders() {
			r.tasks.start(func(ctx context.Context) { r.recall(ctx, time.Now()) })
		}
	}
}

// ordersPending reports whether the replica's number of suspended items differs from this
// owner's. Comparing the numbers avoids a look at each of perhaps a million items, which takes
// seconds. An order and a new suspension may cancel each other out in the number; the order
// is then found as soon as this owner has counted the suspension.
func (r *receiver) ordersPending() bool {
	if r.e.cfg.Suspended == nil {
		return true
	}
	now := r.e.cfg.Suspended(r.loc.record())
	r.mu.Lock()
	defer r.mu.Unlock()
	return now != r.counts.of[countedSuspended]
}

// applyOrders takes the fates of items that are no longer suspended from the replica, and
// reports whether there were any.
func (r *receiver) applyOrders() bool {
	if !r.ordersPending() {
		return false
	}
	r.mu.Lock()
	var suspended []string
	for key, k := range r.fates {
		if k.fate.GetState() == pb.Fate_SUSPENDED {
			suspended = append(suspended, key)
		}
	}
	r.mu.Unlock()
	any := false
	for _, key := range suspended {
		any = r.applyOrder(key) || any
	}
	return any
}

// applyOrder does the same for one item, and reports whether its fate has changed.
func (r *receiver) applyOrder(key string) bool {
	now := r.e.cfg.Fate(r.loc.record(), key)
	r.mu.Lock()
	defer r.mu.Unlock()
	k := r.fates[key]
	if k != nil && isSameSuspension(k.fate, now) {
		k.fate = now // the details of a suspended item are in memory once, however many there are
		return false
	}
	if k == nil || k.fate.GetState() != pb.Fate_SUSPENDED || !now.GetRecall() || now.GetMessageId() != k.fate.GetMessageId() {
		return false
	}
	if n := now.GetSuspensions(); n != 0 && n < k.fate.GetSuspensions() {
		return false // the replica lacks the latest suspension, so the order was for an earlier one
	}
	r.setFateLocked(key, now, now.GetState() == pb.Fate_INTENDED)
	k.recalled, k.recall = time.Time{}, recallUnanswered
	delete(r.readFailures, key)
	r.startLocked() // the item may no longer hold its lane
	return true
}

func isSameSuspension(f, other *pb.Fate) bool {
	return f.GetState() == pb.Fate_SUSPENDED && other.GetState() == pb.Fate_SUSPENDED &&
		f.GetMessageId() == other.GetMessageId() && f.GetSuspensions() == other.GetSuspensions() && f.GetSuspensions() != 0
}

// recall asks the source to offer resumed and discarded items again that it had put aside.
func (r *receiver) recall(ctx context.Context, now time.Time) {
	r.mu.Lock()
	link := r.link
	var keys []string
	for key, k := range r.fates {
		if k.fate.GetRecall() && k.fate.GetState() != pb.Fate_SUSPENDED && r.underWay[key] == nil && now.Sub(k.recalled) >= recallAgain {
			k.recalled = now
			keys = append(keys, key)
		}
	}
	r.mu.Unlock()
	for _, key := range keys {
		if link == nil {
			return
		}
		err := link.Send(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Recall{Recall: &adapterpb.Recall{Location: r.loc.Name, Key: key}}})
		if err != nil { // the next handler will be asked
			r.log.Warn("the handler could not be asked for an item that was resumed or discarded", "item", key, "error", err)
			return
		}
	}
}

// recalledLocked handles the source's answer. Without an error, the source will offer the item.
func (r *receiver) recalledLocked(m *adapterpb.Recalled) {
	k := r.fates[m.GetKey()]
	switch {
	case k == nil || !k.fate.GetRecall() || k.recall == recallEnding: // the answer to a repeated request
		return
	case m.GetError() == nil:
		k.recall = recallConfirmed
		r.resumeOfferLocked(m.GetKey())
		return
	case r.underWay[m.GetKey()] != nil:
		return
	}
	r.lastError = fmt.Sprintf("item %q cannot be brought back: %s", m.GetKey(), m.GetError().GetText())
	r.log.Warn("item cannot be brought back", "item", m.GetKey(), "error", m.GetError().GetText())
	kind, what, reason := m.GetError().GetKind(), settleFate, gone
	switch {
	case kind != adapterpb.Error_GONE && kind != adapterpb.Error_PERMANENT:
		return // recall asks again
	case k.fate.GetState() == pb.Fate_INTENDED:
		what = suspendFate
		if kind == adapterpb.Error_PERMANENT {
			reason = m.GetError().GetText()
		}
	}
	r.endUnrecalledLocked(m.GetKey(), what, reason)
}

// Poll makes the location's handler list its source now. It returns false if no handler runs.
func (e *Exchange) Poll(ctx context.Context, location string) bool {
	r := e.receivers.get(location)
	if r == nil {
		return false
	}
	r.mu.Lock()
	runs := r.link != nil
	if runs {
		r.poll.request(time.Now())
		r.nudge()
	}
	r.mu.Unlock()
	if runs {
		r.say(ctx, r.pollNow())
	}
	return runs
}

// Hold stops a location from taking up items. The status shows the reason; an empty reason lets
// the location continue.
func (e *Exchange) Hold(location, reason string) {
	r := e.receivers.get(location)
	if r == nil {
		return
	}
	r.mu.Lock()
	r.heldFor = reason
	r.mu.Unlock()
	r.nudge()
}

// SetStopped stops or starts a location by order.
func (e *Exchange) SetStopped(location string, stopped bool) {
	r := e.receivers.get(location)
	if r == nil {
		return
	}
	r.mu.Lock()
	r.stopped = stopped
	r.mu.Unlock()
	r.nudge()
}

// SetLookingSince changes a location's [Location.LookingSince].
func (e *Exchange) SetLookingSince(location string, since time.Time) {
	r := e.receivers.get(location)
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.loc.LookingSince = since
}
