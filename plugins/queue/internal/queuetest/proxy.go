package queuetest

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// Proxy sits between an adapter and its broker. It can drop the broker's responses or break
// connections.
type Proxy struct {
	l           net.Listener
	target      string
	DropReplies atomic.Bool // drops everything from broker to adapter
	Refuse      atomic.Bool // refuses new connections; use together with Cut

	wg    sync.WaitGroup
	mu    sync.Mutex
	conns map[net.Conn]bool
}

// NewProxy forwards connections to the target address until the test ends.
func NewProxy(t testing.TB, target string) *Proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &Proxy{l: l, target: target, conns: map[net.Conn]bool{}}
	p.wg.Go(p.accept)
	t.Cleanup(func() {
		l.Close()
		p.Cut()
		p.wg.Wait()
	})
	return p
}

// URL returns the proxy's address with the scheme nats.
func (p *Proxy) URL() string { return "nats://" + p.l.Addr().String() }

func (p *Proxy) accept() {
	for {
		client, err := p.l.Accept()
		if err != nil {
			return
		}
		if p.Refuse.Load() {
			client.Close()
			continue
		}
		server, err := net.Dial("tcp", p.target)
		if err != nil {
			client.Close()
			continue
		}
		p.mu.Lock()
		p.conns[client], p.conns[server] = true, true
		p.mu.Unlock()
		p.wg.Go(func() { p.copy(server, client, func() bool { return false }) })
		p.wg.Go(func() { p.copy(client, server, p.DropReplies.Load) })
	}
}

func (p *Proxy) copy(to, from net.Conn, drop func() bool) {
	defer to.Close()
	defer from.Close()
	buf := make([]byte, 32<<10)
	for {
		n, err := from.Read(buf)
		if n > 0 && !drop() {
			if _, err := to.Write(buf[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// Cut breaks all connections.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		c.Close()
		delete(p.conns, c)
	}
}

// StopListening closes the proxy's port permanently. Existing connections stay open.
func (p *Proxy) StopListening() { p.l.Close() }
