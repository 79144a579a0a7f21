// Package delayproxy puts a local test server at a distance. Its TCP proxy adds latency, limits
// bandwidth, counts round trips and simulates outages. It does not model loss or slow start.
package delayproxy

import (
	"bufio"
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/time/rate"
)

// Each direction of a connection buffers at most maxChunks reads of chunkSize bytes.
const chunkSize, maxChunks = 64 << 10, 1024

// Config describes a proxy.
type Config struct {
	// Target is the server's address.
	Target string
	// RTT is added to every round trip, including the TCP handshake.
	RTT time.Duration
	// FTP also proxies the passive data connections of unencrypted FTP.
	FTP bool
}

// Proxy is a running proxy.
type Proxy struct {
	// Address is the address for clients.
	Address string

	cfg        Config
	ctx        context.Context
	running    sync.WaitGroup
	roundTrips atomic.Int64
	rtt        atomic.Int64
	// upstream and downstream are shared by all connections.
	upstream, downstream *rate.Limiter

	mu sync.Mutex
	// up is the lifetime of connections. An outage cancels it.
	up     context.Context
	cancel context.CancelFunc
}

// Start starts a proxy that stops when the test ends.
func Start(t testing.TB, cfg Config) *Proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	p := &Proxy{Address: l.Addr().String(), cfg: cfg, ctx: ctx}
	p.up, p.cancel = context.WithCancel(ctx)
	p.upstream, p.downstream = rate.NewLimiter(rate.Inf, chunkSize), rate.NewLimiter(rate.Inf, chunkSize)
	p.SetRTT(cfg.RTT)
	t.Cleanup(func() {
		cancel()
		l.Close()
		p.running.Wait()
	})
	p.running.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			p.running.Go(func() { p.serve(client, cfg.Target, cfg.FTP) })
		}
	})
	return p
}

// RoundTrips returns the sum of the sequential round trips on all connections, including their
// TCP handshakes. Requests that are sent before the same reply arrives count as one.
func (p *Proxy) RoundTrips() int64 { return p.roundTrips.Load() }

// SetRTT changes the latency, also for open connections.
func (p *Proxy) SetRTT(rtt time.Duration) { p.rtt.Store(int64(rtt)) }

// SetBandwidth limits the bytes per second in each direction, also for open connections.
func (p *Proxy) SetBandwidth(bytes int) {
	p.upstream.SetLimit(rate.Limit(bytes))
	p.downstream.SetLimit(rate.Limit(bytes))
}

func (p *Proxy) oneWay() time.Duration { return time.Duration(p.rtt.Load()) / 2 }

// SetDown starts or ends an outage. During an outage, the proxy closes all connections.
func (p *Proxy) SetDown(down bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if down {
		p.cancel()
	} else if p.up.Err() != nil {
		p.up, p.cancel = context.WithCancel(p.ctx)
	}
}

func (p *Proxy) serve(client net.Conn, target string, ftp bool) {
	p.mu.Lock()
	up := p.up
	p.mu.Unlock()
	defer client.Close()
	defer context.AfterFunc(up, func() { client.Close() })()
	p.roundTrips.Add(1)

	// answered is the last round trip whose reply has reached the client, and requested the last
	// whose request has reached the server.
	var answered, requested atomic.Int64
	requests, replies := make(chan chunk, maxChunks), make(chan chunk, maxChunks)
	p.running.Go(func() { p.read(client, p.upstream, requests, false, func() int64 { return answered.Load() + 1 }) })

	time.Sleep(3 * p.oneWay()) // the server accepts after the third segment of the handshake
	server, err := new(net.Dialer).DialContext(up, "tcp", target)
	if err != nil {
		client.Close()
		for range requests { // until the reader has stopped
		}
		return
	}
	defer server.Close()
	defer context.AfterFunc(up, func() { server.Close() })()

	var both sync.WaitGroup
	both.Go(func() { p.read(server, p.downstream, replies, ftp, requested.Load) })
	both.Go(func() { deliver(requests, client, server, requested.Store) })
	deliver(replies, server, client, func(trip int64) { p.roundTrips.Add(trip - answered.Swap(trip)) })
	both.Wait()
}

// chunk is data in transit. Without data, it marks the end of the stream.
type chunk struct {
	data []byte
	due  time.Time
	trip int64
}

func (p *Proxy) read(from net.Conn, line *rate.Limiter, out chan<- chunk, ftpReplies bool, trip func() int64) {
	defer close(out)
	r, buffer := bufio.NewReader(from), make([]byte, chunkSize)
	for {
		var data []byte
		if ftpReplies {
			reply, _ := r.ReadSlice('\n')
			data = p.redirectPassive(reply)
		} else {
			n, _ := r.Read(buffer)
			data = buffer[:n]
		}
		_ = line.WaitN(p.ctx, len(data)) // it fails only when the test ends
		out <- chunk{bytes.Clone(data), time.Now().Add(p.oneWay()), trip()}
		if len(data) == 0 {
			return
		}
	}
}

func deliver(chunks <-chan chunk, from, to net.Conn, arrived func(trip int64)) {
	for c := range chunks {
		time.Sleep(time.Until(c.due))
		if len(c.data) == 0 {
			_ = to.(*net.TCPConn).CloseWrite()
			return
		}
		arrived(c.trip)
		if _, err := to.Write(c.data); err != nil {
			from.Close()
		}
	}
}
