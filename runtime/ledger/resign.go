package ledger

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A node that must not act by its replica must not lead by it either, as long as another
// voter can lead:
//
//   - Only raft's own time-out makes the node a candidate, never a peer's request. The time-out must
//     still do so, for a cluster in which no other voter has all entries needs this node.
//   - If the node leads, it transfers the leadership within a heartbeat. If the transfer fails, it has
//     another voter start an election, and pauses its own candidacy.
//   - The time between attempts doubles, so that a cluster in which no other voter can lead still
//     commits most of the time.

// fitness tracks whether this node may lead, and its attempts to resign otherwise.
type fitness struct {
	unfit          atomic.Bool // see SetFit
	replicaStalled atomic.Bool // the replica applies nothing; see progress for the consequence
	busy           atomic.Bool // a transfer is under way
	// attempts counts the attempts in this leadership, pause the checks until the next one. One
	// goroutine uses them.
	attempts, pause int
}

func (f *fitness) mustNotLead() bool { return f.unfit.Load() || f.replicaStalled.Load() }

// SetFit tells the ledger whether this node may lead by its replica; initially it may. A
// replica that only lacks entries is fit, because a leader is only elected with all
// committed entries in its log.
func (l *Ledger) SetFit(fit bool) { l.fitness.unfit.Store(!fit) }

// reviewFitness is called at every heartbeat.
func (l *Ledger) reviewFitness() {
	f := &l.fitness
	switch {
	case !l.Leading() || !f.unfit.Load():
		f.attempts, f.pause = 0, 0
	case f.busy.Load():
	case f.pause > 0:
		f.pause--
	default:
		try := f.attempts
		f.attempts++
		f.pause = stalledChecks << min(try, 6)
		f.busy.Store(true)
		l.watch.Go(func() {
			defer f.busy.Store(false)
			l.resign(try)
		})
	}
}

// resign transfers the leadership to another voter, if there is one.
func (l *Ledger) resign(try int) {
	_, hands := l.nextVoter()
	if !hands && len(l.successors()) == 0 {
		return
	}
	l.log.Warn("this node must not lead the ledger: it hands over")
	ctx, cancel := context.WithTimeout(context.Background(), changeTimeout)
	defer cancel()
	if err := l.TransferLeadership(ctx); err != nil {
		l.log.Warn("leadership not handed over: another node stands for election", "error", err)
		l.electSuccessor(try)
	}
}

// electSuccessor asks another voter to start an election, a different one in each attempt,
// and pauses this node's candidacy. If that voter declines or does not answer, the next one
// is asked. It reports false if no other voter is reachable.
func (l *Ledger) electSuccessor(try int) bool {
	next := l.successors()
	if len(next) == 0 {
		return false
	}
	l.candidacy.pause(candidacyPause * l.cfg.Timing.Election)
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

var errUnfit = errors.New("its copy of the ledger is not fit to lead")

// declined returns why this node refuses a peer's request to start an election, or nil.
func (r *requestFilter) declined(request any) error {
	stand, ok := request.(*raft.TimeoutNowRequest)
	switch {
	case !ok:
		return nil
	case r.outdated(stand):
		return errNotMyLeader
	case r.unfit():
		return errUnfit
	}
	return nil
}
