package ownership

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// Unfit returns the reason why this node must not act even though it is alive and can reach the
// leader, or nil.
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
	diverged := errors.Is(err, ErrDiverged)
	wasDiverged := errors.Is(was, ErrDiverged)
	if diverged != wasDiverged && t.cfg.Fit != nil {
		t.cfg.Fit(!diverged)
	}
	if err == nil {
		if was != nil {
			t.cfg.Logger.Info("this node can own groups again")
		}
		return
	}
	alreadyLogged := was != nil && was.Error() == err.Error()
	if !alreadyLogged {
		t.cfg.Logger.Error("this node will lose its groups when its lease expires and will not take new ones", "reason", err)
	}
}

// maxBehind is the number of TTLs for which the replica may lack a committed entry before the
// node stops renewing its lease.
const maxBehind = 4

// missingEntry is a committed entry that the replica has not applied, and the time when the node
// learned of it. The zero value means that there is none.
type missingEntry struct {
	index uint64
	since bootclock.Time
}

// requestLease makes one lease request to the leader and records whether this node is fit to
// hold a lease. A node with a stalled replica does not ask, because it would keep groups based
// on stale state and miss commands to hand them over.
func (t *LeaseHolder) requestLease(ctx context.Context, id string) (grant LeaseGrant, err error) {
	if err := t.Unfit(); errors.Is(err, ErrDiverged) {
		// A new leader may be unaware of the divergence, so only an explicit confirmation clears
		// it.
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
	ctx, cancel := context.WithTimeout(ctx, t.TTL()*3/4) // a later response would be nearly useless
	defer cancel()
	grant, err = t.cfg.Lease(ctx, r)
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

// recheck sends the digest of a rejected replica to the leader and reports whether a majority
// agrees with it. A leader running an older version never confirms.
func (t *LeaseHolder) recheck(ctx context.Context, id string) bool {
	if t.cfg.Digest == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, t.TTL()*3/4)
	defer cancel()
	answer, err := t.cfg.Lease(ctx, LeaseRequest{Recheck: t.cfg.Session(id).GetNode(), Digest: t.cfg.Digest()})
	return err == nil && answer.Confirmed
}

// errNoTTL means that the leader runs an older version that this cluster no longer accepts.
var errNoTTL = errors.New("the leader granted a lease without a TTL")

// grantsRequireTTL reports whether every grant must include a TTL.
func (t *LeaseHolder) grantsRequireTTL() (required bool) {
	t.cfg.Replica.View(func(s *pb.State) { required = s.GetVersion() >= ledger.VersionOfSettings })
	return required
}

func (t *LeaseHolder) applied() (index uint64) {
	t.cfg.Replica.View(func(s *pb.State) { index = s.GetIndex() })
	return index
}

// committed records that an entry is committed, unless an earlier one is still missing.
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
	late := t.cfg.Now().Sub(t.missing.since)
	tolerated := maxBehind * t.ttlLocked()
	if t.missing.index <= applied || late <= tolerated {
		return nil
	}
	return fmt.Errorf("%w: its ledger replica is behind (at entry %d, missing entry %d for more than %v); check this node's disk and its connection to the leader. The node recovers automatically once it has caught up",
		ErrUnfit, applied, t.missing.index, tolerated)
}

// awaitRegistration waits until the replica has applied this incarnation's registration, because
// a node that is still catching up should not get groups. It returns false if ctx is done first.
func (t *LeaseHolder) awaitRegistration(ctx context.Context, id string, seen uint64) (shown bool) {
	node := t.cfg.Session(id).GetNode()
	changes, stop := t.cfg.Replica.Changes()
	defer stop()
	tick := time.NewTicker(t.TTL() / 16) // in case a signal is missed
	defer tick.Stop()
	for {
		t.cfg.Replica.View(func(s *pb.State) {
			// The session itself may already have been removed.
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

// awaitFit waits until the leader would grant this node a lease, and returns false if ctx is
// done. Any incarnation started earlier would just expire like the previous one. The requests
// use id, the previous incarnation's name.
func (t *LeaseHolder) awaitFit(ctx context.Context, id string) bool {
	for t.Unfit() != nil {
		if !pause.For(ctx, t.TTL()/4) {
			return false
		}
		_, _ = t.requestLease(ctx, id) // stores its result in Unfit
	}
	return ctx.Err() == nil
}
