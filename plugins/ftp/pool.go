package main

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

const (
	// idleMax is how long an idle connection is kept. It is shorter than typical server idle
	// timeouts, so the adapter closes the connection first.
	idleMax = 60 * time.Second
	// idleTrusted is how long an idle connection is assumed to be alive without a check.
	idleTrusted = 5 * time.Second
)

// A server may still count a connection just after it was closed (vsftpd does until its process
// exits). After a connection is closed to make room under connection_limit, dialing is therefore
// retried with exponential backoff from lateFirst to lateMax.
const (
	lateFirst = 25 * time.Millisecond
	lateMax   = 800 * time.Millisecond
)

// pool keeps the connections of one endpoint. A session from the pool belongs to one operation
// until it is released.
type pool struct {
	end    *endpoint
	slots  chan struct{}
	noMLSD atomic.Bool
	// account counts the connections of all pools.
	account *account

	mu     sync.Mutex
	idle   []*session // oldest first
	closed bool
	reaper *time.Timer
	// reaping lets close wait for a running reaper.
	reaping sync.WaitGroup
}

// newPool returns the pool for an endpoint that uses the given directories.
func newPool(props connection, log *slog.Logger, directories ...string) (*pool, error) {
	host, port, err := props.hostPort()
	if err != nil {
		return nil, files.Problem("address", "%v", err)
	}
	cfg, err := props.tlsConfig()
	if err != nil {
		return nil, err
	}
	zone, err := props.zone()
	if err != nil {
		return nil, err
	}
	names, err := props.names()
	if err != nil {
		return nil, err
	}
	dialer, err := props.Proxy.Dialer(props.Timeout.D())
	if err != nil {
		return nil, err
	}
	p := &pool{slots: make(chan struct{}, props.Connections)}
	p.end = &endpoint{props: props, addr: net.JoinHostPort(host, port), tls: cfg, dialer: dialer, log: log, zone: zone, names: names, noMLSD: p.noMLSD.Load}
	if props.NoPipelining {
		p.end.pipelining.state.Store(pipeliningOff)
	}
	for _, dir := range directories {
		p.end.relative = p.end.relative || !strings.HasPrefix(dir, "/")
	}
	p.account = servers.join(p)
	return p, nil
}

// acquire waits for a slot and for room under connection_limit, and returns a session that was
// recently alive. The caller must release it. Dial errors are [sdk.Disconnected].
func (p *pool) acquire(ctx context.Context) (*session, error) { return p.acquireWithin(ctx, nil) }

// listingWait is how long a listing waits for a connection while others transfer files. Those
// transfers may take hours, and new files would have to wait for them anyway.
const listingWait = 200 * time.Millisecond

var errAllBusy = errors.New("all connections are busy")

// acquireSoon is like acquire, but returns [sdk.Busy] if no connection becomes free soon. It is for
// listings, which are repeated anyway.
func (p *pool) acquireSoon(ctx context.Context) (*session, error) {
	enough := time.NewTimer(listingWait)
	defer enough.Stop()
	return p.acquireWithin(ctx, enough.C)
}

func (p *pool) acquireWithin(ctx context.Context, enough <-chan time.Time) (*session, error) {
	select {
	case p.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-enough:
		return nil, sdk.Busy(errAllBusy)
	}
	s, err := p.take(ctx, true)
	if err != nil {
		<-p.slots
		return nil, err
	}
	return s, nil
}

// tryAcquire is like acquire, but returns false instead of waiting for a connection.
func (p *pool) tryAcquire(ctx context.Context) (*session, bool) {
	select {
	case p.slots <- struct{}{}:
	default:
		return nil, false
	}
	s, err := p.take(ctx, false)
	if err != nil {
		<-p.slots
		return nil, false
	}
	return s, true
}

func (p *pool) take(ctx context.Context, wait bool) (*session, error) {
	late := lateFirst
	for {
		s, err := p.account.take(ctx, p, wait)
		if err != nil {
			return nil, err
		}
		if s == nil {
			s, err = p.end.connect(ctx, p.account.leave)
			if err == nil || !wait || late > lateMax || !p.account.mayBeStaleCount(err) || !pause.For(ctx, late) {
				return s, err
			}
			late *= 2
			continue
		}
		idle := time.Since(s.idleSince)
		if idle > idleMax {
			s.quit()
			continue
		}
		if idle <= idleTrusted {
			return s, nil
		}
		if err = s.run(ctx, s.ftp.NoOp); err == nil {
			return s, nil
		}
		s.kill()
		if ctx.Err() != nil {
			return nil, err
		}
	}
}

func (p *pool) pop() *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		return nil
	}
	s := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	return s
}

// release returns a session to the pool. For a dead session, it only frees the slot.
func (p *pool) release(s *session) {
	defer func() { <-p.slots }()
	if s.isDead() {
		return
	}
	s.idleSince, s.used = time.Now(), true
	p.put(s)
}

// put passes a session to a waiting operation, or keeps it idle.
func (p *pool) put(s *session) {
	if p.account.give(p, s) {
		return
	}
	p.mu.Lock()
	closed := p.closed
	p.mu.Unlock()
	if closed {
		s.quit()
		return
	}
	s.quitAndWait() // a waiter needs this connection's slot on the server
}

// push keeps an idle session. It reports false if the pool is closed.
func (p *pool) push(s *session) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return false
	}
	p.idle = append(p.idle, s)
	p.scheduleReaperLocked(idleMax)
	return true
}

// with runs do on a session. do must be idempotent and must not depend on session state.
func (p *pool) with(ctx context.Context, do func(s *session) error) error {
	return p.session(ctx, p.acquire, func(s *session) (bool, error) {
		return true, s.run(ctx, func() error { return do(s) })
	})
}

// acquiring is a function that acquires a session.
type acquiring func(ctx context.Context) (*session, error)

// session calls do with a session. If an idle connection turns out to be broken, or the server
// cannot handle pipelining, it retries on a new session, provided that do returned again as
// true.
func (p *pool) session(ctx context.Context, acquire acquiring, do func(s *session) (again bool, err error)) error {
	for {
		again, err := p.once(ctx, acquire, do)
		if err == nil || !again || ctx.Err() != nil {
			return err
		}
	}
}

// once makes one attempt. again is true if the session is dead and a new one may succeed or will
// use a different listing command.
func (p *pool) once(ctx context.Context, acquire acquiring, do func(s *session) (again bool, err error)) (again bool, err error) {
	s, err := acquire(ctx)
	if err != nil {
		return false, err
	}
	defer p.release(s)
	stale := s.used
	mayRepeat, err := do(s)
	if errors.Is(err, errOtherListing) && ctx.Err() == nil {
		s.kill()
		p.dropIdle()
		return true, err
	}
	if err == nil || !s.isDead() || ctx.Err() != nil {
		return false, err
	}
	stale = s.pipelining && p.end.pipelining.broke() || stale
	if mayRepeat {
		err = unavailable(err)
	}
	if again = stale && mayRepeat; again {
		p.dropIdle() // the server may have closed them long ago, too
	}
	return again, err
}

// scheduleReaperLocked schedules the closing of idle connections, which would otherwise stay open
// until the next poll, perhaps hours away.
func (p *pool) scheduleReaperLocked(after time.Duration) {
	if p.reaper != nil {
		return
	}
	p.reaping.Add(1)
	p.reaper = time.AfterFunc(after, func() {
		defer p.reaping.Done()
		p.reap()
	})
}

func (p *pool) reap() {
	p.mu.Lock()
	p.reaper = nil
	var old []*session
	for len(p.idle) > 0 && time.Since(p.idle[0].idleSince) >= idleMax {
		old, p.idle = append(old, p.idle[0]), p.idle[1:]
	}
	if len(p.idle) > 0 && !p.closed {
		p.scheduleReaperLocked(idleMax - time.Since(p.idle[0].idleSince))
	}
	p.mu.Unlock()
	for _, s := range old {
		s.quit()
	}
}

// dropIdle closes the idle sessions, because they may be broken too.
func (p *pool) dropIdle() {
	p.mu.Lock()
	idle := p.idle
	p.idle = nil
	p.mu.Unlock()
	for _, s := range idle {
		s.quit()
	}
}

// close closes the idle sessions. Busy sessions are closed when they are released.
func (p *pool) close() {
	p.mu.Lock()
	p.closed = true
	if p.reaper != nil && p.reaper.Stop() {
		p.reaping.Done()
	}
	p.reaper = nil
	p.mu.Unlock()
	p.dropIdle()
	p.account.quit(p)
	p.reaping.Wait()
}
