package sdk

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	// While the source is busy, Flush is called after flushAfter or once flushItems settles are
	// waiting, whichever comes first.
	flushAfter = 2 * time.Second
	flushItems = 64

	// gateWidth is the size of batch.gate. Flush acquires all of it, and other methods acquire 1.
	gateWidth = 1 << 30
)

// batch calls Flush for a Batcher, and passes the result to the waiting settles.
type batch struct {
	src Batcher
	l   *polled
	// gate keeps Flush from running together with any other method.
	gate *semaphore.Weighted
	// kickCh wakes run to check whether a Flush is due.
	kickCh chan struct{}

	mu      sync.Mutex
	waiting []chan error
	since   time.Time // when the oldest waiter was added
}

// add registers a successful Settle call that now waits for Flush. The caller must hold the gate.
func (b *batch) add() <-chan error {
	ch := make(chan error, 1)
	b.mu.Lock()
	if len(b.waiting) == 0 {
		b.since = time.Now()
	}
	b.waiting = append(b.waiting, ch)
	b.mu.Unlock()
	notify(b.kickCh)
	return ch
}

// run calls Flush when no item is being read or settled, or after flushItems settles or flushAfter.
func (b *batch) run() {
	timer := time.NewTimer(flushAfter)
	defer timer.Stop()
	for {
		select {
		case <-b.l.s.ctx.Done():
			return
		case <-b.kickCh:
		case <-timer.C:
		}
		if left := b.due(); left > 0 {
			timer.Reset(left)
			continue
		}
		b.flush()
	}
}

// due returns the time until the next Flush, or 0 if a Flush is due now.
func (b *batch) due() time.Duration {
	b.l.mu.Lock()
	busy := b.l.active > 0
	b.l.mu.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case len(b.waiting) == 0:
		return flushAfter
	case !busy || len(b.waiting) >= flushItems:
		return 0
	default:
		return max(0, time.Until(b.since.Add(flushAfter)))
	}
}

func (b *batch) flush() {
	if b.gate.Acquire(b.l.s.ctx, gateWidth) != nil {
		return // the session ended, which also cancels the waiting settles
	}
	defer b.gate.Release(gateWidth)
	b.mu.Lock()
	waiting := b.waiting
	b.waiting = nil
	b.mu.Unlock()
	if len(waiting) == 0 {
		return
	}
	err := b.l.call(b.l.s.ctx, "flush", flushTimeout, func(ctx context.Context) error { return b.src.Flush(ctx) })
	for _, ch := range waiting {
		ch <- err
	}
}
