package delivery

import (
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// activity implements items.Activity, from which the scheduler learns that a delivery does nothing but
// wait. The parts of an item share one. Safe for concurrent use.
type activity struct {
	key       string
	scheduler Scheduler
	halt      *halt
	// routed means that the location has routes, so that one port must not take all its slots.
	routed bool
	// awaited means that a sender is waiting, and large that the delivery holds spool space or parts.
	awaited, large bool
	size           int64 // of the content, in bytes
	// refused means that a destination has refused the item or one of its parts.
	refused atomic.Bool

	extraTasks atomic.Int64 // beyond the first
	watched    atomic.Bool  // the scheduler must hear of changes

	mu sync.Mutex
	// attempts has the history of the sends that were halted after a failure.
	attempts items.AttemptsBySend
}

func (a *activity) Tasks() int                        { return 1 + int(a.extraTasks.Load()) }
func (a *activity) IsHalted() bool                    { return a.halt.err() != nil }
func (a *activity) Content() (size int64, large bool) { return a.size, a.large }

// add adjusts the number of tasks.
func (a *activity) add(n int) {
	a.extraTasks.Add(int64(n))
	if a.watched.Load() {
		a.scheduler.Review(a.key)
	}
}

// watch reports all further changes to the scheduler. Call it before a send counts as waiting.
func (a *activity) watch() {
	if !a.watched.Swap(true) {
		a.halt.afterFunc(func() { a.scheduler.Review(a.key) })
	}
}

// isPortFull reports whether a send would have to wait for the location's other sends.
func (a *activity) isPortFull(port string) bool { return a.routed && a.scheduler.IsPortFull(port) }

// takeAttempts returns the history of a send, which continues if the item was parked.
func (a *activity) takeAttempts(s items.Send) *ports.Attempts {
	a.mu.Lock()
	defer a.mu.Unlock()
	attempts := a.attempts[s]
	delete(a.attempts, s)
	if attempts == nil {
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
