package send

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

const (
	// maxIdle is how long a connection may be idle and still be reused. A request that crosses the
	// server's close is in doubt, so this is below the shortest common keep-alive timeout (2s).
	maxIdle = time.Second
	// explainTimeout is how long a failed write waits for the server's explanation.
	explainTimeout = time.Second
	maxHeaderBytes = 256 << 10
)

// pool holds the connections to one origin. It replaces http.Client and the pool of
// http.Transport, which follow redirects, resend requests, and cannot keep an NTLM handshake on
// one connection. It speaks only HTTP/1.1, because HTTP/2 forbids NTLM and renegotiation.
type pool struct {
	target  target
	dialer  *netconf.Dialer
	maxIdle time.Duration

	mu   sync.Mutex
	idle []*conn // oldest first; at most max_in_flight
}

// conn is a connection that carries one request at a time.
type conn struct {
	client *http.ClientConn
	wire   *wire
	tls    *tls.ConnectionState // nil for http
	// idleSince is when the connection last entered the pool.
	idleSince time.Time
	// loggedIn means that an NTLM handshake has succeeded on this connection.
	loggedIn bool
	// forwarded means that a proxy reads the requests.
	forwarded bool
}

// get returns an idle connection, or nil.
func (p *pool) get() *conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.idle) > 0 {
		c := p.idle[len(p.idle)-1]
		p.idle = p.idle[:len(p.idle)-1]
		if c.client.Err() == nil && time.Since(c.idleSince) < p.maxIdle {
			return c
		}
		c.close()
	}
	return nil
}

func (p *pool) put(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.idleSince = time.Now()
	p.idle = append(p.idle, c)
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		c.close()
	}
	p.idle = nil
}

// dial opens a connection that is fenced by the lease.
func (p *pool) dial(ctx context.Context) (*conn, error) {
	socket, err := p.dialer.DialContext(ctx, "tcp", p.target.address())
	// A tunnel comes first, because it passes requests and NTLM logins unchanged.
	forwarder := p.dialer.Client().Forwarder(err)
	if forwarder != nil && p.target.scheme == "http" {
		socket, err = p.dialer.Direct().DialContext(ctx, "tcp", forwarder.Host)
	}
	if err != nil {
		return nil, err
	}
	c := &conn{wire: &wire{Conn: socket, socket: socket, readEndedCh: make(chan struct{})}, forwarded: forwarder != nil}
	if p.target.scheme == "https" {
		secure, err := p.dialer.Handshake(ctx, socket, p.target.address(), netconf.AllowRenegotiation)
		if err != nil {
			return nil, err
		}
		c.wire.Conn, c.tls = secure, new(secure.ConnectionState())
	}
	transport := &http.Transport{
		DialContext:        func(context.Context, string, string) (net.Conn, error) { return c.wire, nil },
		DisableCompression: true, MaxResponseHeaderBytes: maxHeaderBytes, Proxy: http.ProxyURL(forwarder),
	}
	if c.client, err = transport.NewClientConn(ctx, "http", p.target.address()); err != nil {
		_ = socket.Close()
		return nil, err
	}
	return c, nil
}

func (c *conn) close() {
	_ = c.wire.Close()
	_ = c.client.Close()
}

// response is a server's answer, with the start of its body.
type response struct {
	status int
	// statusLine is the code with the server's reason phrase.
	statusLine string
	header     http.Header
	body       []byte
	// incomplete is the reason why body is not the whole body, or "".
	incomplete string
	// spooled is the whole body if that exceeds the limit, or nil.
	spooled *sdk.SpooledBody
	// large is what the port's checks need of a body that exceeds the limit, or nil.
	large *largeBody
	// forwarded means that the response may be a proxy's own.
	forwarded bool
	// early means that the response ended before the whole request was sent.
	early bool
	// notSOAP means that a SOAP port got something else, such as a proxy's maintenance page.
	notSOAP bool
	// cut means that the body broke off, and partial that it is longer than the request's limit.
	// unframed means that it ended with the connection, so a cut would not be noticed.
	cut, partial, unframed bool
	// decoded is the Content-Encoding that was removed, or "".
	decoded string
	// doubt is the reason why a 2xx confirms nothing, or nil.
	doubt error
}

// roundTrip sends a request exactly once. An error is marked as disconnected if the server cannot
// have processed the request.
func (c *conn) roundTrip(ctx context.Context, r *request, authorization string, timeout time.Duration) (*response, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	req, err := r.open(ctx, authorization)
	if err != nil {
		return nil, sdk.Disconnected(fmt.Errorf("read the message: %w", err))
	}
	if c.forwarded {
		req.Header.Add("Cache-Control", "no-cache") // a lookup or poll must not get an old answer
	}
	watchdog := time.AfterFunc(timeout, func() { cancel(fmt.Errorf("timed out after %s; increase timeout if the server needs longer", timeout)) })
	defer watchdog.Stop()
	c.wire.begin(func() { watchdog.Reset(timeout) })
	defer c.wire.onWrite.Store(nil)

	resp, err := c.client.RoundTrip(req)
	if err != nil {
		return nil, c.fail(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusSwitchingProtocols { // the body would be the connection itself
		c.close()
		return &response{status: resp.StatusCode, statusLine: resp.Status, header: resp.Header}, nil
	}
	answer := &response{status: resp.StatusCode, statusLine: resp.Status, header: resp.Header, forwarded: c.forwarded}
	content := decodeBody(resp)
	if r.download != nil && hasContent(resp.StatusCode) {
		content.onRead = func() { watchdog.Reset(timeout) }
		content.copyTo(r.download)
	}
	answer.body, err = io.ReadAll(io.LimitReader(resp.Body, r.limit+1))
	if err != nil {
		answer.incomplete = fmt.Sprintf("the response was cut off after %d bytes: %v", len(answer.body), err)
	} else if int64(len(answer.body)) > r.limit {
		answer.incomplete = fmt.Sprintf("the response is larger than the limit of %d bytes", r.limit)
		answer.readRest(r, content, func() { watchdog.Reset(timeout) })
	}
	content.finish(answer, r.limit)
	if body, ok := req.Body.(*upload); ok {
		answer.early = body.taken.Load() < req.ContentLength
	}
	if resp.Close || answer.early || answer.incomplete != "" {
		c.close()
	}
	return answer, nil
}

// fail closes the connection and classifies the error of a request without a response.
func (c *conn) fail(err error) error {
	c.close() // first, so that nothing is written after the check below
	if alert := c.wire.readError(); netconf.IsRefusedHandshake(alert) {
		err = fmt.Errorf("the server refused the TLS connection: %w%s", alert, netconf.Hint(alert))
		if c.tls != nil && c.tls.Version < tls.VersionTLS13 { // a renegotiation, which the request has caused
			return sdk.Disconnected(err)
		}
		return sdk.ConnectFailed(err)
	}
	if !c.wire.written.Load() {
		return sdk.Unreached(fmt.Errorf("the connection closed before the request was sent: %w", err))
	}
	return sdk.Unanswered(fmt.Errorf("no response, so the message may have arrived: %w", err))
}

// wire observes the plaintext side of a connection.
type wire struct {
	net.Conn
	socket  net.Conn
	written atomic.Bool // since begin
	onWrite atomic.Pointer[func()]

	readOnce    sync.Once
	readErr     error
	readEndedCh chan struct{} // closed by endRead
}

func (w *wire) begin(onWrite func()) {
	w.written.Store(false)
	w.onWrite.Store(&onWrite)
}

// Write implements net.Conn.
func (w *wire) Write(b []byte) (int, error) {
	// net/http may not have noticed the close yet, and the first write would put the message in doubt.
	if err := w.readError(); err != nil && !w.written.Load() {
		return 0, err
	}
	w.written.Store(true)
	if f := w.onWrite.Load(); f != nil {
		(*f)()
	}
	n, err := w.Conn.Write(b)
	if err != nil {
		// A server that refuses an upload responds and closes. net/http would report this error
		// instead of that response, and the message would be in doubt.
		select {
		case <-w.readEndedCh:
		case <-time.After(explainTimeout):
		}
	}
	return n, err
}

// Read implements net.Conn.
func (w *wire) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	if err != nil && n == 0 {
		w.endRead(err)
	}
	return n, err
}

// Close implements net.Conn. It skips the TLS close alert, which can block.
func (w *wire) Close() error {
	w.endRead(net.ErrClosed)
	return w.socket.Close()
}

func (w *wire) endRead(err error) {
	w.readOnce.Do(func() {
		w.readErr = err
		close(w.readEndedCh)
	})
}

// readError returns the error that ended reading, or nil.
func (w *wire) readError() error {
	select {
	case <-w.readEndedCh:
		return w.readErr
	default:
		return nil
	}
}
