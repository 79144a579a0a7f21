package ledger

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
)

// checkInterval returns one heartbeat, or less if detecting a stalled leader would then take over
// half of StuckAfter. An election is cheaper than exiting the process (see Config.OnStuck).
func checkInterval(cfg Config) time.Duration {
	return max(min(cfg.Timing.Heartbeat, cfg.StuckAfter/(2*raftfix.StalledChecks)), time.Millisecond)
}

// reviewProgress asks another voter to start an election if this leader commits nothing.
func (l *Ledger) reviewProgress() {
	// Replication over a slow link counts as progress, even before it commits anything.
	advances := l.replicationAdvances()
	// So does a slow write. Whether another leader would be faster is for reviewFitness to decide.
	wrote, slow := l.fitness.disk.latest()
	writesSlowly := slow && time.Since(wrote) <= checkInterval(l.cfg)
	if (advances || writesSlowly) && !l.fitness.replicaStalled.Load() {
		l.stalls.Record(nil)
	}
	giveUp, attempts := l.stalls.Check(l.Leading(), !l.pending.none())
	if !giveUp {
		return
	}
	if l.electSuccessor(attempts) {
		l.log.Warn("ledger leader is not committing entries; asked another node to start an election")
	}
}
