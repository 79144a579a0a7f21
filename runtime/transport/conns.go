package transport

import (
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

var errClosing = errors.New("the node is stopping")

// connQueue is a net.Listener for accepted connections whose protocol has been detected.
type connQueue struct {
	addr  net.Addr
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

var _ net.Listener = (*connQueue)(nil)

func newQueue(addr net.Addr) *connQueue {
	return &connQueue{addr: addr, conns: make(chan net.Conn), done: make(chan struct{})}
}

// put passes a connection to the next Accept.
func (q *connQueue) put(conn net.Conn) error {
	timer := time.NewTimer(handshakeTimeout)
	defer timer.Stop()
	select {
	case q.conns <- conn:
		return nil
	case <-q.done:
		return errClosing
	case <-timer.C:
		return errors.New("this node is too busy to accept the connection")
	}
}

// Accept implements net.Listener.
func (q *connQueue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (q *connQueue) Close() error {
	q.close()
	return nil
}

func (q *connQueue) close() { q.once.Do(func() { close(q.done) }) }

// Addr implements net.Listener.
func (q *connQueue) Addr() net.Addr { return q.addr }

// conns tracks open connections that are closed together.
type conns struct {
	mu     sync.Mutex
	open   map[*tracked]bool
	closed bool
}

// tracked is a connection in conns. Closing it removes it from there.
type tracked struct {
	net.Conn
	in     *conns
	dialed string // the dialed address; empty for an inbound connection
	// answered, if not nil, gets the result of the first Read.
	answered func(error)
	first    sync.Once
	// trusted is the configuration that last verified the peer's certificate. distrusted is when
	// the certificate was found to be invalid. Only watchTrust uses them.
	trusted    *tls.Config
	distrusted time.Time
}

func newConns() *conns { return &conns{open: map[*tracked]bool{}} }

// add returns the connection to use from now on. If conns is already closed, add closes the
// connection.
func (cs *conns) add(conn net.Conn) (net.Conn, error) { return cs.addDialed(conn, "", nil) }

func (cs *conns) addDialed(conn net.Conn, address string, answered func(error)) (net.Conn, error) {
	c := &tracked{Conn: conn, in: cs, dialed: address, answered: answered}
	cs.mu.Lock()
	closed := cs.closed
	if !closed {
		cs.open[c] = true
	}
	cs.mu.Unlock()
	if closed {
		return nil, errors.Join(errClosing, conn.Close())
	}
	return c, nil
}

// Read implements net.Conn.
func (c *tracked) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.answered != nil {
		c.first.Do(func() { c.answered(err) })
	}
	return n, err
}

// SetWriteBuffer sets the size of the socket's send buffer.
func (c *tracked) SetWriteBuffer(bytes int) error {
	conn := c.Conn
	if secured, ok := conn.(*tls.Conn); ok {
		conn = secured.NetConn()
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		return tcp.SetWriteBuffer(bytes)
	}
	return nil
}

// Close implements net.Conn.
func (c *tracked) Close() error {
	c.in.mu.Lock()
	delete(c.in.open, c)
	c.in.mu.Unlock()
	return c.Conn.Close()
}

func (cs *conns) closeAll() {
	cs.mu.Lock()
	open := cs.open
	cs.open, cs.closed = map[*tracked]bool{}, true
	cs.mu.Unlock()
	for c := range open {
		c.abort()
	}
}

// abort closes the connection without sending a TLS close alert, which could block. The
// connection's user must still call Close.
func (c *tracked) abort() {
	conn := c.Conn
	if secured, ok := conn.(*tls.Conn); ok {
		conn = secured.NetConn()
	}
	_ = conn.Close()
}

func (cs *conns) list() []*tracked {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return slices.Collect(maps.Keys(cs.open))
}
