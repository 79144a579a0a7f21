package ownership

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// This file implements the leader's side of changing the TTL. The package comment explains why
// that is safe.

// lease returns the lease duration for the given ledger state.
func (c *Coordinator) lease(s *pb.State) time.Duration {
	if c.cfg.Lease != nil && s.GetVersion() >= ledger.VersionOfSettings {
		if ttl := c.cfg.Lease(s); ttl > 0 {
			return ttl
		}
	}
	return c.cfg.TTL
}

// leaderDecides reports whether the leader's TTL applies regardless of a node's configuration.
// That includes a new cluster: no node acts for a group before the first deployment, and a node
// without a lease would block the ledger's version upgrade.
func leaderDecides(s *pb.State) bool {
	return s.GetVersion() >= ledger.VersionOfSettings || len(s.GetDeployments()) == 0
}

// updateTTL caches the current lease duration.
func (l *leadership) updateTTL(s *pb.State) {
	l.ttl, l.grantsCarryTTL = l.lease(s), s.GetVersion() >= ledger.VersionOfSettings
}

// checkInterval returns how often the leader checks for expired leases.
func (l *leadership) checkInterval() time.Duration { return max(l.ttl/20, time.Millisecond) }

// lastTTL returns the duration of an incarnation's last lease.
func (l *leadership) lastTTL(s *pb.Session) time.Duration {
	if ms := s.GetLeaseMs(); ms > 0 {
		return time.Duration(ms) * time.Millisecond
	}
	return l.ttl
}

// longest returns the longest TTL among an incarnation's leases that may still be valid. An
// incarnation without a lease gets one TTL to request its first.
func (l *leadership) longest(s *pb.Session) time.Duration {
	if l.grantsCarryTTL && s.GetLeaseMs() > 0 {
		return ledger.LongestLease(s)
	}
	return max(l.ttl, l.lastTTL(s)) // an earlier leader may have had a longer TTL
}

// recordProfile stores the leader's profile in a ledger that has none yet. Until then, all nodes
// have used the leader's profile.
func (l *leadership) recordProfile(ctx context.Context) {
	missing := false
	l.cfg.Log.View(func(s *pb.State) {
		missing = l.cfg.Profile != "" && s.GetVersion() >= ledger.VersionOfSettings && s.GetSettings().GetProfile() == ""
	})
	if missing { // propose logs the error, and the next check retries
		_ = l.propose(ctx, "profile", &pb.Command{Kind: &pb.Command_SetCluster{SetCluster: &pb.SetCluster{Profile: l.cfg.Profile, First: true}}})
	}
}

// longerLeases determines when the longer leases from before a TTL change have expired.
type longerLeases struct {
	// over is the latest entry up to which all leases have expired, or 0 if unknown.
	over uint64
	// Leases granted up to index expire no later than at + wait. If index is 0, there is nothing
	// to wait for.
	index uint64
	at    bootclock.Time
	wait  time.Duration
}

// ended returns the latest entry up to which all leases are certain to have expired. It only
// advances while some incarnation's bound depends on it.
func (w *longerLeases) ended(s *pb.State, now bootclock.Time) uint64 {
	var longest time.Duration
	longer := false
	for _, session := range s.GetSessions() {
		if !session.GetExpired() {
			longest = max(longest, ledger.LongestLease(session))
			longer = longer || session.GetLongerGranted() > w.over
		}
	}
	if w.index > 0 && now.Sub(w.at) >= w.wait {
		w.over, w.index = w.index, 0
	} else if w.index == 0 && longer {
		w.index, w.at, w.wait = s.GetIndex(), now, ledger.ExpiryWait(longest)
	}
	return w.over
}
