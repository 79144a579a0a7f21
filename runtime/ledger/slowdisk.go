package ledger

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// A disk is slow if at least minSlowWrites slow writes span slowFor in total within slowWindow.
	// A single long sync does not qualify, nor do the few seconds in which a snapshot is flushed.
	// The disk has recovered after a whole slowWindow without a slow write.
	slowWindow    = 30 * time.Second
	slowFor       = 10 * time.Second
	minSlowWrites = 3
)

// writeLimit returns the longest write at which a leader renews leases in time. A renewal can wait
// for four writes and has 5/8 of a lease to complete, and a lease lasts at least five heartbeats.
func writeLimit(t Timing) time.Duration { return t.Heartbeat * 3 / 4 }

// SlowDisk returns the average duration of this node's recent slow writes if its disk is too slow
// to lead the ledger, and 0 otherwise.
func (l *Ledger) SlowDisk() time.Duration { return l.fitness.disk.slow() }

// writeTimer detects a slow disk from the durations of writes. Safe for concurrent use.
type writeTimer struct {
	limit time.Duration

	mu       sync.Mutex
	writes   []slowWrite   // within slowWindow
	lastEnd  time.Time     // of the latest write
	lastSlow bool          // the latest write exceeded the limit
	average  time.Duration // 0 unless the disk is slow
}

type slowWrite struct {
	ended time.Time
	took  time.Duration
	// span also includes the time since the previous write, if that was slow too. A leader backs off
	// from a slow follower, which then writes only every few seconds.
	span time.Duration
}

// observe records a write that has just ended.
func (t *writeTimer) observe(began time.Time) {
	now := time.Now()
	w := slowWrite{ended: now, took: now.Sub(began), span: now.Sub(began)}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expireLocked(now)
	if t.lastSlow && len(t.writes) > 0 {
		w.span = now.Sub(t.lastEnd)
	}
	t.lastEnd = now
	t.lastSlow = w.took > t.limit
	if !t.lastSlow {
		return
	}
	t.writes = append(t.writes, w)
	var took, span time.Duration
	for _, w := range t.writes {
		took += w.took
		span += w.span
	}
	sustained := len(t.writes) >= minSlowWrites && span >= slowFor
	if sustained || t.average > 0 {
		t.average = took / time.Duration(len(t.writes))
	}
}

func (t *writeTimer) expireLocked(now time.Time) {
	t.writes = slices.DeleteFunc(t.writes, func(w slowWrite) bool { return now.Sub(w.ended) > slowWindow })
	if len(t.writes) == 0 {
		t.average = 0
	}
}

// latest returns when the latest write ended, and whether it was slow.
func (t *writeTimer) latest() (ended time.Time, slow bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastEnd, t.lastSlow
}

// slow implements Ledger.SlowDisk.
func (t *writeTimer) slow() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expireLocked(time.Now())
	return t.average
}

// timedLogs times raft's appends.
type timedLogs struct {
	raft.LogStore
	timer *writeTimer
}

// StoreLogs implements raft.LogStore.
func (s timedLogs) StoreLogs(logs []*raft.Log) error {
	defer s.timer.observe(time.Now())
	return s.LogStore.StoreLogs(logs)
}

// timedVotes times the writes of terms, which are the only writes while there is no leader.
type timedVotes struct {
	raft.StableStore
	timer *writeTimer
}

// SetUint64 implements raft.StableStore.
func (s timedVotes) SetUint64(key []byte, value uint64) error {
	defer s.timer.observe(time.Now())
	return s.StableStore.SetUint64(key, value)
}
