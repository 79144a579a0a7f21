package delivery

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// halt cancels a delivery's retry waits. Calls that have already reached a port continue.
type halt struct {
	once   sync.Once
	closed chan struct{}
	cause  error // set before closed is closed
	// waited means that the delivery has had to wait for a port, a step or a retry.
	waited atomic.Bool
	// reclaimed is set by Delivery.Reclaim.
	reclaimed atomic.Bool
}

func newHalt() *halt { return &halt{closed: make(chan struct{})} }

// signal halts the delivery, with items.ErrDraining or a *suspension, for example. The first cause wins.
func (h *halt) signal(cause error) {
	h.once.Do(func() {
		h.cause = cause
		close(h.closed)
	})
}

// err returns the cause, or nil if the delivery is not halted.
func (h *halt) err() error {
	if isClosed(h.closed) {
		return h.cause
	}
	return nil
}

// sleep waits for d. It returns an error if ctx is done or the delivery
// is halted first.
func (h *halt) sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-h.closed:
		return h.err()
	case <-t.C:
		return nil
	}
}
