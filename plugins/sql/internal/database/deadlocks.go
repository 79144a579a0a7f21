package database

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// Two deadlocks within deadlockWindow serialize a pool's transactions for serialPeriod.
const (
	deadlockWindow = 10 * time.Second
	serialPeriod   = time.Minute
)

var errSerialized = errors.New("transactions are running one at a time after repeated deadlocks, and this one did not start within timeout; sort the rows of each message by key")

// deadlockGate serializes transactions that keep deadlocking, because concurrent retries would
// deadlock again. Safe for concurrent use.
type deadlockGate struct {
	size    int64
	running *semaphore.Weighted

	mu                        sync.Mutex
	lastDeadlock, serialUntil time.Time
}

func newDeadlockGate(size int) *deadlockGate {
	return &deadlockGate{size: int64(size), running: semaphore.NewWeighted(int64(size))}
}

// enter waits until a transaction may start. The caller must call leave when it has ended.
func (g *deadlockGate) enter(ctx context.Context, timeout time.Duration) (leave func(), err error) {
	weight := int64(1)
	g.mu.Lock()
	if time.Now().Before(g.serialUntil) {
		weight = g.size
	}
	g.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errSerialized)
	defer cancel()
	if g.running.Acquire(ctx, weight) != nil {
		return nil, context.Cause(ctx)
	}
	return func() { g.running.Release(weight) }, nil
}

func (g *deadlockGate) recordDeadlock() {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	if now.Before(g.serialUntil) {
		return // a longer period would not prevent deadlocks with other applications
	}
	if now.Sub(g.lastDeadlock) < deadlockWindow {
		g.serialUntil = now.Add(serialPeriod)
	}
	g.lastDeadlock = now
}
