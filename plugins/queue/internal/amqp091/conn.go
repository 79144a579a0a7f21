package amqp091

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// heartbeat is the heartbeat interval. Either side closes the connection after two or three
	// missed heartbeats.
	heartbeat = 10 * time.Second
	// closeTimeout limits the closing handshake.
	closeTimeout = 2 * time.Second
)

// conn is a connection. The library has no request deadlines, so a timeout closes the connection.
type conn struct {
	c   *amqp.Connection
	raw net.Conn
	// lostCh is closed when the connection has ended. closeErr holds the reason.
	lostCh chan struct{}
	note   func(text string)

	mu       sync.Mutex
	closeErr error
	blocked  string // why the broker is blocking publishers, if it is
	resumed  time.Time
}

func (b *broker) dial(ctx context.Context) (*conn, error) {
	return sdk.LogIn(ctx, b.cfg.Servers.Account(b.cfg.User, b.cfg.Password), b.logIn)
}

func (b *broker) logIn(ctx context.Context) (*conn, error) {
	c := &conn{lostCh: make(chan struct{}), note: b.cfg.Note}
	user, password := b.cfg.User, b.cfg.Password
	if user == "" {
		user, password = "guest", "guest" // the conventional default for this protocol
	}
	properties := amqp.Table{"product": "Fairlead", "connection_name": b.cfg.Name}
	logins := []amqp.Authentication{&plainLogin{amqp.PlainAuth{Username: user, Password: password}, properties}}
	if b.cfg.User == "" && b.cfg.Servers.HasClientCertificate() {
		logins = []amqp.Authentication{&amqp.ExternalAuth{}}
	}
	err := b.cfg.Servers.Dial(ctx, func(raw net.Conn, _ string) error {
		defer context.AfterFunc(ctx, func() { raw.Close() })()
		opened, err := amqp.Open(raw, amqp.Config{
			SASL:      logins,
			Vhost:     b.cfg.VirtualHost,
			Heartbeat: heartbeat, Locale: "en_US",
			Properties: properties,
		})
		if err != nil {
			raw.Close()
			if ctx.Err() != nil {
				err = ctx.Err()
			}
			return markRefusal(err)
		}
		c.c, c.raw = opened, raw
		return nil
	})
	if err != nil {
		return nil, err
	}
	closed := c.c.NotifyClose(make(chan *amqp.Error, 1))
	blocked := c.c.NotifyBlocked(make(chan amqp.Blocking, 1))
	go c.watch(closed, blocked)
	return c, nil
}

// plainLogin asks RabbitMQ to report a refused login instead of just closing the connection.
type plainLogin struct {
	amqp.PlainAuth
	properties amqp.Table
}

// Response implements [amqp.Authentication]. The library overwrites the client's capabilities, and this
// is its only callback before it sends them.
func (p *plainLogin) Response() string {
	if capabilities, ok := p.properties["capabilities"].(amqp.Table); ok {
		capabilities["authentication_failure_close"] = true
	}
	return p.PlainAuth.Response()
}

// markRefusal marks a handshake's error if the broker has rejected the credentials. The library
// reports a lost connection with the same code, but not as the server's.
func markRefusal(err error) error {
	e, ok := errors.AsType[*amqp.Error](err)
	if fromBroker := ok && e.Server; fromBroker && e.Code == amqp.AccessRefused {
		return sdk.LoginRefused(fmt.Errorf("%w; check user and password", err))
	}
	return err
}

// watch tracks the connection's state until it closes.
func (c *conn) watch(closed chan *amqp.Error, blocked chan amqp.Blocking) {
	defer close(c.lostCh)
	defer c.setBlocked("")
	for {
		select {
		case b, ok := <-blocked:
			switch {
			case !ok:
				blocked = nil
			case !b.Active:
				c.setBlocked("")
			case b.Reason == "":
				c.setBlocked("no reason given")
			default:
				c.setBlocked(b.Reason)
			}
		case err := <-closed:
			if err != nil {
				c.fail(err)
			}
			return
		}
	}
}

// fail records the first error that ended the connection.
func (c *conn) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closeErr == nil {
		c.closeErr = err
	}
}

// cause returns the reason why the connection ended.
func (c *conn) cause() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closeErr != nil {
		return fmt.Errorf("connection to broker lost: %w", c.closeErr)
	}
	return errors.New("connection to broker lost")
}

// setBlocked records why the broker is blocking publishers. An empty reason means unblocked.
func (c *conn) setBlocked(why string) {
	c.mu.Lock()
	was := c.blocked
	if c.blocked = why; why == "" {
		c.resumed = time.Now()
	}
	c.mu.Unlock()
	switch {
	case why != "":
		c.note("the broker is blocking publishers: " + why)
	case was != "":
		c.note("")
	}
}

func (c *conn) blockedFor() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.blocked
}

// blockedSince reports whether the broker has blocked publishers at any time since then.
func (c *conn) blockedSince(then time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.blocked != "" || c.resumed.After(then)
}

// kill closes the connection without a handshake, which unblocks all pending calls.
func (c *conn) kill(err error) {
	c.fail(err)
	c.raw.Close()
}

// call runs a request, and kills the connection if ctx is done before the reply arrives.
func (c *conn) call(ctx context.Context, request func() error) error {
	stop := context.AfterFunc(ctx, func() { c.kill(context.Cause(ctx)) })
	defer stop()
	err := request()
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("no response from the broker: %w", context.Cause(ctx))
	}
	return err
}

func (c *conn) channel(ctx context.Context) (*amqp.Channel, error) {
	var ch *amqp.Channel
	err := c.call(ctx, func() (err error) {
		ch, err = c.c.Channel()
		return err
	})
	return ch, err
}

// close closes the connection. The timer is needed because a blocked broker does not answer the
// handshake.
func (c *conn) close() {
	timer := time.AfterFunc(closeTimeout, func() { c.raw.Close() })
	defer timer.Stop()
	_ = c.c.CloseDeadline(time.Now().Add(closeTimeout))
	<-c.lostCh
}
