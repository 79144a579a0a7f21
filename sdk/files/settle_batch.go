package files

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/sdk"
)

// settleMax limits the size of a settle batch. Every file is checked before the first is
// deleted, and a small batch keeps that window about as short as for a single file.
const settleMax = 64

// settlement is a pending call to Settle.
type settlement struct {
	listed listed
	item   sdk.Item
	// done receives the outcome exactly once.
	done chan error
}

// settleQueue batches the Settle calls that are waiting for a connection. The call that gets the
// connection settles the whole batch, so the commands can be pipelined.
type settleQueue struct {
	// turnCh holds a token while a call waits for a connection on behalf of all.
	turnCh chan struct{}

	mu      sync.Mutex
	waiting []*settlement
}

func newSettleQueue() *settleQueue { return &settleQueue{turnCh: make(chan struct{}, 1)} }

func (q *settleQueue) add(w *settlement) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, w)
}

// take removes and returns the oldest settlements, at most n.
func (q *settleQueue) take(n int) []*settlement {
	q.mu.Lock()
	defer q.mu.Unlock()
	n = min(n, len(q.waiting))
	taken := slices.Clone(q.waiting[:n])
	q.waiting = slices.Delete(q.waiting, 0, n)
	return taken
}

// withdraw removes a settlement that no other call has taken.
func (q *settleQueue) withdraw(w *settlement) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if at := slices.Index(q.waiting, w); at >= 0 {
		q.waiting = slices.Delete(q.waiting, at, at+1)
	}
}

func (q *settleQueue) waits(w *settlement) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.Contains(q.waiting, w)
}

// errLeaderEnded is returned to the calls in a batch whose leader was canceled. The next attempt
// determines whether their files were settled.
var errLeaderEnded = errors.New("the batch that was settling this file was canceled; the file will be retried")

func (s *source) settleInBatch(ctx context.Context, w *settlement) error {
	s.settling.add(w)
	for s.settling.waits(w) {
		select {
		case err := <-w.done:
			return err
		case s.settling.turnCh <- struct{}{}:
			s.settleWaiting(ctx, w)
		case <-ctx.Done():
			s.settling.withdraw(w)
			return context.Cause(ctx)
		}
	}
	select {
	case err := <-w.done:
		return err
	case <-ctx.Done(): // another call took over this settlement and is still running
		return context.Cause(ctx)
	}
}

// settleWaiting is called with the turn held, and releases it once it has a connection and a
// batch. It does nothing if another call has taken w.
func (s *source) settleWaiting(ctx context.Context, w *settlement) {
	giveBack := sync.OnceFunc(func() { <-s.settling.turnCh })
	defer giveBack()
	if !s.settling.waits(w) {
		return
	}
	var work []*settlement
	outcome := errLeaderEnded // in case of a panic
	defer func() {
		switch {
		case work != nil:
		case ctx.Err() != nil: // only this call was canceled; the others keep waiting
			s.settling.withdraw(w)
			work = []*settlement{w}
		default: // no connection is available, so fail the whole batch
			work = s.settling.take(settleMax)
		}
		for _, w := range work {
			if outcome != nil {
				w.done <- outcome
			}
		}
	}()
	var results []error
	err := session(ctx, s.server, false, func(on FileSystem) (bool, error) {
		if work == nil {
			work = s.settling.take(settleMax)
			giveBack()
		}
		var err error
		results, err = s.on(on).settle(ctx, work)
		return true, err
	})
	if err != nil {
		outcome = err
		if ctx.Err() != nil {
			outcome = fmt.Errorf("%w: %w", errLeaderEnded, err)
		}
		return
	}
	outcome = nil
	for i, w := range work {
		w.done <- results[i]
	}
}
