package delivery

import (
	"context"
	"sync/atomic"
	"time"
)

// halt cancels a delivery's retry waits. Calls that have already reached a port continue.
type halt struct {
	// signal halts the delivery, with items.ErrDraining or a *suspension, for example. The first cause wins.
	signal context.CancelCauseFunc
	ctx    context.Context
	closed <-chan struct{}
	// waited means that the delivery has had to wait for a port, a step or a retry.
	waited atomic.Bool
	// reclaimed is set by Delivery.Reclaim.
	reclaimed atomic.Bool
}

func newHalt() *halt {
	ctx, signal := context.WithCancelCause(context.Background())
	return &halt{signal: signal, ctx: ctx, closed: ctx.Done()}
}

// err returns the cause, or nil if the delivery is not halted.
func (h *halt) err() error { return context.Cause(h.ctx) }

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
