package ownership

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// Unfit returns why this node must not act although it is alive and hears the leader, or
// nil.
func (t *LeaseHolder) Unfit() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unfit
}

func (t *LeaseHolder) setUnfit(err error) {
	t.mu.Lock()
	was := t.unfit
	t.unfit = err
	t.mu.Unlock()
	if differs := errors.Is(err, ErrDiverged); differs != errors.Is(was, ErrDiverged) && t.cfg.Fit != nil {
		t.cfg.Fit(!differs)
	}
	switch {
	case err != nil && (was == nil || was.Error() != err.Error()):
		t.cfg.Logger.Error("this node gives up its groups when its lease ends, and takes no others", "reason", err)
	case err == nil && was != nil:
		t.cfg.Logger.Info("this node may own groups again")
	}
}

// maxBehind is how many TTLs the replica may lack a committed entry before the node gives up
// its groups.
const maxBehind = 4

// missingEntry is a committed entry that the replica has not applied, and since when the
// node knows of it. Zero: none is known.
type missingEntry struct {
	index uint64
	since bootclock.Time
}

// requestLease requests a lease from the leader once, and notes whether this node is fit for
// one. A node whose replica is stalled does not ask: it would keep groups by an outdated
// state, and would miss an order to hand them over.
func (t *LeaseHolder) requestLease(ctx context.Context, id string) (grant LeaseGrant, err error) {
	if err := t.Unfit(); errors.Is(err, ErrDiverged) {
		// Another leader may not know of the difference, so only a confirmation ends the refusal.
		if !t.recheck(ctx, id) {
			return grant, err
		}
		t.setUnfit(nil)
	}
	if err := t.behind(); err != nil {
		t.setUnfit(err)
		return grant, err
	}
	r := LeaseRequest{Incarnation: id, TTL: t.cfg.TTL, Profile: t.cfg.Profile}
	if t.cfg.Digest != nil {
		r.Digest = t.cfg.Digest()
	}
	ctx, cancel := context.WithTimeout(ctx, t.TTL()*3/4) // a later answer is hardly worth anything
	defer cancel()
	grant, err = t.cfg.lease(ctx, r)
	switch {
	case errors.Is(err, ErrUnfit):
		t.setUnfit(err)
	case err == nil, errors.Is(err, ledger.ErrFenced):
		t.setUnfit(nil)
	}
	if err != nil {
		return grant, err
	}
	t.committed(grant.Index)
	if grant.TTL == 0 {
		if t.grantsRequireTTL() {
			return grant, errNoTTL
		}
		grant.TTL = t.cfg.TTL
	}
	return grant, nil
}

// recheck sends the digest of a refused replica to the leader, and reports whether a majority
// agrees with it. A leader of an earlier version never confirms.
func (t *LeaseHolder) recheck(ctx context.Context, id string) bool {
	if t.cfg.Digest == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, t.TTL()*3/4)
	defer cancel()
	answer, err := t.cfg.lease(ctx, LeaseRequest{Recheck: t.cfg.Session(id).GetNode(), Digest: t.cfg.Digest()})
	return err == nil && answer.Confirmed
}

// errNoTTL: the leader is a node of an earlier version, which this cluster refuses.
var errNoTTL = errors.New("the leader does not say how long the lease lasts")

// grantsRequireTTL reports whether every leader has to say how long a lease lasts.
func (t *LeaseHolder) grantsRequireTTL() (named bool) {
	t.cfg.Replica.View(func(s *pb.State) { named = s.GetVersion() >= ledger.VersionOfSettings })
	return named
}

func (t *LeaseHolder) applied() (index uint64) {
	t.cfg.Replica.View(func(s *pb.State) { index = s.GetIndex() })
	return index
}

// committed notes a committed entry, unless an earlier one is already missing.
func (t *LeaseHolder) committed(index uint64) {
	applied := t.applied()
	t.mu.Lock()
	defer t.mu.Unlock()
	if index > applied && t.missing.index <= applied {
		t.missing = missingEntry{index, t.cfg.Now()}
	}
}

// behind returns an ErrUnfit if the replica has lacked an entry for too long.
func (t *LeaseHolder) behind() error {
	applied := t.applied()
	t.mu.Lock()
	defer t.mu.Unlock()
	late, tolerated := t.cfg.Now().Sub(t.missing.since), maxBehind*t.ttlLocked()
	if t.missing.index <= applied || late <= tolerated {
		return nil
	}
	return fmt.Errorf("%w: its copy of the ledger is behind: it has entry %d, and has lacked entry %d for more than %v. "+
		"Look at this node's disk, and at its connection with the leader; it takes part again when it has caught up",
		ErrUnfit, applied, t.missing.index, tolerated)
}

// awaitRegistration waits until the replica has applied this incarnation's registration, and
// reports whether it has: a node that is still catching up should not get groups. It ends
// with ctx.
func (t *LeaseHolder) awaitRegistration(ctx context.Context, id string, seen uint64) (shown bool) {
	node := t.cfg.Session(id).GetNode()
	changes, stop := t.cfg.Replica.Changes()
	defer stop()
	tick := time.NewTicker(t.TTL() / 16) // in case a signal is missing
	defer tick.Stop()
	for {
		t.cfg.Replica.View(func(s *pb.State) {
			// The session itself may already be forgotten.
			shown = s.GetSessions()[id] != nil || s.GetNodes()[node].GetRegistered() > seen
		})
		if shown {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-changes:
		case <-tick.C:
		}
	}
}

// lease requests a lease with the configured function.
func (c *LeaseHolderConfig) lease(ctx context.Context, r LeaseRequest) (LeaseGrant, error) {
	if c.Lease != nil {
		return c.Lease(ctx, r)
	}
	return LeaseGrant{}, c.Renew(ctx, r.Incarnation)
}

// awaitFit waits until the leader would grant this node a lease, and reports whether ctx is
// still alive. Until then, a new incarnation would only expire like the last one, id, whose
// name the requests carry.
func (t *LeaseHolder) awaitFit(ctx context.Context, id string) bool {
	for t.Unfit() != nil {
		if !pause.For(ctx, t.TTL()/4) {
			return false
		}
		_, _ = t.requestLease(ctx, id) // stores its result in Unfit
	}
	return ctx.Err() == nil
}
