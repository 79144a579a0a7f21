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

// Profile holds the times that depend on the network between the nodes. They
// belong together: the lease must outlast an election, or a change of leader stops
// every handler of the cluster.
type Profile struct {
	Name string
	// Lease is the TTL. A node that is cut off or frozen is replaced after
	// Lease × 1.1 at the latest, or an election later if it led the ledger.
	Lease time.Duration
	Raft  ledger.Timing
}

// profiles, by name. An election takes about 2 × Heartbeat in the median and
// 3.5 × at worst (measured), so Lease is 5 × or more.
var profiles = map[string]Profile{
	// One machine: demo, tests.
	"local": {Name: "local", Lease: 1200 * time.Millisecond, Raft: raftTiming(200*time.Millisecond, 10*time.Millisecond)},
	// One site.
	"lan": {Name: "lan", Lease: 1500 * time.Millisecond, Raft: raftTiming(300*time.Millisecond, 20*time.Millisecond)},
	// Several sites.
	"wan": {Name: "wan", Lease: 8 * time.Second, Raft: raftTiming(1500*time.Millisecond, 50*time.Millisecond)},
}

func raftTiming(heartbeat, commit time.Duration) ledger.Timing {
	// A leader that resigns because its machine is busy costs an election, and one that stays
	// costs nothing. So the leader's lease is as long as possible.
	return ledger.Timing{Heartbeat: heartbeat, Election: heartbeat, LeaderLease: heartbeat, Commit: commit}
}

// ProfileOf returns a profile by its name.
func ProfileOf(name string) (Profile, error) {
	p, ok := profiles[name]
	if !ok {
		return Profile{}, fmt.Errorf("cluster.profile %q: want local, lan or wan", name)
	}
	return p, nil
}

// LeaseBy returns how long leases last by the cluster's profile in the ledger. Raft's times are those
// of a node's start: raft can reload its heartbeat, but not the time for which a leader acts
// without answers, and the two belong together. So a lease is at least as long as the profile
// says that any node has started with, or it would end with each election.
func LeaseBy(s *pb.State) time.Duration {
	lease := profiles[s.GetSettings().GetProfile()].Lease
	for _, session := range s.GetSessions() {
		if !session.GetExpired() {
			lease = max(lease, profiles[session.GetProfile()].Lease)
		}
	}
	return lease
}
