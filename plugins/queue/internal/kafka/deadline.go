package kafka

import (
	"net"
	"sync"
	"time"
)

// slidingConn restarts the read timeout whenever data arrives. The client allows a fixed time for a whole
// response, so on a slow line it would ask for the same records forever.
type slidingConn struct {
	net.Conn

	mu      sync.Mutex
	timeout time.Duration // not positive if there is no deadline, or if it cancels the read
}

// SetDeadline implements net.Conn.
func (c *slidingConn) SetDeadline(t time.Time) error {
	if err := c.SetWriteDeadline(t); err != nil {
		return err
	}
	return c.SetReadDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *slidingConn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.timeout = time.Until(t)
	return c.Conn.SetReadDeadline(t)
}

// Read implements net.Conn.
func (c *slidingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	if n > 0 && c.timeout > 0 {
		_ = c.Conn.SetReadDeadline(time.Now().Add(c.timeout)) // the next read reports a closed connection
	}
	return n, err
}
