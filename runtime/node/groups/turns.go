package groups

import (
	"context"
	"time"
)

// turnLimit caps how long one group can block the others. A slower change is usually
// waiting for a drain or a partner, not for CPU.
const turnLimit = 50 * time.Millisecond

// turns lets one group change at a time. A deployment wakes all groups and their adapters, and lease
// renewals would otherwise wait for a CPU behind all of them.
type turns chan struct{}

func newTurns() turns { return make(turns, 1) }

// run calls work in its turn, with a context that ends with the turn. Work may continue after that.
// run does nothing if ctx ends first.
func (t turns) run(ctx context.Context, work func(turn context.Context)) {
	select {
	case t <- struct{}{}:
	case <-ctx.Done():
		return
	}
	turn, end := context.WithTimeout(ctx, turnLimit)
	defer end()
	context.AfterFunc(turn, func() { <-t })
	work(turn)
}
