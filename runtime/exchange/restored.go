package exchange

import (
	"cmp"
	"context"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// adoptAgain is how often a source is asked for the listing whose items count as delivered.
const adoptAgain = 10 * time.Second

// adoption has the items of a listing that are not known to be delivered.
type adoption struct {
	changes []*pb.FateChange
	// complete means that the listing has no unopened items.
	complete bool
}

// intakeHolds has the reasons why a location may not pick up items.
type intakeHolds struct {
	*receiver
	stopped  bool          // by an operator
	heldFor  string        // see Exchange.Hold
	restored string        // see Exchange.SetRestored
	adopting chan adoption // receives the items of the next listing; nil: adopt is not waiting
	adopted  bool          // Adopt has been called
}

// reasonLocked returns why the location is held, or "". A stop by an operator is not a hold.
func (h *intakeHolds) reasonLocked() string {
	return cmp.Or(h.restored, h.heldFor, h.kept.unavailable())
}

// SetRestored stops a location from taking up items after a backup was restored. The status shows the
// reason; an empty reason lets the location continue.
func (e *Exchange) SetRestored(location, reason string) {
	r := e.receivers.get(location)
	if r == nil {
		return
	}
	r.mu.Lock()
	r.holds.restored = reason
	r.mu.Unlock()
	r.schedule.nudge()
}

// Adopt marks everything that a location's source has now as delivered, and calls done when that is
// committed. The location must be stopped by SetRestored. Only the first call has an effect.
func (e *Exchange) Adopt(location string, done func(context.Context)) {
	r := e.receivers.get(location)
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.holds.adopted {
		return
	}
	r.holds.adopted = true
	r.tasks.start(func(ctx context.Context) {
		if r.holds.adopt(ctx) {
			done(ctx)
		}
	})
}

// adopt returns false if ctx ends, or the location is released, before everything is committed.
func (h *intakeHolds) adopt(ctx context.Context) bool {
	tick := time.NewTicker(adoptAgain)
	defer tick.Stop()
	listed := make(chan adoption, 1)
	for {
		h.mu.Lock()
		h.adopting = listed
		h.mu.Unlock()
		h.handler.say(ctx, h.handler.pollRequest())
		select {
		case a := <-listed:
			for len(a.changes) > 0 {
				n := min(len(a.changes), maxBatch)
				h.fates.commitIdle(ctx, a.changes[:n])
				a.changes = a.changes[n:]
			}
			if a.complete && ctx.Err() == nil {
				return true
			}
		case <-tick.C: // the location has no handler, or its source is unreachable
			h.mu.Lock()
			released := h.restored == ""
			h.mu.Unlock()
			if released {
				return false
			}
		case <-ctx.Done():
			return false
		}
	}
}

// adoptLocked passes the items of a complete listing to adopt.
func (h *intakeHolds) adoptLocked() {
	if h.adopting == nil || h.restored == "" {
		return
	}
	a := adoption{complete: len(h.listing.unopened) == 0}
	add := func(key string, likeness uint64) {
		a.changes = append(a.changes, &pb.FateChange{Location: h.loc.record(), Key: key, Change: &pb.FateChange_Adopt{
			Adopt: &pb.Adopt{MessageId: h.e.cfg.NewID(), Likeness: likeness},
		}})
	}
	for key, likeness := range h.listing.keys {
		if h.fates.byKey[key] == nil && !h.listing.unopened[key] {
			add(key, likeness)
		}
	}
	for key, k := range h.fates.byKey {
		if k.fate.GetState() == pb.Fate_INTENDED { // the item was under way at the time of the backup
			add(key, 0)
		}
	}
	h.adopting <- a // does not block, because adopt requests one listing at a time
	h.adopting = nil
}
