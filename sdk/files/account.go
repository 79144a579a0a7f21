package files

import (
	"slices"
	"sync"
	"time"
)

// accounts has the named accounts of this process.
var accounts = struct {
	// mu is also the lock of every named account.
	mu     sync.Mutex
	byName map[string]*account
}{byName: map[string]*account{}}

// account counts the connections of the pools that share a [Limits].Account, and hands them to
// waiting operations in order of arrival. A pool without an account name has its own.
//
// A waiting operation holds no connection, and idle connections of other pools are closed to make
// room for it, so pools can neither deadlock nor starve each other.
type account struct {
	name string

	// mu guards the fields below, and the state of the pools and their connections.
	mu    *sync.Mutex
	pools []*Connections
	// open counts connections from the start of dialing until they are closed. closing counts
	// those among them that have left their pools.
	open, closing int
	waiting       []*waiter
	// evicted is when a connection was last closed to make room for another.
	evicted time.Time
}

// waiter is an operation that needs a connection.
type waiter struct {
	pool *Connections
	// grantedCh is closed once on and is are set.
	grantedCh chan struct{}
	on        *connection
	is        connState
}

// joinAccount adds a pool to the account with this name.
func joinAccount(name string, c *Connections) *account {
	if name == "" {
		return &account{mu: new(sync.Mutex), pools: []*Connections{c}}
	}
	accounts.mu.Lock()
	defer accounts.mu.Unlock()
	a := accounts.byName[name]
	if a == nil {
		a = &account{name: name, mu: &accounts.mu}
		accounts.byName[name] = a
	}
	a.pools = append(a.pools, c)
	return a
}

// update applies a change under the lock and serves the waiters. It then closes the connections
// that change returned, and those that have expired or must make room.
func (a *account) update(change func() (removed []*connection)) {
	a.mu.Lock()
	removed := append(change(), a.dispatchLocked()...)
	if a.name != "" && len(a.pools) == 0 && a.open == 0 && accounts.byName[a.name] == a {
		delete(accounts.byName, a.name)
	}
	a.mu.Unlock()
	for _, on := range removed {
		on.end()
		a.update(func() []*connection {
			a.open, a.closing = a.open-1, a.closing-1
			return nil
		})
	}
}

// dispatchLocked gives connections to waiters. It returns the connections that it removed from
// their pools, which the caller must close.
func (a *account) dispatchLocked() (removed []*connection) {
	blocked := 0
	a.waiting = slices.DeleteFunc(a.waiting, func(w *waiter) bool {
		c := w.pool
		removed = append(removed, c.removeIdleLocked(time.Time{})...)
		if w.on, w.is = c.chooseLocked(); w.on != nil {
			close(w.grantedCh)
			return true
		}
		if c.mayGrowLocked() {
			// Evict now, or a later waiter would take the idle connection of its own pool.
			blocked++
			removed = append(removed, a.evictLocked(a.open-a.closing+blocked-c.limits.AccountConnections)...)
		}
		return false
	})
	return removed
}

// hasRoomLocked reports whether the pool may open another connection.
func (a *account) hasRoomLocked(c *Connections) bool {
	return c.limits.AccountConnections == 0 || a.open < c.limits.AccountConnections
}

// evictLocked removes up to n idle connections from their pools.
func (a *account) evictLocked(n int) (evicted []*connection) {
	for _, c := range a.pools {
		for _, on := range slices.Clone(c.all) {
			if len(evicted) < n && on.users == 0 && c.removeLocked(on) {
				on.evicted, a.evicted = true, time.Now()
				evicted = append(evicted, on)
			}
		}
	}
	return evicted
}

// disconnectLag is how long a server may take to notice that a client has disconnected.
const disconnectLag = 5 * time.Second

// justEvicted reports whether the server may still count a connection that was closed to make room.
func (a *account) justEvicted() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.evicted) < disconnectLag
}
