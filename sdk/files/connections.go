package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// idleMax is the default of Limits.Idle. It is shorter than typical server idle timeouts, so
	// the adapter closes the connection first.
	idleMax = time.Minute
	// idleTrusted is the default of Limits.CheckAfter.
	idleTrusted = 5 * time.Second
	// growthPause is how long a pool uses only its open connections after a failed dial.
	growthPause = time.Minute
	// sweepEvery is how often a pool checks its idle connections.
	sweepEvery = time.Second
	// idleWanted replaces Limits.Idle and sweepEvery while an endpoint of the node lacks a session.
	idleWanted = 100 * time.Millisecond
)

// A server may still count a connection just after it was closed (vsftpd does until its process
// exits). After an eviction, dialing is therefore retried with exponential backoff from redialFirst
// to redialMax.
const (
	redialFirst = 25 * time.Millisecond
	redialMax   = 800 * time.Millisecond
)

// errTimeout is the cancellation cause when the server does not respond in time.
var errTimeout = errors.New("the server did not respond within the timeout")

// ErrTooManyClients is matched by a dial error if the server is not accepting more clients.
var ErrTooManyClients = errors.New("the server is not accepting more clients")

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
	// Idle is how long an idle connection is kept. The default is one minute.
	Idle time.Duration
	// CheckAfter is how long an idle connection is assumed to be alive without a check. The default
	// is five seconds.
	CheckAfter time.Duration
	// Account identifies a user at a server, such as "orders@ftp.example:21". The connections of
	// all pools in the process with the same account are counted together. It appears in errors.
	Account string
	// AccountConnections is the connection_limit property: the pool opens no connection while its
	// account has this many. It closes idle connections of other pools to make room, or waits.
	// 0 means no limit.
	AccountConnections int
	// Login, if set, makes the pool dial through [sdk.LogIn].
	Login sdk.Account
}

// Quitter is a pooled connection that can log out. [Connections] calls Quit before Close if it needs
// the connection's place on the server for another one.
//
// Deprecated: For Fairlead's own use.
type Quitter interface {
	// Quit logs out and waits, for a few seconds at most, until the server closes the connection.
	Quit()
}

// Connections is a [FileSystem] backed by a connection pool. It dials on demand, reuses
// connections and closes idle ones. A request that fails on a stale connection is retried once
// on another, if that is safe. To make several calls on one connection, use [Connections.Acquire].
//
// If a dial fails while another connection is open, the operation waits for that connection instead.
type Connections struct {
	dial   func(context.Context) (FileSystem, error)
	limits Limits
	// slots is a semaphore that limits concurrent operations.
	slots chan struct{}
	// transfers is a semaphore of the same size for large transfers; see [admission].
	transfers chan struct{}
	account   *account
	// login is the state that the pool shares with the other hosts of the node.
	login logins.Account
	// frugal makes operations fill the open connections before another is dialed. Servers that allow
	// one login rely on that for ordered flows.
	frugal atomic.Bool

	// Guarded by account.mu.
	all    []*connection // usable or still connecting
	closed bool
	reaper *time.Timer // nil if no sweep is scheduled
	// dialFailedAt is the time of the last failed dial. It is reset when the pool becomes empty.
	dialFailedAt time.Time
}

// connection is a pooled connection that operations share.
type connection struct {
	FileSystem // set before ready is closed, unless dialing failed
	made       time.Time
	ready      chan struct{}
	failed     error
	over       chan struct{} // closed when the connection leaves the pool

	// Guarded by account.mu.
	users            int
	idle             time.Time // time of last use
	dropped, evicted bool
	lastOf           logins.Account // set if its removal has emptied the pool
}

// NewConnections returns an empty pool. dial opens one connection and is subject to the timeout.
func NewConnections(dial func(context.Context) (FileSystem, error), l Limits) *Connections {
	l.Idle, l.CheckAfter = cmp.Or(l.Idle, idleMax), cmp.Or(l.CheckAfter, idleTrusted)
	c := &Connections{dial: dial, limits: l, slots: make(chan struct{}, l.Connections*l.Shared)}
	c.transfers = make(chan struct{}, cap(c.slots))
	c.login = logins.Inherited().Account(l.Login.Server, l.Login.User, l.Login.Secret.Reveal(), l.Login.Method)
	c.account = joinAccount(l.Account, c)
	return c
}

// enter waits until the operation may use a connection. Its errors are [sdk.Disconnected].
func (c *Connections) enter(ctx context.Context) (*operation, error) {
	if err := c.takeSlot(ctx, nil); err != nil {
		return nil, err
	}
	on, is, err := c.obtain(ctx, true)
	if err != nil {
		<-c.slots
		return nil, err
	}
	o := &operation{c: c, on: on, fresh: is == connNew, wasIdle: is == connIdle}
	o.ctx, o.cancel = context.WithCancelCause(ctx)
	return o, nil
}

var errAllBusy = errors.New("all connections are busy")

// obtain returns a dialed connection to a caller that has a slot. The caller must call leave. If
// wait is false, obtain does not wait for other operations to make room.
func (c *Connections) obtain(ctx context.Context, wait bool) (*connection, connState, error) {
	for {
		on, is, err := c.choose(ctx, wait)
		if err != nil {
			return nil, is, err
		}
		if err = c.prepare(ctx, on, is); err == nil && on.FileSystem != nil {
			return on, is, nil
		}
		c.leave(on)
		if err == nil {
			continue // another operation canceled its dial, which does not mean that the server is down
		}
		if !wait {
			return nil, is, err
		}
		if c.hasOpenConnection(ctx) {
			continue
		}
		// Some servers refuse a second session just as they refuse a wrong password.
		if errors.Is(err, ErrTooManyClients) || logins.IsRefused(err) {
			c.login.WantSession()
		}
		return nil, is, err
	}
}

// hasOpenConnection reports whether an operation whose dial failed can use another connection. It
// waits for the dials in progress, because a server refuses faster than it completes a login.
func (c *Connections) hasOpenConnection(ctx context.Context) bool {
	c.account.mu.Lock()
	all := slices.Clone(c.all)
	c.account.mu.Unlock()
	for _, on := range all {
		select {
		case <-on.ready:
			if on.FileSystem != nil {
				return ctx.Err() == nil
			}
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// mayGrowLocked reports whether the pool may dial, provided that its account has room.
func (c *Connections) mayGrowLocked() bool {
	return len(c.all) < c.limits.Connections && time.Since(c.dialFailedAt) >= growthPause
}

// connState is the state of a connection returned by choose.
type connState int

const (
	connReady connState = iota
	connIdle            // idle for a while, and may have died since
	connNew             // must be dialed
)

// choose counts the caller as a user of a connection, which may not be dialed yet.
func (c *Connections) choose(ctx context.Context, wait bool) (*connection, connState, error) {
	a, w := c.account, &waiter{pool: c, grantedCh: make(chan struct{})}
	if !wait {
		a.update(func() {
			c.removeIdleLocked(time.Time{})
			w.on, w.is = c.chooseLocked()
		})
		if w.on == nil {
			return nil, w.is, sdk.Busy(errAllBusy)
		}
		return w.on, w.is, nil
	}
	a.update(func() { a.waiting = append(a.waiting, w) })
	defer whileQueued(func() { sdk.Progressed(ctx) })()
	select {
	case <-w.grantedCh:
		return w.on, w.is, nil
	case <-ctx.Done():
	}
	a.update(func() {
		a.waiting = slices.DeleteFunc(a.waiting, func(other *waiter) bool { return other == w })
	})
	if w.on != nil { // granted in the meantime
		return w.on, w.is, nil
	}
	err := context.Cause(ctx)
	if limit := c.limits.AccountConnections; limit > 0 {
		err = sdk.Throttled(fmt.Errorf("all %d connections for %s allowed by connection_limit are in use by this host's endpoints: %w", limit, c.limits.Account, err), 0)
	}
	return nil, w.is, sdk.Disconnected(err)
}

// chooseLocked returns the connection with the fewest users, preferring the most recently used. If
// all are busy and the limits allow, it returns a new one. It returns nil if another connection must
// be released or closed first.
func (c *Connections) chooseLocked() (on *connection, is connState) {
	for _, o := range c.all {
		switch {
		case o.users == c.limits.Shared, c.isOld(o):
		case on == nil, cmp.Or(cmp.Compare(o.users, on.users), on.idle.Compare(o.idle)) < 0:
			on = o
		}
	}
	wantsNew := on == nil || on.users > 0 && !c.frugal.Load()
	accountHasRoom := c.limits.AccountConnections == 0 || c.account.open < c.limits.AccountConnections
	mayDial := accountHasRoom && c.mayGrowLocked()
	switch {
	case wantsNew && mayDial:
		on, is = &connection{made: time.Now(), ready: make(chan struct{}), over: make(chan struct{})}, connNew
		c.all = append(c.all, on)
		c.account.open++
	case on == nil:
		return nil, is
	case on.users == 0 && time.Since(on.idle) > c.limits.CheckAfter:
		is = connIdle
	}
	on.users++
	return on, is
}

func (c *Connections) isOld(on *connection) bool {
	return c.limits.Age > 0 && time.Since(on.made) > c.limits.Age
}

// prepare waits until the connection has been dialed, by this operation or another. If the other
// operation is canceled, prepare returns nil and the connection has no FileSystem.
func (c *Connections) prepare(ctx context.Context, on *connection, is connState) error {
	if is == connNew {
		return c.connect(ctx, on)
	}
	select {
	case <-on.ready:
		return on.failed
	case <-ctx.Done():
		return sdk.Disconnected(context.Cause(ctx))
	}
}

func (c *Connections) connect(ctx context.Context, on *connection) error {
	defer close(on.ready)
	made, err := c.dialOnce(ctx)
	for wait := redialFirst; wait <= redialMax && errors.Is(err, ErrTooManyClients); wait *= 2 {
		if !c.account.makeRoom(c) || !pause.For(ctx, wait) {
			break
		}
		made, err = c.dialOnce(ctx)
	}
	if err == nil {
		on.FileSystem = made
		return nil
	}
	c.account.update(func() {
		if ctx.Err() == nil {
			on.failed = err
			c.dialFailedAt = time.Now()
		}
		c.removeLocked(on)
	})
	return err
}

// dialOnce dials under the timeout. Its errors are [sdk.ConnectFailed].
func (c *Connections) dialOnce(ctx context.Context) (FileSystem, error) {
	if c.limits.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, c.limits.Timeout, errTimeout)
		defer cancel()
	}
	made, err := sdk.LogIn(ctx, c.limits.Login, c.dial)
	if err == nil {
		return made, nil
	}
	if cause := context.Cause(ctx); cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w (%w)", cause, err)
	}
	if errors.Is(err, ErrTooManyClients) {
		err = sdk.Throttled(err, sdk.RetryAfter(err))
	}
	return nil, sdk.ConnectFailed(err)
}

// drop removes a connection from the pool and reports whether it was still there.
func (c *Connections) drop(on *connection) (was bool) {
	c.account.update(func() { was = c.removeLocked(on) })
	return was
}

// removeLocked is like drop, but leaves closing the connection to [account.update].
func (c *Connections) removeLocked(on *connection) bool {
	if on.dropped {
		return false
	}
	on.dropped = true
	c.account.closing++
	c.account.removed = append(c.account.removed, on)
	c.all = slices.DeleteFunc(c.all, func(o *connection) bool { return o == on })
	if len(c.all) == 0 {
		c.dialFailedAt = time.Time{}
		on.lastOf = c.login
	}
	return true
}

// end closes a connection that has been removed from the pool.
func (on *connection) end() {
	close(on.over)
	if q, ok := on.FileSystem.(Quitter); ok && on.evicted {
		q.Quit()
	}
	if on.FileSystem != nil {
		_ = on.FileSystem.Close()
		on.lastOf.LoggedOut(disconnectLag)
	}
}

func (c *Connections) leave(on *connection) {
	c.account.update(func() {
		on.users--
		on.idle = time.Now()
		if !c.closed && c.reaper == nil {
			c.reaper = time.AfterFunc(idleWanted, c.reap)
		}
		c.removeIdleLocked(time.Time{})
	})
}

// CloseIdle closes the idle connections. Call it when a connection breaks, because the same failure
// has probably broken those too.
func (c *Connections) CloseIdle() {
	c.account.update(func() { c.removeIdleLocked(time.Now()) })
}

// removeIdleLocked removes the idle connections that have expired or were not used after cutoff.
func (c *Connections) removeIdleLocked(cutoff time.Time) {
	for _, o := range slices.Backward(c.all) { // a removal moves only the later elements
		retired := c.closed || c.isOld(o)
		stale := time.Since(o.idle) >= c.limits.Idle || !o.idle.After(cutoff)
		if unwanted := retired || stale; unwanted && o.users == 0 {
			c.removeLocked(o)
		}
	}
}

// reap closes connections that were unused for too long. Otherwise they would stay open until the
// next poll, which may be hours away, and could keep another host from logging in.
func (c *Connections) reap() {
	idle := c.limits.Idle
	next := min(idle/4, sweepEvery)
	if c.login.IsSessionWanted() {
		idle = idleWanted
		next = idleWanted
	}
	c.account.update(func() {
		c.removeIdleLocked(time.Now().Add(-idle))
		c.reaper = nil
		if len(c.all) > 0 && !c.closed {
			c.reaper = time.AfterFunc(next, c.reap)
		}
	})
}

// Close implements [FileSystem]. Busy connections are closed when their operations finish.
func (c *Connections) Close() error {
	c.account.update(func() {
		c.closed = true
		if c.reaper != nil {
			c.reaper.Stop()
		}
		c.account.pools = slices.DeleteFunc(c.account.pools, func(other *Connections) bool { return other == c })
		c.removeIdleLocked(time.Time{})
	})
	return nil
}
