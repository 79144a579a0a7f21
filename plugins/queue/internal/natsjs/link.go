package natsjs

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// reconnects is the number of reconnect attempts per server. After that, the endpoint
	// reports the error and restarts with backoff.
	reconnects    = 10
	reconnectWait = 500 * time.Millisecond
	// An unresponsive broker is detected after pingEvery × (pingsOut + 1).
	pingEvery = 10 * time.Second
	pingsOut  = 2
	// closeTimeout limits the wait for a connection's last callback.
	closeTimeout = 5 * time.Second
	// statusPoll is how often waitConnected checks the connection.
	statusPoll = 100 * time.Millisecond
)

var (
	// errLinkClosed is returned by connect after close.
	errLinkClosed = errors.New("endpoint is closed")
	// errLost is the cancellation cause when the connection drops.
	errLost = errors.New("connection to broker lost")
)

// link manages an endpoint's connection. It connects on first use, and again after the client
// has stopped reconnecting. Nothing is buffered while disconnected: a publish fails immediately
// instead of taking effect later.
type link struct {
	cfg    *Config
	dialer *netconf.Dialer
	log    *slog.Logger

	// dialing is a semaphore held during a dial.
	dialing chan struct{}
	ctx     context.Context // canceled by close
	cancel  context.CancelFunc

	mu   sync.Mutex
	conn *conn
}

// conn is a connection that survives reconnects.
type conn struct {
	nc       *nats.Conn
	js       jetstream.JetStream
	mux      atomic.Pointer[requestMux] // nil until connected
	closedCh chan struct{}              // closed after the last callback
	denials
	// elections is nil unless the broker is the embedded queue server.
	elections *elections

	mu   sync.Mutex
	up   context.Context // canceled on disconnect, replaced on reconnect
	down context.CancelFunc
}

func newConn() *conn {
	c := &conn{closedCh: make(chan struct{})}
	c.up, c.down = context.WithCancel(context.Background())
	return c
}

func (c *conn) lost() {
	c.mu.Lock()
	c.down()
	c.mu.Unlock()
	if a := c.mux.Load(); a != nil {
		a.lost()
	}
}

func (c *conn) reconnected() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.up, c.down = context.WithCancel(context.Background())
}

func (c *conn) upContext() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.up
}

// generation counts the reconnects. It increases before the first use of a new connection.
func (c *conn) generation() uint64 { return c.nc.Stats().Reconnects }

// connected reports whether requests can be made now.
func (c *conn) connected() bool {
	return c.nc.Status() == nats.CONNECTED && c.upContext().Err() == nil
}

// whileUp returns a request context that is also canceled on disconnect. Otherwise nats.go would
// wait for a reply that can no longer arrive.
func (c *conn) whileUp(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(c.upContext(), func() { cancel(errLost) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// requestError returns errLost if the request with context ctx was canceled by a disconnect, and
// err otherwise.
func requestError(ctx context.Context, err error) error {
	if errors.Is(err, context.Canceled) && errors.Is(context.Cause(ctx), errLost) {
		return errLost
	}
	return err
}

// newLink returns a link. ctx is the context in which the endpoint is opened. Its cancellation
// is ignored, but it carries the lease that every write to the broker requires.
func newLink(ctx context.Context, cfg *Config, log *slog.Logger) *link {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	return &link{cfg: cfg, dialer: netconf.NewDialer(ctx, cfg.Client, cfg.Timeout), log: log, dialing: make(chan struct{}, 1), ctx: ctx, cancel: cancel}
}

// connect returns the connection, dialing if necessary. Its errors are sdk.Disconnected.
func (l *link) connect(ctx context.Context) (*conn, error) {
	if c := l.current(); c != nil && l.ctx.Err() == nil && c.connected() {
		return c, nil
	}
	select {
	case l.dialing <- struct{}{}:
		defer func() { <-l.dialing }()
	case <-ctx.Done():
		return nil, sdk.ConnectFailed(fmt.Errorf("connect to broker: %w", ctx.Err()))
	}
	if l.ctx.Err() != nil {
		return nil, sdk.Disconnected(errLinkClosed)
	}
	if c := l.current(); c != nil && !c.nc.IsClosed() {
		if !c.connected() {
			return nil, sdk.Unreached(fmt.Errorf("%w; reconnecting", errLost))
		}
		return c, nil
	}
	c, err := sdk.LogIn(ctx, l.account(), l.dial)
	if err != nil {
		return nil, dialError(err)
	}
	l.mu.Lock()
	l.conn = c
	l.mu.Unlock()
	return c, nil
}

// account identifies the login. It has no secret for the embedded queue server, so that never waits.
func (l *link) account() sdk.Account {
	return sdk.Account{Server: l.cfg.Servers, User: l.cfg.User, Secret: l.cfg.Password + l.cfg.Token}
}

// dialError classifies the error from a failed dial.
func dialError(err error) error {
	if errors.Is(err, nats.ErrSecureConnWanted) {
		err = fmt.Errorf("%w; enable TLS on the broker, or set tls: none to allow an unencrypted login", err)
	}
	wrapped := fmt.Errorf("connect to broker: %w%s", err, netconf.Hint(err))
	var dial *net.OpError
	if errors.Is(err, nats.ErrNoServers) || errors.As(err, &dial) && dial.Op == "dial" {
		return sdk.Unreached(wrapped)
	}
	return sdk.ConnectFailed(wrapped)
}

func (l *link) current() *conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.conn
}

func (l *link) dial(ctx context.Context) (*conn, error) {
	d := &dialer{life: l.ctx, first: ctx, sockets: l.dialer}
	c := newConn()
	c.relevantFor = 2 * max(l.cfg.Timeout, pullExpiry)
	servers, auth := l.cfg.Servers, l.auth()
	if l.cfg.Embedded {
		if _, err := protocol.ReadQueueAccess(); err != nil {
			return nil, err
		}
		servers, auth = "nats://queue-server:4222", d.embeddedOptions()
	}
	nc, err := nats.Connect(servers, append(auth,
		nats.Name("fairlead"), l.secure,
		nats.SetCustomDialer(d), nats.SkipHostLookup(),
		nats.Timeout(l.cfg.Timeout), nats.FlusherTimeout(l.cfg.Timeout),
		nats.MaxReconnects(reconnects), nats.ReconnectWait(reconnectWait),
		nats.ReconnectBufSize(-1),
		nats.PingInterval(pingEvery), nats.MaxPingsOutstanding(pingsOut),
		nats.ErrorHandler(func(nc *nats.Conn, _ *nats.Subscription, err error) {
			c.note(err)
			l.log.Warn("broker reported an error", "error", err)
			if errors.Is(err, nats.ErrAuthorization) && l.account().Secret != "" {
				nc.Close() // the client's own reconnects would ignore a pause, unlike connect
			}
		}),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			c.lost()
			if err != nil {
				l.log.Warn("connection to broker lost", "error", err)
			}
		}),
		nats.ReconnectHandler(func(*nats.Conn) {
			c.reconnected()
			l.log.Info("reconnected to broker")
		}),
		nats.ClosedHandler(func(*nats.Conn) {
			c.lost()
			close(c.closedCh)
		}),
	)...)
	if errors.Is(err, nats.ErrAuthorization) {
		err = logins.Refused(err, int(d.reached.Load())) // the client tries every server
	}
	if err != nil {
		c.lost()
		return nil, err
	}
	d.connected()
	js, err := jetstream.New(nc, jetstream.WithDefaultTimeout(l.cfg.Timeout))
	if err != nil {
		nc.Close()
		return nil, err
	}
	mux, err := newRequestMux(nc)
	if err != nil {
		nc.Close()
		return nil, err
	}
	c.mux.Store(mux)
	c.nc, c.js = nc, js
	if l.cfg.Embedded {
		if err := c.watchElections(l.cfg); err != nil {
			nc.Close()
			return nil, err
		}
	}
	return c, nil
}

func (l *link) auth() []nats.Option {
	var opts []nats.Option
	switch {
	case l.cfg.CredentialsFile != "":
		opts = append(opts, nats.UserCredentials(l.cfg.CredentialsFile))
	case l.cfg.Token != "":
		opts = append(opts, nats.Token(l.cfg.Token.Reveal()))
	case l.cfg.User != "":
		opts = append(opts, nats.UserInfo(l.cfg.User, l.cfg.Password.Reveal()))
	}
	return opts
}

// secure is the option for TLS. The client fills in the name of each server.
func (l *link) secure(o *nats.Options) (err error) {
	if !l.cfg.RequireTLS {
		return nil
	}
	o.Secure = true
	o.RootCAsCB = func() (*x509.CertPool, error) { // called again for each reconnect
		cfg, err := l.dialer.TLSConfig("")
		if err != nil {
			return nil, err
		}
		return cfg.RootCAs, nil
	}
	o.TLSConfig, err = l.dialer.TLSConfig("")
	return err
}

// close closes the connection and waits up to closeTimeout for its callbacks.
func (l *link) close() {
	l.cancel()
	l.dialing <- struct{}{} // canceling l.ctx aborts a dial in progress
	defer func() { <-l.dialing }()
	c := l.current()
	if c == nil {
		return
	}
	c.nc.Close()
	timer := time.NewTimer(closeTimeout)
	defer timer.Stop()
	select {
	case <-c.closedCh:
	case <-timer.C:
	}
}

// waitConnected waits until the connection is up or closed, or ctx is done.
func (c *conn) waitConnected(ctx context.Context) error {
	if c.connected() {
		return nil
	}
	ticker := time.NewTicker(statusPoll)
	defer ticker.Stop()
	for {
		switch {
		case c.connected():
			return nil
		case c.nc.IsClosed():
			return sdk.Disconnected(fmt.Errorf("cannot reconnect to broker after %d attempts", reconnects))
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return sdk.Disconnected(fmt.Errorf("not connected to broker: %w", ctx.Err()))
		}
	}
}

// dialer adds cancellation, which nats.go lacks. Dials are canceled when the endpoint closes,
// and the first dial also by the caller's context.
type dialer struct {
	life    context.Context
	sockets *netconf.Dialer
	// address, if set, overrides the address to dial.
	address func() (string, error)
	// reached counts the successful dials.
	reached atomic.Int32

	mu    sync.Mutex
	first context.Context // nil after the first connect
}

func (d *dialer) connected() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.first = nil
}

// Dial implements nats.CustomDialer.
func (d *dialer) Dial(network, address string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(d.life)
	defer cancel()
	d.mu.Lock()
	first := d.first
	d.mu.Unlock()
	if first != nil {
		defer context.AfterFunc(first, cancel)()
	}
	if d.address != nil {
		var err error
		if address, err = d.address(); err != nil {
			return nil, err
		}
	}
	c, err := d.sockets.DialContext(ctx, network, address)
	if err == nil {
		d.reached.Add(1)
	}
	return c, err
}
