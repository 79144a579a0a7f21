package ledger

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// stalledChecks is how many heartbeats a leader may commit none of the waiting proposals. By
// then, nearly all leases have run out.
const stalledChecks = 10

// checkInterval is one heartbeat, or less if stalledChecks heartbeats would take longer than
// half of StuckAfter: an election costs less than the end of the process (see
// Config.OnStuck).
func checkInterval(cfg Config) time.Duration {
	return max(min(cfg.Timing.Heartbeat, cfg.StuckAfter/(2*stalledChecks)), time.Millisecond)
}

// progress tracks whether a leader commits anything. Raft itself only checks that a majority
// answers heartbeats, and they do even if the leader's disk hangs, its replica applies
// nothing, it refuses every command, or it delays entries to a follower that was
// unreachable: up to 10 s, in which nothing is committed if the majority needs that
// follower.
//
// Counting checks instead of time keeps the pause of a frozen process from looking like a
// failure.
type progress struct {
	mu                 sync.Mutex
	committed, refused bool // any proposal since the last check
	stalled            int  // checks with waiting proposals and no commit
	attempts           int  // attempts to have another node lead since the last commit
}

// record records the result of a proposal.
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

// check is called at regular intervals with whether this node leads and whether proposals
// wait. It reports whether another node should lead, and the number of earlier attempts. The
// time between attempts doubles: if all disks are slow, changing leaders faster than that
// would keep every leader from committing.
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

// reviewProgress has another voter start an election if this leader commits nothing.
func (l *Ledger) reviewProgress() {
	if advances := l.replicationAdvances(); advances && !l.fitness.replicaStalled.Load() {
		l.progress.record(nil)
	}
	giveUp, attempts := l.progress.check(l.Leading(), !l.pending.none())
	if !giveUp {
		return
	}
	if l.electSuccessor(attempts) {
		l.log.Warn("this node leads the ledger and commits nothing: another one stands for election")
	}
}

// candidacyPause is how many election time-outs a leader that gives up does not stand for
// election. Its unsent entries make its log the longest, so it would often win at once.
const candidacyPause = 4

// candidacy wraps raft's pre-votes, which every candidate needs first. While the candidacy
// is paused, no pre-votes are requested, so this node cannot be elected.
type candidacy struct {
	raft.WithPreVote
	mu          sync.Mutex
	pausedUntil time.Time
}

var errCandidacyPaused = errors.New("this node lets others lead")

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
