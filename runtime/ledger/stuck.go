package ledger

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// watchDisk calls Config.OnStuck when proposals do not end because this leader's disk hangs.
// A slow network or a missing majority also delays proposals, but then this node is healthy.
func (l *Ledger) watchDisk() {
	every := l.cfg.StuckAfter / stuckTicks
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-l.done:
			return
		case <-tick.C:
			hangs := l.Leading() && !l.pending.none() && !l.raftAnswers(min(every, raftRPCTimeout))
			if silent := l.pending.stuck(hangs); silent > 0 && l.cfg.OnStuck != nil {
				l.cfg.OnStuck(silent)
			}
		}
	}
}

// raftAnswers reports whether raft's main loop answers within the given time. The same loop
// writes the log, so it stands still while the disk hangs.
func (l *Ledger) raftAnswers(within time.Duration) bool {
	// Raft rejects a request of a past term without changing anything.
	_, err := l.requestFilter.do(&raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}, within)
	return !errors.Is(err, errRaftTimeout)
}

// reviewReplica notes whether the replica is still applying the same batch as at the last
// call. Then committed entries have no effect on this node while the other nodes go on.
func (l *Ledger) reviewReplica() {
	was := l.applying
	l.applying = l.fsm.batches.Load()
	l.fitness.replicaStalled.Store(l.applying == was && was%2 == 1)
}

// replicationAdvances reports whether a majority has stored more of this leader's log since
// the last call. On a slow link that can go on for long before an entry is committed.
func (l *Ledger) replicationAdvances() bool {
	voters, err := l.Voters()
	next := l.successors()
	needed := len(voters) / 2 // besides this node
	if err != nil || needed == 0 || len(next) < needed {
		return false
	}
	was := l.replicatedIndex
	l.replicatedIndex = next[needed-1].last
	return l.replicatedIndex > was
}
