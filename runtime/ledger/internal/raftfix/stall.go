package raftfix

import (
	"errors"
	"sync"

	"github.com/hashicorp/raft"
)

// StalledChecks is how many heartbeats may pass without a leader committing any pending
// proposal. By then, nearly all leases have expired.
const StalledChecks = 10

// StallDetector detects a leader that commits nothing. Raft only checks that a majority responds
// to heartbeats. That check passes even if the leader's disk hangs, its replica stops applying
// entries, or it rejects every command. It also passes while the leader backs off from a
// follower that was unreachable, which blocks commits for up to 10 s if the majority depends on
// that follower.
//
// It counts checks instead of measuring time, so that a suspended process does not mistake its
// pause for a failure. The zero value is ready, and safe for concurrent use.
type StallDetector struct {
	mu                 sync.Mutex
	committed, refused bool // any proposal since the last check
	stalled            int  // checks with waiting proposals and no commit
	attempts           int  // attempts to hand off leadership since the last commit
}

// Record stores the result of a proposal.
func (d *StallDetector) Record(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case err == nil:
		d.committed = true
	case errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		d.refused = true
	}
}

// Check is called periodically with whether this node is the leader and whether proposals are
// pending. It reports whether another node should take over, and the number of earlier attempts.
// Attempts back off exponentially: if all disks are slow, changing leaders too quickly would
// prevent any of them from committing.
func (d *StallDetector) Check(leading, waiting bool) (giveUp bool, attempts int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	asked := waiting || d.refused
	switch {
	case d.committed:
		d.stalled = 0
		d.attempts = 0
	case !leading:
		d.stalled = 0
	case asked:
		d.stalled++
	}
	d.committed = false
	d.refused = false
	if d.stalled < StalledChecks<<min(d.attempts, 6) {
		return false, 0
	}
	d.stalled = 0
	d.attempts++
	return true, d.attempts - 1
}
