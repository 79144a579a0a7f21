package ledger

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// stalledChecks is how many heartbeats may pass without a leader committing any pending
// proposal. By then, nearly all leases have expired.
const stalledChecks = 10

// checkInterval returns one heartbeat, or less if stalledChecks heartbeats would exceed half of
// StuckAfter. An election is cheaper than exiting the process (see Config.OnStuck).
func checkInterval(cfg Config) time.Duration {
	return max(min(cfg.Timing.Heartbeat, cfg.StuckAfter/(2*stalledChecks)), time.Millisecond)
}

// progress detects a leader that commits nothing. Raft only checks that a majority responds to
// heartbeats. That check passes even if the leader's disk hangs, its replica stops applying
// entries, or it rejects every command. It also passes while the leader backs off from a
// follower that was unreachable, which blocks commits for up to 10 s if the majority depends on
// that follower.
//
// progress counts checks instead of measuring time, so that a suspended process does not mistake
// its pause for a failure.
type progress struct {
	mu                 sync.Mutex
	committed, refused bool // any proposal since the last check
	stalled            int  // checks with waiting proposals and no commit
	attempts           int  // attempts to hand off leadership since the last commit
}

// record stores the result of a proposal.
func (p *progress) record(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err == nil:
		p.committed = true
	case errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		p.refused = true
	}
}

// check is called periodically with whether this node is the leader and whether proposals are
// pending. It reports whether another node should take over, and the number of earlier attempts.
// Attempts back off exponentially: if all disks are slow, changing leaders too quickly would
// prevent any of them from committing.
func (p *progress) check(leading, waiting bool) (giveUp bool, attempts int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	asked := waiting || p.refused
	switch {
	case p.committed:
		p.stalled, p.attempts = 0, 0
	case !leading:
		p.stalled = 0
	case asked:
		p.stalled++
	}
	p.committed, p.refused = false, false
	if p.stalled < stalledChecks<<min(p.attempts, 6) {
		return false, 0
	}
	p.stalled = 0
	p.attempts++
	return true, p.attempts - 1
}

// reviewProgress asks another voter to start an election if this leader commits nothing.
func (l *Ledger) reviewProgress() {
	if advances := l.replicationAdvances(); advances && !l.fitness.replicaStalled.Load() {
		l.progress.record(nil)
	}
	giveUp, attempts := l.progress.check(l.Leading(), !l.pending.none())
	if !giveUp {
		return
	}
	if l.electSuccessor(attempts) {
		l.log.Warn("ledger leader is not committing entries; asked another node to start an election")
	}
}

// candidacyPause is the number of election timeouts for which a resigning leader stays out of
// elections. Its unsent entries make its log the longest, so it would often be reelected
// immediately.
const candidacyPause = 4

// candidacy wraps raft's pre-votes, which every candidate needs first. While the candidacy
// is paused, no pre-votes are requested, so this node cannot be elected.
type candidacy struct {
	raft.WithPreVote
	mu          sync.Mutex
	pausedUntil time.Time
}

var errCandidacyPaused = errors.New("this node has temporarily withdrawn from elections")

func (a *candidacy) pause(d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pausedUntil = time.Now().Add(d)
}

// RequestPreVote implements raft.WithPreVote.
func (a *candidacy) RequestPreVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	a.mu.Lock()
	stands := time.Now().After(a.pausedUntil)
	a.mu.Unlock()
	if !stands {
		return errCandidacyPaused
	}
	return a.WithPreVote.RequestPreVote(id, at, args, resp)
}
