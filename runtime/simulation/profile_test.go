package simulation

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// The cluster's profile changes while nodes die, pause and are partitioned. In these tests, a
// profile's name is its lease TTL.

var profileTTLs = []time.Duration{3 * ttl / 4, ttl, otherTTL, 3 * ttl}

func leaseBy(s *pb.State) time.Duration {
	ttl, _ := time.ParseDuration(s.GetSettings().GetProfile()) // 0 if there is none yet
	return ttl
}

// setProfile changes the profile now and again shortly afterward, when leases with each TTL may
// still be valid.
func (m *nemesis) setProfile() (func(), time.Duration) {
	w := m.w
	if w.version() < ledger.VersionOfSettings {
		return nil, 0
	}
	order := func(at *node, ttl time.Duration) {
		w.mu.Lock()
		w.longest = max(w.longest, ttl)
		w.noteLocked("command: set the lease TTL to %v", ttl)
		w.mu.Unlock()
		_ = w.order(at, &pb.Command{Kind: &pb.Command_SetCluster{SetCluster: &pb.SetCluster{Profile: ttl.String()}}})
	}
	lengths := profileTTLs
	if w.profileName == "fast" {
		lengths = append([]time.Duration{w.profile().Lease}, lengths[1:]...)
	}
	ttls := [2]time.Duration{lengths[m.rng.IntN(len(lengths))], lengths[m.rng.IntN(len(lengths))]}
	at, later := m.node(), m.node()
	m.strikes.Go(func() { order(at, ttls[0]) })
	return func() { order(later, ttls[1]) }, m.lapse()
}
