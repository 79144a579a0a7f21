package ledger

import "time"

// watchDisk calls Config.OnStuck when proposals stall because this leader's disk hangs. A slow
// network or a lost quorum also delays proposals, but in those cases this node is healthy.
func (l *Ledger) watchDisk() {
	every := l.cfg.StuckAfter / stuckTicks
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-l.done:
			return
		case <-tick.C:
			waiting := l.Leading() && !l.pending.none()
			wrote, _ := l.fitness.disk.latest()
			writing := time.Since(wrote) < every // a slow disk also keeps raft from responding
			hangs := waiting && !writing && !l.transport.RaftResponds(min(every, raftRPCTimeout))
			if silent := l.pending.stuck(hangs); silent > 0 && l.cfg.OnStuck != nil {
				l.cfg.OnStuck(silent)
			}
		}
	}
}

// reviewReplica checks whether the replica is still applying the same batch as at the previous
// call. If so, it is stalled: committed entries have no effect here while the other nodes move
// on.
func (l *Ledger) reviewReplica() {
	was := l.applying
	l.applying = l.fsm.batches.Load()
	// The counter is odd while a batch is being applied.
	l.fitness.replicaStalled.Store(l.applying == was && was%2 == 1)
}

// replicationAdvances reports whether a majority has stored more of this leader's log since the
// previous call. On a slow link, replication can advance for a long time before an entry is
// committed.
func (l *Ledger) replicationAdvances() bool {
	voters, err := l.Voters()
	if err != nil {
		return false
	}
	next := l.successors()
	needed := len(voters) / 2 // besides this node
	if needed == 0 || len(next) < needed {
		return false
	}
	was := l.replicatedIndex
	l.replicatedIndex = next[needed-1].LastIndex
	return l.replicatedIndex > was
}
