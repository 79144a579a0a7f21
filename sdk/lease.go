package sdk

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// errNoLease is the error for operations attempted without a valid lease.
var errNoLease = Disconnected(errors.New("no valid lease: another node may have taken over"))

// leaseTick is the maximum delay in detecting expiry after a system suspend. The boot clock
// counts time spent in suspend, but Go's timers do not.
const leaseTick = 250 * time.Millisecond

// lease is the node's right to act. It is valid from the first renewal until the latest
// deadline. Once it has expired, it never becomes valid again.
type lease struct {
	now func() bootclock.Time
	// onEnd is called once, without the lock, when the lease ends.
	onEnd func()

	mu       sync.Mutex
	deadline bootclock.Time
	timer    *time.Timer
	ended    bool

	// granted is closed by the first renewal.
	granted chan struct{}
}

func newLease(now func() bootclock.Time, onEnd func()) *lease {
	return &lease{now: now, onEnd: onEnd, granted: make(chan struct{})}
}

// renew sets a new deadline, which may be earlier than the previous one. It does nothing after
// the lease has ended.
func (l *lease) renew(deadline bootclock.Time) {
	l.mu.Lock()
	if l.ended {
		l.mu.Unlock()
		return
	}
	// A late renewal must not revive a lease whose expiry has not been noticed yet.
	if l.timer != nil && l.now() >= l.deadline {
		l.endLocked()
		return
	}
	l.deadline = deadline
	if l.timer == nil {
		close(l.granted)
		l.timer = time.AfterFunc(0, l.watch)
	}
	l.timer.Reset(l.waitLocked())
	l.mu.Unlock()
}

// waitLocked returns the time until the clock must be checked again.
func (l *lease) waitLocked() time.Duration {
	return max(0, min(l.deadline.Sub(l.now()), leaseTick))
}

// watch checks the deadline. It runs in the timer's goroutine.
func (l *lease) watch() {
	l.mu.Lock()
	if l.ended {
		l.mu.Unlock()
		return
	}
	if l.now() >= l.deadline {
		l.endLocked()
		return
	}
	l.timer.Reset(l.waitLocked())
	l.mu.Unlock()
}

// endLocked ends the lease, releases the lock and calls onEnd.
func (l *lease) endLocked() {
	l.ended = true
	l.mu.Unlock()
	l.onEnd()
}

// check returns an error if the lease is not valid. Call it before every external side effect.
func (l *lease) check() error {
	l.mu.Lock()
	if l.ended || l.timer == nil {
		l.mu.Unlock()
		return errNoLease
	}
	if l.now() >= l.deadline {
		l.endLocked()
		return errNoLease
	}
	l.mu.Unlock()
	return nil
}

// wait blocks until the lease is first granted or ctx is done.
func (l *lease) wait(ctx context.Context) error {
	select {
	case <-l.granted:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the lease: %w", context.Cause(ctx))
	}
}

// stop ends the lease without calling onEnd.
func (l *lease) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	if l.timer != nil {
		l.timer.Stop()
	}
}
