package files

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Pinger is a pooled connection that can check whether it is alive. [Connections.Acquire] pings a
// connection that has been idle for a while, and replaces it if the ping fails.
type Pinger interface {
	Ping(ctx context.Context) error
}

// Borrowed is a connection taken from a pool, for protocols whose calls depend on earlier calls on
// the same connection. It is exclusive if Limits.Shared is 1. The borrower enforces timeouts and
// cancellation, and must call either Release or Discard, once.
type Borrowed struct {
	// Conn is the result of the pool's dial function.
	Conn FileSystem
	// Reused means that the connection was not dialed for this borrower. If it fails, the server
	// may simply have closed it, and a new connection may succeed.
	Reused bool

	pool *Connections
	on   *connection
}

// Release returns the connection to the pool.
func (b *Borrowed) Release() {
	b.pool.leave(b.on)
	<-b.pool.slots
}

// Discard closes a connection that must not be used again.
func (b *Borrowed) Discard() {
	b.pool.drop(b.on)
	b.Release()
}

// Acquire waits for a connection. Its errors are [sdk.Disconnected].
func (c *Connections) Acquire(ctx context.Context) (*Borrowed, error) {
	if err := c.takeSlot(ctx, nil); err != nil {
		return nil, err
	}
	return c.borrow(ctx, true)
}

// AcquireWithin is like Acquire, but returns an [sdk.Busy] error if this pool's own operations keep
// all connections busy for longer than wait.
func (c *Connections) AcquireWithin(ctx context.Context, wait time.Duration) (*Borrowed, error) {
	giveUp := time.NewTimer(wait)
	defer giveUp.Stop()
	if err := c.takeSlot(ctx, giveUp.C); err != nil {
		return nil, err
	}
	return c.borrow(ctx, true)
}

// TryAcquire is like Acquire, but returns an [sdk.Busy] error instead of waiting for another
// operation or closing another pool's connection. It may dial.
func (c *Connections) TryAcquire(ctx context.Context) (*Borrowed, error) {
	select {
	case c.slots <- struct{}{}:
		return c.borrow(ctx, false)
	default:
		return nil, sdk.Busy(errAllBusy)
	}
}

// borrow gets a connection for a caller that has a slot. It frees the slot if it fails.
func (c *Connections) borrow(ctx context.Context, wait bool) (*Borrowed, error) {
	for {
		on, is, err := c.obtain(ctx, wait)
		if err != nil {
			<-c.slots
			return nil, err
		}
		b := &Borrowed{Conn: on.FileSystem, Reused: is != connNew, pool: c, on: on}
		p, ok := b.Conn.(Pinger)
		if needsPing := ok && is == connIdle; !needsPing || p.Ping(ctx) == nil {
			return b, nil
		}
		if ctx.Err() != nil {
			b.Discard()
			return nil, sdk.Disconnected(context.Cause(ctx))
		}
		c.drop(on)
		c.leave(on)
	}
}

// ConnectionStats describes the state of a pool.
//
// Deprecated: For Fairlead's own use.
type ConnectionStats struct {
	// Operations is the number of operations that have a connection or are about to get one.
	// Waiting is the number of those that wait for another connection to be released or closed.
	Operations, Waiting int
	// AccountConnections is the number of open connections in all pools of the account.
	AccountConnections int
}

// Stats returns the current state of the pool.
//
// Deprecated: For Fairlead's own use.
func (c *Connections) Stats() ConnectionStats {
	c.account.mu.Lock()
	defer c.account.mu.Unlock()
	stats := ConnectionStats{Operations: len(c.slots), AccountConnections: c.account.open}
	for _, w := range c.account.waiting {
		if w.pool == c {
			stats.Waiting++
		}
	}
	return stats
}
