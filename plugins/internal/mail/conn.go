package mail

import (
	"net"
	"sync"
	"time"
)

// Conn restarts the timeout on every read and write, so a transfer may take hours but must not
// stall. It ignores deadlines set by callers, because client libraries would clear ours while
// they wait for replies. Like any [net.Conn], it is safe for concurrent use.
type Conn struct {
	net.Conn
	// ahead holds buffered, unread data. Parsers read 4 KiB at a time, which is slow for large
	// emails. Only the reading goroutine uses it.
	ahead, buffer []byte

	mu      sync.Mutex
	timeout time.Duration
	idle    bool
	err     error // first read error
}

func newConn(c net.Conn, timeout time.Duration) *Conn {
	return &Conn{Conn: c, timeout: timeout}
}

// SetIdle disables or re-enables the read timeout, including for a pending read. Set it while no
// response is expected.
func (c *Conn) SetIdle(idle bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle = idle
	return c.Conn.SetReadDeadline(c.readDeadlineLocked())
}

// SetTimeout changes how long the server may be silent.
func (c *Conn) SetTimeout(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.timeout = d
}

func (c *Conn) readDeadlineLocked() time.Time {
	if c.idle {
		return time.Time{}
	}
	return time.Now().Add(c.timeout)
}

// extend restarts the read timeout. It holds the lock so that it cannot undo a concurrent SetIdle.
func (c *Conn) extend() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return c.err
	}
	return c.Conn.SetReadDeadline(c.readDeadlineLocked())
}

// Read keeps returning its first error. Parsers retry several times before they give up, and
// would otherwise wait for the timeout each time.
func (c *Conn) Read(p []byte) (int, error) {
	if len(c.ahead) == 0 && len(p) < readAhead {
		if c.buffer == nil {
			c.buffer = make([]byte, readAhead)
		}
		n, err := c.read(c.buffer)
		c.ahead = c.buffer[:n]
		if n == 0 {
			return 0, err
		}
	}
	if len(c.ahead) > 0 {
		n := copy(p, c.ahead)
		c.ahead = c.ahead[n:]
		return n, nil // any error is returned again by a later call
	}
	return c.read(p)
}

// readAhead is the size of the read buffer.
const readAhead = 64 << 10

func (c *Conn) read(p []byte) (int, error) {
	if err := c.extend(); err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(p)
	if err != nil {
		c.mu.Lock()
		c.err = err
		c.mu.Unlock()
	}
	return n, err
}

// Write also restarts the timeout of a pending read, unless the connection is idle. A server
// replies to a renewed IDLE only when something changes.
func (c *Conn) Write(p []byte) (int, error) {
	c.mu.Lock()
	err := c.Conn.SetReadDeadline(c.readDeadlineLocked())
	timeout := c.timeout
	c.mu.Unlock()
	if err != nil {
		return 0, err
	}
	if err := c.Conn.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// CloseWrite half-closes the connection, so that the server's remaining data can still be read.
func (c *Conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return c.Conn.Close()
}

// SetDeadline does nothing, see [Conn].
func (c *Conn) SetDeadline(time.Time) error { return nil }

// SetReadDeadline does nothing, see [Conn].
func (c *Conn) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline does nothing, see [Conn].
func (c *Conn) SetWriteDeadline(time.Time) error { return nil }
