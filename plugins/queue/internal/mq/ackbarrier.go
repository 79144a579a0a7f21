package mq

import (
	"context"
	"sync"
)

// AckBarrier confirms acknowledgments in protocols that do not confirm them. A broker processes
// a channel in order, so the reply to any request proves that it has received all earlier
// acknowledgments. Concurrent calls share one request.
type AckBarrier struct {
	// Ask sends a request and returns when the reply has arrived or the connection has ended.
	Ask func() error

	mu      sync.Mutex
	waiting *round // callers waiting for the next request
	running bool
}

type round struct {
	doneCh chan struct{}
	err    error
}

// Confirm returns nil once the broker has received all acknowledgments sent before the call.
func (r *AckBarrier) Confirm(ctx context.Context) error {
	r.mu.Lock()
	if r.waiting == nil {
		r.waiting = &round{doneCh: make(chan struct{})}
	}
	mine := r.waiting
	if !r.running {
		r.running = true
		go r.run()
	}
	r.mu.Unlock()
	select {
	case <-mine.doneCh:
		return mine.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// run sends requests until no callers are waiting.
func (r *AckBarrier) run() {
	for {
		r.mu.Lock()
		now := r.waiting
		r.waiting, r.running = nil, now != nil
		r.mu.Unlock()
		if now == nil {
			return
		}
		now.err = r.Ask()
		close(now.doneCh)
	}
}
