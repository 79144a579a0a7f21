package natsstore

import (
	"time"
	_ "unsafe" // for go:linkname
)

// NATS has no option for its Raft timing, only these variables. They affect how soon a leader is
// replaced or a server is admitted, not what is committed.
var (
	//go:linkname natsHeartbeat github.com/nats-io/nats-server/v2/server.hbInterval
	natsHeartbeat time.Duration
	//go:linkname natsMinElection github.com/nats-io/nats-server/v2/server.minElectionTimeout
	natsMinElection time.Duration
	//go:linkname natsMaxElection github.com/nats-io/nats-server/v2/server.maxElectionTimeout
	natsMaxElection time.Duration
	//go:linkname natsRejoinDelay github.com/nats-io/nats-server/v2/server.peerRemoveTimeout
	natsRejoinDelay time.Duration
)

// hasDefaultTiming reports whether the variables have NATS's known defaults. A variable that a later
// version of NATS has renamed is zero.
func hasDefaultTiming() bool {
	return natsHeartbeat == time.Second && natsMinElection == 4*time.Second && natsMaxElection == 9*time.Second
}

// ShortenElections must be called before the process starts a server.
//
// A leader skips the heartbeat that follows an entry. One with the default timing, as in an older
// release, can therefore be silent for two seconds, which is the floor for the timeout. A witness
// waits longer than the members, so that it does not win or split the vote.
func ShortenElections(witness bool) (ok bool) {
	if !hasDefaultTiming() {
		return false
	}
	natsHeartbeat, natsMinElection = 500*time.Millisecond, 2100*time.Millisecond
	if witness {
		natsMinElection = 3500 * time.Millisecond
	}
	natsMaxElection = natsMinElection + 900*time.Millisecond
	return true
}

// ShortenRejoin must be called before the process starts a server. NATS keeps a removed server out for
// five minutes, but a node that was removed during a reboot must count toward the quorum when it is back.
func ShortenRejoin() { natsRejoinDelay = 5 * time.Second }
