package ledger

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
)

// A node whose replica has diverged or stalled, or whose disk is slow, is unfit. It must not lead,
// as long as another voter can:
//
//   - The node becomes a candidate only through raft's own timeout, never at a peer's
//     request. The timeout must still work, because the cluster needs this node if no other
//     voter has all entries.
//   - If the node is the leader, it transfers leadership within a heartbeat. If that fails,
//     it asks another voter to start an election and pauses its own candidacy.
//   - A leader with a slow disk does so only if the others are fast (see othersAreFast).
//   - Attempts back off exponentially, so that a cluster in which no other voter can lead
//     still commits most of the time.

// fitness tracks whether this node may lead, and its attempts to resign otherwise.
type fitness struct {
	unfit          atomic.Bool // see SetFit
	replicaStalled atomic.Bool // the replica is not applying entries; see reviewReplica
	disk           writeTimer
	busy           atomic.Bool // a transfer is in progress
	// attempts counts the attempts during this leadership, and pause the checks until the next
	// one. Only one goroutine uses them.
	attempts, pause int
}

func (f *fitness) mustNotLead() bool {
	return f.unfit.Load() || f.replicaStalled.Load() || f.disk.slow() > 0
}

// SetFit sets whether this node's replica is fit to lead. It is initially true. A replica that
// is merely behind is fit, because raft only elects a node that has all committed entries.
func (l *Ledger) SetFit(fit bool) { l.fitness.unfit.Store(!fit) }

// reviewFitness is called at every heartbeat.
func (l *Ledger) reviewFitness() {
	f := &l.fitness
	diverged := f.unfit.Load()
	slow := f.disk.slow() > 0
	switch {
	case !l.Leading(), !diverged && !slow:
		f.attempts = 0
		f.pause = 0
	case f.busy.Load():
	case f.pause > 0:
		f.pause--
	case !diverged && !l.othersAreFast():
	default:
		try := f.attempts
		f.attempts++
		f.pause = raftfix.StalledChecks << min(try, 6)
		f.busy.Store(true)
		l.watch.Go(func() {
			defer f.busy.Store(false)
			l.resign(try)
		})
	}
}

// resignTimeout allows for the three commits in which a sole voter with a slow disk transfers its vote.
const resignTimeout = 30 * time.Second

// resign transfers the leadership to another voter, if there is one.
func (l *Ledger) resign(try int) {
	_, canTransferVote := l.nextVoter()
	if !canTransferVote && len(l.successors()) == 0 {
		return
	}
	l.log.Warn("this node is unfit to lead the ledger; transferring leadership", "diverged", l.fitness.unfit.Load(), "slow_writes", l.SlowDisk())
	ctx, cancel := context.WithTimeout(context.Background(), resignTimeout)
	defer cancel()
	if err := l.TransferLeadership(ctx); err != nil {
		l.log.Warn("leadership transfer failed; asking another node to start an election", "error", err)
		l.electSuccessor(try)
	}
}

// candidacyPause is the number of election timeouts for which a resigning leader stays out of
// elections. Its unsent entries make its log the longest, so it would often be reelected
// immediately.
const candidacyPause = 4

// electSuccessor asks another voter to start an election, a different one in each attempt,
// and pauses this node's candidacy. If that voter declines or does not answer, the next one
// is asked. It reports false if no other voter is reachable.
func (l *Ledger) electSuccessor(try int) bool {
	next := l.successors()
	if len(next) == 0 {
		return false
	}
	l.transport.PauseCandidacy(candidacyPause * l.cfg.Timing.Election)
	l.watch.Go(func() {
		limit := time.NewTimer(raftRPCTimeout)
		defer limit.Stop()
		for i := range next {
			select {
			case err := <-l.nominate(next[(try+i)%len(next)].Server):
				if err == nil {
					return
				}
			case <-limit.C:
				return
			case <-l.done:
				return
			}
		}
	})
	return true
}
