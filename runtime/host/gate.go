package host

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	// slotTimeout is the longest that a start occupies a slot. A slower start is waiting for
	// something other than CPU, such as its server.
	slotTimeout = 2 * time.Second
	// maxPerProcessor is the maximum number of concurrent starts per CPU.
	maxPerProcessor = 4
)

// Gate limits how many processes start concurrently, so that the load does not cost the node its
// lease. Lease renewals adjust the limit: a late renewal halves it, and a timely one raises it
// by one. Safe for concurrent use.
type Gate struct {
	// leaseSuffices reports whether enough of the lease is left to start a process.
	leaseSuffices func() bool

	mu              sync.Mutex
	limit, maxLimit int
	starting        int // number of starts in progress
	// first and later queue the waiting starts in order of arrival; first takes precedence.
	first, later []*pendingStart
}

// pendingStart is a start that waits for a slot or occupies one.
type pendingStart struct {
	since    time.Time
	admitted chan struct{} // closed when the process may start
	started  bool
	released bool // the slot was released, or the start was canceled
	expires  *time.Timer
}

// NewGate returns a gate. enough reports whether enough of the node's lease is left to start
// a process; it is called with the gate's lock held.
func NewGate(enough func() bool) *Gate {
	processors := runtime.GOMAXPROCS(0)
	return &Gate{leaseSuffices: enough, limit: processors, maxLimit: maxPerProcessor * processors}
}

// Enter waits until a process may start. Starts with first set take precedence over all
// others. leave releases the slot; it may be called repeatedly.
func (g *Gate) Enter(ctx context.Context, first bool) (leave func(), err error) {
	t := &pendingStart{since: time.Now(), admitted: make(chan struct{})}
	g.mu.Lock()
	if first {
		g.first = append(g.first, t)
	} else {
		g.later = append(g.later, t)
	}
	g.admit()
	g.mu.Unlock()
	select {
	case <-t.admitted:
		return func() { g.leave(t) }, nil
	case <-ctx.Done():
		g.leave(t)
		return nil, ctx.Err()
	}
}

// Renewed tells the gate that the lease was renewed, and whether the renewal was on time.
func (g *Gate) Renewed(inTime bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case !inTime:
		g.limit = max(1, g.limit/2)
	case len(g.first)+len(g.later) > 0:
		g.limit = min(g.limit+1, g.maxLimit)
	}
	g.admit()
}

// Waiting returns the number of waiting starts, and when the oldest of them began to wait.
func (g *Gate) Waiting() (count int, since time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, queue := range [][]*pendingStart{g.first, g.later} {
		if len(queue) > 0 && (since.IsZero() || queue[0].since.Before(since)) {
			since = queue[0].since
		}
	}
	return len(g.first) + len(g.later), since
}

// admit lets waiting starts proceed while slots are free. Callers hold the lock and call
// admit after each change.
func (g *Gate) admit() {
	for g.starting < g.limit && len(g.first)+len(g.later) > 0 && g.leaseSuffices() {
		queue := &g.first
		if len(*queue) == 0 {
			queue = &g.later
		}
		t := (*queue)[0]
		*queue = (*queue)[1:]
		g.starting++
		t.started = true
		t.expires = time.AfterFunc(slotTimeout, func() { g.leave(t) })
		close(t.admitted)
	}
}

// leave releases a start's slot, or removes the start from its queue.
func (g *Gate) leave(t *pendingStart) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if t.released {
		return
	}
	t.released = true
	if !t.started {
		without := func(queue []*pendingStart) []*pendingStart {
			return slices.DeleteFunc(queue, func(other *pendingStart) bool { return other == t })
		}
		g.first, g.later = without(g.first), without(g.later)
		return
	}
	t.expires.Stop()
	g.starting--
	g.admit()
}
