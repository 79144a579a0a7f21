package delivery

import (
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// activity tells the scheduler when a delivery does nothing but wait, so that another item can have its
// slot. The parts of an item share one. Safe for concurrent use.
type activity struct {
	key       string
	scheduler Scheduler
	// awaited means that a sender is waiting, and large that the delivery holds spool space or parts.
	awaited, large bool
	size           int64 // of the content, in bytes
	// refused means that a destination has refused the item or one of its parts.
	refused atomic.Bool

	mu      sync.Mutex
	working int // goroutines that are not waiting
	idle    bool
	waits   map[*items.Wait]struct{}
	// attempts has the history of the sends that were halted after a failure.
	attempts items.AttemptsBySend
}

// add adjusts the number of working goroutines.
func (a *activity) add(n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.addLocked(n)
}

func (a *activity) addLocked(n int) {
	a.working += n
	switch idle := a.working == 0 && len(a.waits) > 0; {
	case idle == a.idle:
	case idle:
		a.idle = true
		var waits []items.Wait
		for w := range a.waits {
			waits = append(waits, *w)
		}
		a.scheduler.Idle(a.key, waits, a.size, a.large)
	default:
		a.idle = false
		a.scheduler.Busy(a.key)
	}
}

// wait records that the calling goroutine waits, until it calls end.
func (a *activity) wait(w items.Wait) (end func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waits == nil {
		a.waits = map[*items.Wait]struct{}{}
	}
	a.waits[&w] = struct{}{}
	a.addLocked(-1)
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.waits, &w)
		a.addLocked(1)
	}
}

// fork hands the caller's work to n goroutines, which must each call done. The last hands it back.
func (a *activity) fork(n int) (done func()) {
	var finished atomic.Int64
	a.add(max(n-1, 0))
	return func() {
		if finished.Add(1) < int64(n) {
			a.add(-1)
		}
	}
}

// takeAttempts returns the history of a send, which continues if the item was parked.
func (a *activity) takeAttempts(s items.Send) *ports.Attempts {
	a.mu.Lock()
	defer a.mu.Unlock()
	attempts := a.attempts[s]
	if delete(a.attempts, s); attempts == nil {
		attempts = &ports.Attempts{}
	}
	attempts.Awaited = a.awaited
	return attempts
}

func (a *activity) saveAttempts(s items.Send, attempts *ports.Attempts) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.attempts == nil {
		a.attempts = items.AttemptsBySend{}
	}
	a.attempts[s] = attempts
}
