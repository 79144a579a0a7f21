// Package settings manages the cluster-wide settings: the profile, which has the timeouts of raft,
// gossip and leases, and the values that override the node files. Both are stored in the ledger,
// cached in the data directory, and can change while the cluster runs.
package settings

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Profile holds the timeouts that depend on the network between the nodes. They must be chosen
// together: the lease must outlast an election, or a leader change would stop every handler in
// the cluster.
type Profile struct {
	Name string
	// Lease is the lease duration. A partitioned or frozen node is replaced after at most Lease
	// × 1.1, plus an election if it was the leader.
	Lease time.Duration
	Raft  ledger.Timing
}

// profiles holds the profiles by name. A measured election takes 2 × Heartbeat in the median and
// 3.5 × at worst, so Lease is at least 5 × Heartbeat.
var profiles = map[string]Profile{
	// One machine: demo, tests.
	"local": {Name: "local", Lease: 1200 * time.Millisecond, Raft: raftTiming(200*time.Millisecond, 10*time.Millisecond)},
	// One site with dedicated machines and fast disks.
	"fast": {Name: "fast", Lease: 600 * time.Millisecond, Raft: raftTiming(100*time.Millisecond, 10*time.Millisecond)},
	// One site.
	"lan": {Name: "lan", Lease: 1500 * time.Millisecond, Raft: raftTiming(300*time.Millisecond, 20*time.Millisecond)},
	// Several sites.
	"wan": {Name: "wan", Lease: 8 * time.Second, Raft: raftTiming(1500*time.Millisecond, 50*time.Millisecond)},
}

func raftTiming(heartbeat, commit time.Duration) ledger.Timing {
	// A leader that steps down because its machine is busy costs an election, while one that
	// stays costs nothing. So make the leader lease as long as possible.
	return ledger.Timing{Heartbeat: heartbeat, Election: heartbeat, LeaderLease: heartbeat, Commit: commit}
}

// ProfileOf returns the profile with the given name.
func ProfileOf(name string) (Profile, error) {
	p, ok := profiles[name]
	if !ok {
		return Profile{}, fmt.Errorf("unknown cluster.profile %q: use fast, local, lan or wan", name)
	}
	return p, nil
}

// LeaseBy returns the lease duration for the cluster's profile in the ledger. Raft's timeouts
// are fixed when a node starts: raft can reload its heartbeat but not its leader lease, and the
// two must match. So the lease is at least as long as that of any profile that a live node
// started with. Otherwise it would expire during every election.
func LeaseBy(s *pb.State) time.Duration {
	lease := targetLease(s)
	for _, session := range s.GetSessions() {
		if !session.GetExpired() {
			lease = max(lease, profiles[session.GetProfile()].Lease)
		}
	}
	return lease
}

// targetLease returns the lease duration once all nodes have started with the cluster's profile.
// The lifetime of a floating address is a whole number of seconds that ends within the lease, so
// the fast profile's lease cannot hold one.
func targetLease(s *pb.State) time.Duration {
	name := s.GetSettings().GetProfile()
	if name == "fast" && len(s.GetAddresses()) > 0 {
		name = "lan"
	}
	return profiles[name].Lease
}
