package ownership

import (
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// Lease is a node's time-limited right to act. It belongs to one incarnation and covers all its
// groups. It is safe for concurrent use.
type Lease struct {
	now func() bootclock.Time

	mu       sync.Mutex
	deadline bootclock.Time // zero if never granted
	extended chan struct{}  // closed and replaced at every extension
}

func newLease(now func() bootclock.Time) *Lease {
	return &Lease{now: now, extended: make(chan struct{})}
}

// Deadline returns when the lease expires, or zero if it was never granted.
func (l *Lease) Deadline() bootclock.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.deadline
}

// Valid reports whether the node may act now.
func (l *Lease) Valid() bool { return l.Left() > 0 }

// Left returns how long the node may still act; 0 or less if it must not act.
func (l *Lease) Left() time.Duration { return l.Deadline().Sub(l.now()) }

// Extended returns a channel that is closed at the next extension.
func (l *Lease) Extended() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.extended
}

// extend moves the deadline forward but never back, because a delayed response may belong to an
// earlier request.
func (l *Lease) extend(to bootclock.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if to <= l.deadline {
		return false
	}
	l.deadline = to
	close(l.extended)
	l.extended = make(chan struct{})
	return true
}
