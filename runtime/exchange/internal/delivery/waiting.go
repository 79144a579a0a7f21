package delivery

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// activity implements items.Activity, from which the scheduler learns that a delivery does nothing but
// wait. The parts and results of an item share one. Safe for concurrent use.
type activity struct {
	key       string
	scheduler Scheduler
	halt      *halt
	// limited means that one port must not take all of the location's slots.
	limited bool
	// awaited means that a sender is waiting.
	awaited bool
	// large means that the delivery holds spool space or parts, and size is that of its largest message.
	large  atomic.Bool
	size   atomic.Int64
	weight weight
	// refused means that a destination has refused the item or one of its parts.
	refused atomic.Bool

	extraTasks atomic.Int64 // beyond the first
	watched    atomic.Bool  // the scheduler must hear of changes

	mu sync.Mutex
	// attempts has the history of the sends that were halted after a failure.
	attempts items.AttemptsBySend
}

func (a *activity) Tasks() int                        { return 1 + int(a.extraTasks.Load()) }
func (a *activity) IsHalted() bool                    { return a.halt.ofResults.err() != nil }
func (a *activity) Content() (size int64, large bool) { return a.size.Load(), a.large.Load() }

// hold records the content of the item, or of one of its results.
func (a *activity) hold(size int64, large bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.size.Store(max(a.size.Load(), size))
	a.large.Store(a.large.Load() || large)
}

// add adjusts the number of tasks.
func (a *activity) add(n int) {
	a.extraTasks.Add(int64(n))
	if a.watched.Load() {
		a.scheduler.Review(a.key)
	}
}

// runAll runs tasks concurrently, the first in the calling goroutine, and waits for them.
func (a *activity) runAll(tasks []func(), spawn func(func())) {
	if len(tasks) == 0 {
		return
	}
	var running atomic.Int64
	var all sync.WaitGroup
	run := func(task func()) {
		defer all.Done()
		task()
		if running.Add(-1) > 0 { // the last one stays counted, because the caller continues
			a.add(-1)
		}
	}
	running.Store(int64(len(tasks)))
	all.Add(len(tasks))
	a.add(len(tasks) - 1)
	for _, task := range tasks[1:] {
		spawn(func() { run(task) })
	}
	run(tasks[0])
	all.Wait()
}

// newTicket returns a send's ticket for its port's queue. The scheduler's EndSend must follow.
func (a *activity) newTicket(port string, attempts *ports.Attempts) *items.Ticket {
	return &items.Ticket{Key: a.key, Port: port, Attempts: attempts, Limited: a.limited, Delivery: a, Ready: make(chan struct{}, 1)}
}

// wait blocks in the port's queue until the ticket's turn has come. It returns ports.ErrHalted if the
// delivery is halted.
func (a *activity) wait(ctx context.Context, t *items.Ticket, h *halt) error {
	a.watched.Store(true)
	a.scheduler.Wait(t)
	select {
	case <-t.Ready:
	case <-h.closed:
	case <-ctx.Done():
	}
	if ctx.Err() == nil && h.err() != nil {
		return ports.ErrHalted
	}
	return ctx.Err()
}

// reportIfSlow starts the timer after which an attempt counts as waiting for its port. Waiting items may
// be read twice, which costs no throughput if the port's rate is the limit.
func (a *activity) reportIfSlow(t *items.Ticket, policy *ports.Policy) *time.Timer {
	after := 3 * time.Second
	if policy.HasRate {
		after = 100 * time.Millisecond
	}
	return time.AfterFunc(after, func() {
		a.watched.Store(true)
		a.scheduler.SendIsSlow(t)
	})
}

// isPortFull reports whether a send would have to wait for the location's other sends.
func (a *activity) isPortFull(port string) bool { return a.limited && a.scheduler.IsPortFull(port) }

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

// halt cancels a delivery's retry waits. Calls that have already reached a port continue.
type halt struct {
	once   sync.Once
	closed chan struct{}
	cause  error // set before closed is closed
	// waited means that the delivery has had to wait for a port, a step or a retry.
	waited *atomic.Bool
	// reclaimed is set by Delivery.Reclaim.
	reclaimed *atomic.Bool
	// ofResults is the halt of the item's results, which a drain lets finish first.
	ofResults *halt
}

func newHalt() *halt {
	results := &halt{closed: make(chan struct{}), waited: new(atomic.Bool), reclaimed: new(atomic.Bool)}
	results.ofResults = results
	return &halt{closed: make(chan struct{}), waited: results.waited, reclaimed: results.reclaimed, ofResults: results}
}

// signal halts the delivery, with items.ErrDraining or a *suspension, for example. The first cause wins.
func (h *halt) signal(cause error) {
	h.close(cause)
	h.ofResults.close(cause)
}

func (h *halt) close(cause error) {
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

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
