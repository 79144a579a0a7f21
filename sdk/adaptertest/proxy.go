package adaptertest

import (
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
)

// Proxy is a TCP proxy that cuts connections between an adapter and its server, for testing how
// the adapter handles network faults. Configure the adapter to connect to Addr.
type Proxy struct {
	// Addr is the loopback host:port that the proxy listens on.
	Addr string

	backend string
	serving sync.WaitGroup
	cut     atomic.Pointer[cut] // set while a check runs a trial
	stall   atomic.Pointer[stall]
	wasCut  atomic.Bool // a trial has reached its cut

	mu sync.Mutex
	// to and from limit the bytes that each new connection carries to and from the server; a
	// negative value means no limit. If beyond is set, a connection is cut when it exceeds a
	// limit rather than when it reaches it.
	to, from int64
	beyond   bool
	open     map[net.Conn]net.Conn // from the adapter's connection to the server's
	listener net.Listener          // nil while the proxy is down
}

// NewProxy starts a proxy for the server at backend. The proxy and its connections are closed
// when the test ends.
func NewProxy(t testing.TB, backend string) *Proxy {
	t.Helper()
	// Reserve the port, or another socket could take it while the proxy is down.
	port, release, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return NewProxyAt(t, "127.0.0.1:"+strconv.Itoa(port), backend)
}

// NewProxyAt is like NewProxy, but listens on the given address. The address stays the same
// across Down and Up.
func NewProxyAt(t testing.TB, address, backend string) *Proxy {
	t.Helper()
	p := &Proxy{Addr: address, backend: backend, to: -1, from: -1, open: map[net.Conn]net.Conn{}}
	p.Up(t)
	t.Cleanup(func() {
		p.Down(t)
		p.serving.Wait()
	})
	return p
}

// Down stops accepting connections and cuts the open ones.
func (p *Proxy) Down(testing.TB) {
	p.mu.Lock()
	if p.listener != nil {
		_ = p.listener.Close()
		p.listener = nil
	}
	p.mu.Unlock()
	p.Cut()
}

// Up resumes accepting connections.
func (p *Proxy) Up(t testing.TB) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	listener, err := listenAgain(p.Addr)
	if err != nil {
		t.Fatal(err)
	}
	p.Addr = listener.Addr().String()
	p.listener = listener
	p.serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			p.serving.Go(func() { p.serve(conn, p.backend, false) })
		}
	})
}

// listenAgain waits for an address that was just closed. A process that another check is starting
// keeps the old listener open until its exec.
func listenAgain(address string) (net.Listener, error) {
	deadline := time.Now().Add(defaultTimeout)
	for {
		listener, err := net.Listen("tcp", address)
		if !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(deadline) {
			return listener, err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// CutAfter cuts all open connections, and cuts each new one after it has carried the given
// number of bytes from the server. A negative number removes the limit.
func (p *Proxy) CutAfter(bytes int64) { p.cutAfter(-1, bytes, false) }

// CutBeyond cuts all open connections, and cuts each new one when it would carry more than the
// given number of bytes to or from the server. If from is 0, requests arrive but their responses
// are lost.
func (p *Proxy) CutBeyond(to, from int64) { p.cutAfter(to, from, true) }

func (p *Proxy) cutAfter(to, from int64, beyond bool) {
	p.mu.Lock()
	p.to = to
	p.from = from
	p.beyond = beyond
	p.mu.Unlock()
	p.Cut()
}

// Cut cuts every connection now.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for conn, server := range p.open {
		_ = conn.Close()
		_ = server.Close()
	}
}

// Open returns the number of open connections from the adapter.
func (p *Proxy) Open() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.open)
}

// serve relays one connection. With halfClose, the server can still reply after the adapter has
// finished writing.
func (p *Proxy) serve(conn net.Conn, backend string, halfClose bool) {
	defer conn.Close()
	server, err := net.DialTimeout("tcp", backend, defaultTimeout)
	if err != nil {
		return
	}
	defer server.Close()
	p.mu.Lock()
	to := p.to
	from := p.from
	beyond := p.beyond
	down := p.listener == nil
	p.open[conn] = server
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		delete(p.open, conn)
		p.mu.Unlock()
	}()
	if down { // accepted just before Down
		return
	}
	var toServer sync.WaitGroup
	toServer.Go(func() {
		eof := pass(cutWriter{p, server, true}, conn, to, beyond)
		awaitReply := eof && halfClose
		if tcp, ok := server.(*net.TCPConn); ok && awaitReply {
			_ = tcp.CloseWrite()
			return
		}
		_ = server.Close() // the adapter disconnected or was cut off
	})
	pass(cutWriter{p, conn, false}, server, from, beyond)
	_ = conn.Close()
	_ = server.Close()
	toServer.Wait()
}

// pass copies the given number of bytes, or everything if it is negative. If beyond is set, it
// then waits for one more byte and discards it. It reports whether it reached the end of the input.
func pass(to io.Writer, from io.Reader, bytes int64, beyond bool) (eof bool) {
	if bytes < 0 {
		_, err := io.Copy(to, from)
		return err == nil
	}
	_, err := io.CopyN(to, from, bytes)
	if err == nil && beyond {
		_, err = io.CopyN(io.Discard, from, 1)
	}
	return errors.Is(err, io.EOF)
}
