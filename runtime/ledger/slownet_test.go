package ledger

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
)

// slowNet is an in-memory network with simulated time. Each node sends at 10 Mbit/s, in write
// order across all its connections.
type slowNet struct {
	mu    sync.Mutex
	free  map[string]time.Time // when all written bytes have left the node
	ports map[string]*slowPort
}

func newSlowNet() *slowNet {
	return &slowNet{free: map[string]time.Time{}, ports: map[string]*slowPort{}}
}

// send returns the time at which the bytes arrive.
func (n *slowNet) send(from string, bytes int) time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	begin := time.Now()
	if n.free[from].After(begin) {
		begin = n.free[from]
	}
	n.free[from] = begin.Add(time.Duration(bytes) * time.Second / raftfix.SlowLinkRate)
	return n.free[from].Add(time.Millisecond)
}

// slowPort is a node's stream layer.
type slowPort struct {
	name  string
	net   *slowNet
	calls chan net.Conn
	done  chan struct{}
	once  sync.Once

	mu    sync.Mutex
	conns []net.Conn
	cut   bool
}

var _ raft.StreamLayer = (*slowPort)(nil)

func (n *slowNet) listen(name string) *slowPort {
	p := &slowPort{name: name, net: n, calls: make(chan net.Conn), done: make(chan struct{})}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ports[name] = p
	return p
}

type slowAddr string

func (a slowAddr) Network() string { return "slow" }
func (a slowAddr) String() string  { return string(a) }

func (p *slowPort) Addr() net.Addr { return slowAddr(p.name) }

func (p *slowPort) Accept() (net.Conn, error) {
	select {
	case c := <-p.calls:
		return c, nil
	case <-p.done:
		return nil, net.ErrClosed
	}
}

// Dial implements raft.StreamLayer.
func (p *slowPort) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	p.net.mu.Lock()
	peer := p.net.ports[string(to)]
	p.net.mu.Unlock()
	there, back := newStream(p.net, p.name), newStream(p.net, peer.name)
	here := &slowConn{in: back, out: there, from: p.name, to: peer.name}
	far := &slowConn{in: there, out: back, from: peer.name, to: p.name}
	if !p.track(here) || !peer.track(far) {
		return nil, errCut
	}
	select {
	case peer.calls <- far:
		return here, nil
	case <-peer.done:
	case <-time.After(timeout):
	}
	return nil, errCut
}

// track remembers the connection until the port is closed. It returns false if the node is cut
// off.
func (p *slowPort) track(c net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns = append(p.conns, c)
	return !p.cut
}

// isolate cuts the node off, or reconnects it.
func (p *slowPort) isolate(cut bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = cut
	for _, c := range p.conns {
		_ = c.Close()
	}
	p.conns = nil
}

func (p *slowPort) Close() error {
	p.once.Do(func() { close(p.done) })
	p.isolate(true)
	return nil
}

// slowConn is one end of a connection.
type slowConn struct {
	in, out  *stream
	from, to string
}

func (c *slowConn) LocalAddr() net.Addr                { return slowAddr(c.from) }
func (c *slowConn) RemoteAddr() net.Addr               { return slowAddr(c.to) }
func (c *slowConn) Read(b []byte) (int, error)         { return c.in.read(b) }
func (c *slowConn) Write(b []byte) (int, error)        { return c.out.write(b) }
func (c *slowConn) SetReadDeadline(t time.Time) error  { return c.in.until(&c.in.readUntil, t) }
func (c *slowConn) SetWriteDeadline(t time.Time) error { return c.out.until(&c.out.writeUntil, t) }

func (c *slowConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// SetWriteBuffer doubles the size, like Linux.
func (c *slowConn) SetWriteBuffer(bytes int) error {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	c.out.buffer = 2 * bytes
	return nil
}

func (c *slowConn) Close() error {
	c.in.close()
	c.out.close()
	return nil
}

// stream is one direction of a connection.
type stream struct {
	net  *slowNet
	from string

	mu                    sync.Mutex
	parts                 []part
	buffer                int // size of the socket's buffer for bytes that have not arrived
	readUntil, writeUntil time.Time
	closed                bool
	changed               chan struct{} // closed and replaced at every change
}

type part struct {
	data []byte
	at   time.Time
	read int
}

// newStream returns a stream with the largest buffer that Linux gives to a socket.
func newStream(n *slowNet, from string) *stream {
	return &stream{net: n, from: from, buffer: 4 << 20, changed: make(chan struct{})}
}

func (s *stream) until(what *time.Time, t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	*what = t
	s.change()
	return nil
}

func (s *stream) change() {
	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *stream) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.closed = true
		s.change()
	}
}

// pause releases the lock until the stream changes, or one of the given times has come.
func (s *stream) pause(times ...time.Time) {
	changed := s.changed
	s.mu.Unlock()
	defer s.mu.Lock()
	var first <-chan time.Time
	shortest := time.Duration(-1)
	for _, t := range times {
		if d := max(time.Until(t), 0); !t.IsZero() && (shortest < 0 || d < shortest) {
			shortest = d
		}
	}
	if shortest >= 0 {
		timer := time.NewTimer(shortest)
		defer timer.Stop()
		first = timer.C
	}
	select {
	case <-changed:
	case <-first:
	}
}

func past(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }

func (s *stream) write(b []byte) (written int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for written < len(b) {
		n := min(len(b)-written, 4<<10)
		waiting, next := 0, time.Time{}
		for _, p := range s.parts {
			if !past(p.at) {
				if waiting == 0 {
					next = p.at
				}
				waiting += len(p.data)
			}
		}
		switch {
		case s.closed:
			return written, net.ErrClosed
		case past(s.writeUntil):
			return written, os.ErrDeadlineExceeded
		case waiting+n > s.buffer:
			s.pause(next, s.writeUntil)
			continue
		}
		data := append([]byte(nil), b[written:written+n]...)
		s.parts = append(s.parts, part{data: data, at: s.net.send(s.from, n)})
		written += n
		s.change()
	}
	return written, nil
}

func (s *stream) read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		var next time.Time
		if len(s.parts) > 0 {
			p := &s.parts[0]
			if past(p.at) {
				n := copy(b, p.data[p.read:])
				if p.read += n; p.read == len(p.data) {
					s.parts = s.parts[1:]
				}
				return n, nil
			}
			next = p.at
		}
		switch {
		case s.closed:
			return 0, io.EOF
		case past(s.readUntil):
			return 0, os.ErrDeadlineExceeded
		}
		s.pause(next, s.readUntil)
	}
}
