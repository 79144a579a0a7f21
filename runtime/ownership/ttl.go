package ownership

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// An operator can change the lease duration (TTL) of a running cluster. A lease retains the TTL that
// it was granted with, so after a decrease a node may still hold an older, longer lease. The leader
// must wait for that one too before it expires the node.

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
// It does once the ledger's version can store the TTL. It also does before the first deployment: no
// node has work yet, and a node that was denied a lease would block the upgrade to that version.
func leaderDecides(s *pb.State) bool {
	return s.GetVersion() >= ledger.VersionOfSettings || len(s.GetDeployments()) == 0
}

// updateTTL caches the current lease duration.
func (l *leadership) updateTTL(s *pb.State) {
	l.ttl = l.lease(s)
	l.grantsCarryTTL = s.GetVersion() >= ledger.VersionOfSettings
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
	if l.cfg.Profile == "" {
		return
	}
	missing := false
	l.cfg.Log.View(func(s *pb.State) {
		missing = s.GetVersion() >= ledger.VersionOfSettings && s.GetSettings().GetProfile() == ""
	})
	if missing { // propose logs the error, and the next check retries
		_ = l.propose(ctx, "profile", &pb.Command{Kind: &pb.Command_SetCluster{SetCluster: &pb.SetCluster{Profile: l.cfg.Profile, First: true}}})
	}
}

// longerLeases determines when the longer leases from before a TTL change have expired.
// It notes the ledger's current index, and waits until every lease granted up to there has run out.
type longerLeases struct {
	// expiredUpTo is the latest ledger index up to which all leases have expired, or 0 if unknown.
	expiredUpTo uint64
	// Leases granted up to waitingFor expire no later than since + wait. If waitingFor is 0, no
	// wait is in progress.
	waitingFor uint64
	since      bootclock.Time
	wait       time.Duration
}

// ended returns the latest ledger index up to which all leases are certain to have expired. It
// starts a wait only if the ledger shows that an incarnation may still hold a longer lease.
func (w *longerLeases) ended(s *pb.State, now bootclock.Time) uint64 {
	if w.waitingFor > 0 {
		if now.Sub(w.since) >= w.wait {
			w.expiredUpTo = w.waitingFor
			w.waitingFor = 0
		}
		return w.expiredUpTo
	}
	var longest time.Duration
	mustWait := false
	for _, session := range s.GetSessions() {
		if session.GetExpired() {
			continue
		}
		longest = max(longest, ledger.LongestLease(session))
		if session.GetLongerGranted() > w.expiredUpTo {
			mustWait = true
		}
	}
	if mustWait {
		w.waitingFor = s.GetIndex()
		w.since = now
		w.wait = ledger.ExpiryWait(longest)
	}
	return w.expiredUpTo
}
