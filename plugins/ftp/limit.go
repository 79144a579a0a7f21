package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// errAllInUse is returned to callers that do not wait for a connection.
var errAllInUse = errors.New("all connections that connection_limit allows are in use")

// servers has the accounts of all endpoints of this process.
var servers = accounts{known: map[string]*account{}}

type accounts struct {
	mu    sync.Mutex
	known map[string]*account
}

// account counts the connections of one user at one server, over all endpoints of the process.
// Endpoints without connection_limit are counted, too, but never wait.
//
// A waiting operation holds no connection, and other endpoints' idle connections are closed to
// make room for it, so endpoints can neither deadlock nor starve each other.
type account struct {
	of   *accounts // its lock guards the other fields, and is acquired before a pool's lock
	name string

	pools   []*pool
	open    int
	waiting []*waiter // in arrival order
	// closed is when a connection was last closed to make room for another.
	closed time.Time
}

// disconnectLag is how long a server may take to notice that a client has disconnected.
const disconnectLag = 5 * time.Second

// waiter is an operation waiting for a connection.
type waiter struct {
	pool *pool
	// given receives a session, or nil as permission to dial. It is buffered.
	given chan *session
}

// join adds a pool to the account of a user at a server.
func (a *accounts) join(p *pool) *account {
	a.mu.Lock()
	defer a.mu.Unlock()
	name := strings.ToLower(p.end.addr) + " " + p.end.props.User
	u := a.known[name]
	if u == nil {
		u = &account{of: a, name: name}
		a.known[name] = u
	}
	u.pools = append(u.pools, p)
	return u
}

// quit reverses join. The pool's open connections still count until they are closed.
func (u *account) quit(p *pool) {
	u.of.mu.Lock()
	defer u.of.mu.Unlock()
	u.pools = slices.DeleteFunc(u.pools, func(one *pool) bool { return one == p })
	u.forgetLocked()
}

func (u *account) forgetLocked() {
	if len(u.pools) == 0 && u.open == 0 && u.of.known[u.name] == u {
		delete(u.of.known, u.name)
	}
}

// take returns an idle session from the pool, or nil as permission to dial; the caller must then
// call leave when that connection closes. If wait is false, take fails instead of waiting.
func (u *account) take(ctx context.Context, p *pool, wait bool) (*session, error) {
	u.of.mu.Lock()
	if s := p.pop(); s != nil {
		u.of.mu.Unlock()
		return s, nil
	}
	if u.fitsLocked(p) {
		u.open++
		u.of.mu.Unlock()
		return nil, nil
	}
	if !wait {
		u.of.mu.Unlock()
		return nil, errAllInUse
	}
	w := &waiter{pool: p, given: make(chan *session, 1)}
	u.waiting = append(u.waiting, w)
	idle := u.idleLocked(u.open - p.end.props.ConnectionLimit + 1)
	if len(idle) > 0 {
		u.closed = time.Now()
	}
	u.of.mu.Unlock()
	for _, s := range idle {
		s.quitAndWait()
	}
	select {
	case s := <-w.given:
		return s, nil
	case <-ctx.Done():
		u.withdraw(w)
		return nil, sdk.Disconnected(fmt.Errorf("all %d connections to %s allowed by connection_limit are in use by this host's endpoints: %w",
			p.end.props.ConnectionLimit, p.end.addr, context.Cause(ctx)))
	}
}

func (u *account) fitsLocked(p *pool) bool {
	limit := p.end.props.ConnectionLimit
	return limit == 0 || u.open < limit
}

// idleLocked removes up to n idle sessions from their pools.
func (u *account) idleLocked(n int) []*session {
	var idle []*session
	for _, p := range u.pools {
		for len(idle) < n {
			s := p.pop()
			if s == nil {
				break
			}
			idle = append(idle, s)
		}
	}
	return idle
}

// withdraw cancels a wait and gives back any connection granted in the meantime.
func (u *account) withdraw(w *waiter) {
	u.of.mu.Lock()
	u.waiting = slices.DeleteFunc(u.waiting, func(one *waiter) bool { return one == w })
	u.of.mu.Unlock()
	select {
	case s := <-w.given:
		if s == nil {
			u.leave()
		} else {
			w.pool.put(s)
		}
	default:
	}
}

// give passes a released session to the next waiter if that belongs to the same pool, or keeps the
// session idle if nothing waits. It returns false if the session must be closed.
func (u *account) give(p *pool, s *session) bool {
	u.of.mu.Lock()
	defer u.of.mu.Unlock()
	switch {
	case len(u.waiting) == 0:
		return p.push(s)
	case u.waiting[0].pool == p:
		u.waiting[0].given <- s
		u.waiting = u.waiting[1:]
		return true
	}
	u.closed = time.Now()
	return false
}

// mayBeStaleCount reports whether a "too many clients" error may only mean that the server has
// not yet noticed one of our recent disconnects.
func (u *account) mayBeStaleCount(err error) bool {
	var full *serverFullError
	if !errors.As(err, &full) {
		return false
	}
	u.of.mu.Lock()
	defer u.of.mu.Unlock()
	return time.Since(u.closed) < disconnectLag
}

// leave records a closed connection and lets the next waiter dial.
func (u *account) leave() {
	u.of.mu.Lock()
	defer u.of.mu.Unlock()
	u.open--
	u.waiting = slices.DeleteFunc(u.waiting, func(w *waiter) bool {
		if !u.fitsLocked(w.pool) {
			return false
		}
		u.open++
		w.given <- nil
		return true
	})
	u.forgetLocked()
}
