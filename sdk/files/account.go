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
	// removed has the connections that the current update must close.
	removed []*connection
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
// that have left their pools.
func (a *account) update(change func()) {
	a.mu.Lock()
	change()
	a.dispatchLocked()
	removed := a.removed
	a.removed = nil
	unused := len(a.pools) == 0 && a.open == 0
	registered := a.name != "" && accounts.byName[a.name] == a
	if unused && registered {
		delete(accounts.byName, a.name)
	}
	a.mu.Unlock()
	for _, on := range removed {
		on.end()
		a.update(func() {
			a.open--
			a.closing--
		})
	}
}

// dispatchLocked gives connections to waiters.
func (a *account) dispatchLocked() {
	blocked := 0
	a.waiting = slices.DeleteFunc(a.waiting, func(w *waiter) bool {
		c := w.pool
		c.removeIdleLocked(time.Time{})
		if w.on, w.is = c.chooseLocked(); w.on != nil {
			close(w.grantedCh)
			return true
		}
		if c.mayGrowLocked() {
			// Evict now, or a later waiter would take the idle connection of its own pool.
			blocked++
			a.evictLocked(a.open - a.closing + blocked - c.limits.AccountConnections)
		}
		return false
	})
}

// evictLocked removes up to n idle connections from their pools.
func (a *account) evictLocked(n int) {
	for _, c := range a.pools {
		for _, on := range slices.Clone(c.all) {
			if n > 0 && on.users == 0 {
				c.removeLocked(on)
				on.evicted, a.evicted = true, time.Now()
				n--
			}
		}
	}
}

// disconnectLag is how long a server may take to notice that a client has disconnected.
const disconnectLag = 5 * time.Second

// makeRoom closes another pool's idle connection if a full server has refused c its only one. It reports
// whether a connection was closed so recently that dialing again may succeed.
func (a *account) makeRoom(c *Connections) (evicted bool) {
	a.update(func() {
		if len(c.all) == 1 {
			a.evictLocked(1)
		}
		evicted = time.Since(a.evicted) < disconnectLag
	})
	return evicted
}
