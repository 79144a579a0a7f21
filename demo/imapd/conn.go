package imapd

import (
	"io"
	"net"
	"strings"
)

type listener struct {
	net.Listener
	s *Server
}

func (l *listener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: accepted, s: l.s}
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	l.s.conns[c] = true
	return c, nil
}

// conn records client commands and injects faults.
type conn struct {
	net.Conn
	s *Server
	// sent and muted are guarded by the server's mu.
	sent  int
	muted bool
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if watch := c.hear(string(p[:n])); n > 0 && watch != nil && !watch(string(p[:n])) {
		_ = c.Close()
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

func (c *conn) hear(command string) (watch func(string) bool) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.s.heard = append(c.s.heard, command)
	if c.s.silentAt != "" && strings.Contains(command, c.s.silentAt) {
		c.muted, c.s.silentAt = true, ""
	}
	return c.s.watch
}

func (c *conn) Write(p []byte) (int, error) {
	keep, muted := c.admit(len(p))
	if muted {
		return len(p), nil
	}
	n, err := c.Conn.Write(p[:keep])
	if keep < len(p) {
		_ = c.Close()
		return n, io.ErrClosedPipe
	}
	return n, err
}

// admit returns how many of the next bytes to send to the client.
func (c *conn) admit(bytes int) (keep int, muted bool) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if c.s.silentAt == "GREETING" {
		c.muted, c.s.silentAt = true, ""
	}
	keep = bytes
	if c.s.cutAfter > 0 {
		keep = min(bytes, max(0, c.s.cutAfter-c.sent))
	}
	c.sent += bytes
	return keep, c.muted
}
