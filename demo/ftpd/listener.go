package ftpd

import (
	"bufio"
	"errors"
	"net"
	"sync"
)

// trackedListener tracks accepted control connections so that they can be closed externally. The
// library's own method for closing a client is unsafe while the client is being served.
type trackedListener struct {
	net.Listener
	plain bool // connections do not use TLS

	mu   sync.Mutex
	open map[*trackedConn]struct{}
}

type trackedConn struct {
	net.Conn
	l     *trackedListener
	lines *bufio.Reader // nil with TLS
	line  []byte        // unread part of the current line
}

func (l *trackedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &trackedConn{Conn: conn, l: l}
	if l.plain {
		c.lines = bufio.NewReader(conn)
	}
	l.mu.Lock()
	l.open[c] = struct{}{}
	l.mu.Unlock()
	return c, nil
}

func (l *trackedListener) cut() {
	l.mu.Lock()
	all := make([]*trackedConn, 0, len(l.open))
	for c := range l.open {
		all = append(all, c)
	}
	l.mu.Unlock()
	for _, c := range all {
		_ = c.Close() // the session is being thrown away
	}
}

// Read drops a line that a broken connection has cut short, which the library would execute.
// TLS already drops incomplete records.
func (c *trackedConn) Read(p []byte) (int, error) {
	if c.lines == nil {
		return c.Conn.Read(p)
	}
	if len(c.line) == 0 {
		line, err := c.lines.ReadSlice('\n')
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return 0, err
		}
		c.line = line
	}
	n := copy(p, c.line)
	c.line = c.line[n:]
	return n, nil
}

func (c *trackedConn) Close() error {
	c.l.mu.Lock()
	delete(c.l.open, c)
	c.l.mu.Unlock()
	return c.Conn.Close()
}
