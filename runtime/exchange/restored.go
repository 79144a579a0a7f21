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

func (r *receiver) heldLocked() string { return cmp.Or(r.restored, r.heldFor, r.lacksStore()) }

// SetRestored stops a location from taking up items after a backup was restored. The status shows the
// reason; an empty reason lets the location continue.
func (e *Exchange) SetRestored(location, reason string) {
	r := e.receivers.get(location)
	if r == nil {
		return
	}
	r.mu.Lock()
	r.restored = reason
	r.mu.Unlock()
	r.nudge()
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
	if r.adopted {
		return
	}
	r.adopted = true
	r.tasks.start(func(ctx context.Context) {
		if r.adopt(ctx) {
			done(ctx)
		}
	})
}

// adopt returns false if ctx ends, or the location is released, before everything is committed.
func (r *receiver) adopt(ctx context.Context) bool {
	tick := time.NewTicker(adoptAgain)
	defer tick.Stop()
	listed := make(chan adoption, 1)
	for {
		r.mu.Lock()
		r.adopting = listed
		r.mu.Unlock()
		r.say(ctx, r.pollNow())
		select {
		case a := <-listed:
			for len(a.changes) > 0 {
				n := min(len(a.changes), maxBatch)
				r.commitEnds(ctx, a.changes[:n])
				a.changes = a.changes[n:]
			}
			if a.complete && ctx.Err() == nil {
				return true
			}
		case <-tick.C: // the location has no handler, or its source is unreachable
			r.mu.Lock()
			released := r.restored == ""
			r.mu.Unlock()
			if released {
				return false
			}
		case <-ctx.Done():
			return false
		}
	}
}

// adoptLocked passes the items of a complete listing to adopt.
func (r *receiver) adoptLocked() {
	if r.adopting == nil || r.restored == "" {
		return
	}
	a := adoption{complete: len(r.unopened) == 0}
	add := func(key string, likeness uint64) {
		a.changes = append(a.changes, &pb.FateChange{Location: r.loc.record(), Key: key, Change: &pb.FateChange_Adopt{
			Adopt: &pb.Adopt{MessageId: r.e.cfg.NewID(), Likeness: likeness},
		}})
	}
	for key, likeness := range r.listing {
		if r.fates[key] == nil && !r.unopened[key] {
			add(key, likeness)
		}
	}
	for key, k := range r.fates {
		if k.fate.GetState() == pb.Fate_INTENDED { // the item was under way at the time of the backup
			add(key, 0)
		}
	}
	r.adopting <- a // does not block, because adopt requests one listing at a time
	r.adopting = nil
}
