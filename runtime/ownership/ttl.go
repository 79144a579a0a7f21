package ownership

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// This file is the leader's part of a change of the leases' length. The package comment says why
// it is safe.

// lease returns how long leases last by the ledger's state.
func (c *Coordinator) lease(s *pb.State) time.Duration {
	if c.cfg.Lease != nil && s.GetVersion() >= ledger.VersionOfSettings {
		if ttl := c.cfg.Lease(s); ttl > 0 {
			return ttl
		}
	}
	return c.cfg.TTL
}

// leaderDecides reports whether leases last as long as the leader says, whatever a node's
// configuration is. In a new cluster they do: nobody acts for a group before the first deployment,
// and a node without a lease would keep the ledger from coming to its version.
func leaderDecides(s *pb.State) bool {
	return s.GetVersion() >= ledger.VersionOfSettings || len(s.GetDeployments()) == 0
}

// updateTTL notes how long leases last now.
func (l *leadership) updateTTL(s *pb.State) {
	l.ttl, l.grantsCarryTTL = l.lease(s), s.GetVersion() >= ledger.VersionOfSettings
}

// checkInterval returns how often the leader looks for leases that have ended.
func (l *leadership) checkInterval() time.Duration { return max(l.ttl/20, time.Millisecond) }

// lastTTL returns the length of an incarnation's last lease.
func (l *leadership) lastTTL(s *pb.Session) time.Duration {
	if ms := s.GetLeaseMs(); ms > 0 {
		return time.Duration(ms) * time.Millisecond
	}
	return l.ttl
}

// longest returns the longest lease of an incarnation that may still run. One without a lease gets
// as much time to ask for its first.
func (l *leadership) longest(s *pb.Session) time.Duration {
	if l.grantsCarryTTL && s.GetLeaseMs() > 0 {
		return ledger.LongestLease(s)
	}
	return max(l.ttl, l.lastTTL(s)) // an earlier leader may have had a longer TTL
}

// recordProfile writes the profile of a cluster that has none in its ledger yet: all its nodes have
// had the leader's.
func (l *leadership) recordProfile(ctx context.Context) {
	missing := false
	l.cfg.Log.View(func(s *pb.State) {
		missing = l.cfg.Profile != "" && s.GetVersion() >= ledger.VersionOfSettings && s.GetSettings().GetProfile() == ""
	})
	if missing { // propose logs the error; the next look tries again
		_ = l.propose(ctx, "profile", &pb.Command{Kind: &pb.Command_SetCluster{SetCluster: &pb.SetCluster{Profile: l.cfg.Profile, First: true}}})
	}
}

// longerLeases finds out when the longer leases from before a change have ended.
type longerLeases struct {
	// over is the newest entry up to which all leases have ended; 0: none is known.
	over uint64
	// Leases up to the entry index last until at + lasts at most; index 0: nothing to wait for.
	index uint64
	at    bootclock.Time
	wait  time.Duration
}

// ended returns the newest entry up to which all leases have certainly ended, as far as any
// incarnation's bound depends on it.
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
