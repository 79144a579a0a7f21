package ledger

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// A leader that is the only voter transfers its vote in two steps: it promotes another server,
// then demotes itself. Until the new voter has the second step in its log, it cannot be elected,
// because it needs the vote of this server, whose log is longer. This server must therefore
// remain able to lead (Ongaro, Consensus: Bridging Theory and Practice, section 4.2.2). Raft
// never starts an election on a server whose own log says that it is a non-voter, so reviewVote
// does it instead.

// transferVote transfers the vote of this leader, the only voter, to another server. Afterward,
// that server has all committed entries.
func (l *Ledger) transferVote(ctx context.Context, next Server) error {
	if err := l.AddVoter(ctx, next); err != nil {
		return fmt.Errorf("transfer vote to %s: %w", next.Node, err)
	}
	// Raft counts the first step as committed once this server has stored it. Every later
	// entry needs both voters.
	if err := l.Barrier(ctx); err != nil {
		return fmt.Errorf("transfer vote to %s: %w", next.Node, err)
	}
	err := l.reconfigure(ctx, "demote this node", func() raft.Future {
		return l.raft.DemoteVoter(l.self(), 0, changeTimeout)
	})
	if err != nil {
		return fmt.Errorf("transfer vote to %s: %w", next.Node, err)
	}
	return nil
}

// nonVoterState is the state of a non-voter that has no leader.
type nonVoterState struct {
	checks, attempts int         // since the last leader or attempt; used by one goroutine
	asking           atomic.Bool // pre-votes are being requested
}

// leaderlessChecks is how many heartbeats a non-voter waits for a leader before it requests
// pre-votes. The number doubles with each attempt.
const leaderlessChecks = 4

// reviewVote is called at every heartbeat. It makes this non-voter start an election if the
// voters would elect it, which they do only while they are unaware of its demotion.
func (l *Ledger) reviewVote() {
	v := &l.nonVoter
	v.checks++
	if _, leader := l.raft.LeaderWithID(); leader != "" || l.raft.State() != raft.Follower {
		v.checks = 0
		v.attempts = 0
	}
	if v.checks < leaderlessChecks<<min(v.attempts, 6) || v.asking.Load() {
		return
	}
	v.checks = 0
	v.attempts++
	servers, err := l.Servers()
	if err != nil {
		return
	}
	var voters []Server
	for _, s := range servers {
		if s.Voter && s.id() == l.self() {
			return
		}
		if s.Voter {
			voters = append(voters, s)
		}
	}
	v.asking.Store(true)
	l.watch.Go(func() {
		defer v.asking.Store(false)
		if !l.wouldWin(voters) {
			return
		}
		l.log.Warn("starting an election as a non-voter, because the new voter has not yet learned of this node's demotion")
		_ = l.transport.StartElection(l.header(), raftRPCTimeout) // a failure is retried later
	})
}

// wouldWin reports whether a majority of the voters grants a pre-vote. Pre-votes are not binding.
func (l *Ledger) wouldWin(voters []Server) bool {
	var last raft.Log
	if err := l.logs.GetLog(l.raft.LastIndex(), &last); err != nil {
		return false // the last entry is in a snapshot, so it is committed
	}
	var votes atomic.Int32
	var asked sync.WaitGroup
	for _, s := range voters {
		asked.Go(func() { // exits when the transport times out or is closed
			request := &raft.RequestPreVoteRequest{
				RPCHeader: l.header(), Term: l.raft.CurrentTerm() + 1, LastLogIndex: last.Index, LastLogTerm: last.Term,
			}
			var answer raft.RequestPreVoteResponse
			err := l.transport.RequestPreVote(s.id(), raft.ServerAddress(s.Address), request, &answer)
			if err == nil && answer.Granted {
				votes.Add(1)
			}
		})
	}
	asked.Wait()
	return 2*int(votes.Load()) > len(voters)
}
