package files

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// idleMax is how long an idle connection is kept. It is shorter than typical server idle
	// timeouts, so the adapter closes the connection first.
	idleMax = time.Minute
	// idleTrusted is how long an idle connection is assumed to be alive without a check.
	idleTrusted = 5 * time.Second
)

// errTimeout is the cancellation cause when the server does not respond in time.
var errTimeout = errors.New("the server did not respond within the timeout")

// Limits configures [Connections].
type Limits struct {
	// Connections is the maximum number of open connections. Shared is the maximum number of
	// concurrent operations on each.
	Connections, Shared int
	// Timeout limits connecting, each call, and each chunk of a transfer. Use 0 if connections
	// enforce their own progress timeout.
	Timeout time.Duration
	// Age is the maximum age of a connection on which a new operation starts. 0 means no limit.
	Age time.Duration
}

// Connections is a [FileSystem] backed by a connection pool. It dials on demand, reuses
// connections and closes idle ones. A request that fails on a stale connection is retried once
// on another, if that is safe.
type Connections struct {
	dial   func(context.Context) (FileSystem, error)
	limits Limits
	// slots is a semaphore that limits concurrent operations.
	slots chan struct{}

	mu     sync.Mutex
	all    []*connection // usable or still connecting
	closed bool
	reaper *time.Timer // nil if no sweep is scheduled
}

// connection is a pooled connection that operations share.
type connection struct {
	FileSystem // set before ready is closed, unless dialing failed
	made       time.Time
	ready      chan struct{}
	failed     error
	over       chan struct{} // closed when the connection leaves the pool

	// Guarded by Connections.mu.
	users   int
	idle    time.Time // time of last use
	dropped bool
}

// NewConnections returns an empty pool. dial opens one connection and is subject to the timeout.
func NewConnections(dial func(context.Context) (FileSystem, error), l Limits) *Connections {
	return &Connections{dial: dial, limits: l, slots: make(chan struct{}, l.Connections*l.Shared)}
}

// enter waits until the operation may use a connection. Its errors are [sdk.Disconnected].
func (c *Connections) enter(ctx context.Context) (*operation, error) {
	select {
	case c.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, sdk.Disconnected(context.Cause(ctx))
	}
	for {
		c.sweep(time.Time{})
		on, is := c.choose()
		err := c.prepare(ctx, on, is)
		if err == nil && is != connExpiring && on.FileSystem != nil {
			o := &operation{c: c, on: on, fresh: is == connNew, wasIdle: is == connIdle}
			o.ctx, o.cancel = context.WithCancelCause(ctx)
			return o, nil
		}
		if is != connExpiring {
			c.leave(on)
		}
		if err != nil {
			<-c.slots
			return nil, err
		}
		// Another operation canceled its dial, which does not mean that the server is down.
	}
}

// connState is the state of a connection returned by choose.
type connState int

const (
	connReady    connState = iota
	connIdle               // idle for a while, and may have died since
	connNew                // must be dialed
	connExpiring           // too old, and must close before there is room for another
)

// choose returns the connection with the fewest users, preferring the most recently used. If all
// are busy and the limit allows, it returns a new one. The caller is counted as a user unless
// the connection is expiring.
func (c *Connections) choose() (on *connection, is connState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var old *connection
	for _, o := range c.all {
		switch {
		case o.users == c.limits.Shared:
		case c.isOld(o):
			old = o
		case on == nil || o.users < on.users || o.users == on.users && o.idle.After(on.idle):
			on = o
		}
	}
	switch {
	case (on == nil || on.users > 0) && len(c.all) < c.limits.Connections:
		on, is = &connection{made: time.Now(), ready: make(chan struct{}), over: make(chan struct{})}, connNew
		c.all = append(c.all, on)
	case on == nil:
		return old, connExpiring
	case on.users == 0 && time.Since(on.idle) > idleTrusted:
		is = connIdle
	}
	on.users++
	return on, is
}

func (c *Connections) isOld(on *connection) bool {
	return c.limits.Age > 0 && time.Since(on.made) > c.limits.Age
}

// prepare waits until the connection has been dialed, by this operation or another, or until an
// expiring connection has closed. If the dialing operation is canceled, prepare returns nil and
// the connection has no FileSystem.
func (c *Connections) prepare(ctx context.Context, on *connection, is connState) error {
	if is == connNew {
		return c.connect(ctx, on)
	}
	done := on.ready
	if is == connExpiring {
		done = on.over
	}
	select {
	case <-done:
		return on.failed
	case <-ctx.Done():
		return sdk.Disconnected(context.Cause(ctx))
	}
}

func (c *Connections) connect(ctx context.Context, on *connection) error {
	dialing, cancel := ctx, context.CancelFunc(func() {})
	if c.limits.Timeout > 0 {
		dialing, cancel = context.WithTimeoutCause(ctx, c.limits.Timeout, errTimeout)
	}
	defer cancel()
	made, err := c.dial(dialing)
	if err == nil {
		on.FileSystem = made
		close(on.ready)
		return nil
	}
	if cause := context.Cause(dialing); cause != nil {
		err = fmt.Errorf("%w (%w)", cause, err)
	}
	err = sdk.Disconnected(err)
	if ctx.Err() == nil {
		on.failed = err
	}
	c.drop(on)
	close(on.ready)
	return err
}

// drop removes a connection from the pool and reports whether it was still there.
func (c *Connections) drop(on *connection) bool {
	c.mu.Lock()
	was := c.takeOutLocked(on)
	c.mu.Unlock()
	if was {
		on.end()
	}
	return was
}

func (c *Connections) takeOutLocked(on *connection) bool {
	was := !on.dropped
	on.dropped = true
	c.all = slices.DeleteFunc(c.all, func(o *connection) bool { return o == on })
	return was
}

// end closes a connection that has been removed from the pool.
func (on *connection) end() {
	close(on.over)
	if on.FileSystem != nil {
		_ = on.FileSystem.Close()
	}
}

func (c *Connections) leave(on *connection) {
	c.mu.Lock()
	on.users--
	on.idle = time.Now()
	if !c.closed && c.reaper == nil {
		c.reaper = time.AfterFunc(idleMax, c.reap)
	}
	over := on.users == 0 && (c.closed || c.isOld(on))
	c.mu.Unlock()
	if over {
		c.drop(on)
	}
}

// sweep closes idle connections that have expired or were last used before broken. The failure
// that broke one connection has probably broken those too.
func (c *Connections) sweep(broken time.Time) {
	var over []*connection
	c.mu.Lock()
	for _, o := range slices.Clone(c.all) {
		if o.users == 0 && (c.closed || c.isOld(o) || time.Since(o.idle) >= idleMax || o.idle.Before(broken)) && c.takeOutLocked(o) {
			over = append(over, o)
		}
	}
	c.mu.Unlock()
	for _, o := range over {
		o.end()
	}
}

// reap closes connections that were unused for too long. Otherwise they would stay open until the
// next poll, which may be hours away.
func (c *Connections) reap() {
	c.sweep(time.Time{})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reaper = nil
	if len(c.all) > 0 && !c.closed {
		c.reaper = time.AfterFunc(idleMax/4, c.reap)
	}
}

// Close implements [FileSystem]. Busy connections are closed when their operations finish.
func (c *Connections) Close() error {
	c.mu.Lock()
	c.closed = true
	if c.reaper != nil {
		c.reaper.Stop()
	}
	c.mu.Unlock()
	c.sweep(time.Time{})
	return nil
}
