// Package amqp10 speaks AMQP 1.0 for package mq.
//
// Neither the package nor the library reconnects. If the peer detaches a link while the connection
// is up, package mq opens a new connection, too.
//
// RabbitMQ 3 implements the protocol by a plugin with gaps: it confirms messages to missing queues,
// does not report the deletion of a queue, does not confirm the detaching of a link, and fails when
// credit is drained. The package therefore checks its queues regularly, on separate sessions;
// rabbit3.go has the workarounds. RabbitMQ 4 confirms no acknowledgements either, and describes its
// queues on request: see rabbit4.go.
package amqp10

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
)

// Config says where the broker is, and who logs in.
type Config struct {
	Servers mq.Servers
	// VirtualHost is RabbitMQ's, if not the usual one.
	VirtualHost    string
	User, Password string
	// Name is a property of the connection, for the broker's operators.
	Name string
	// Queue is the queue of a receive location.
	Queue string
	// Sessions is how many sessions of the queue are received from at a time; 0: it has none.
	// SessionIdle is how long one without messages is kept.
	Sessions    int
	SessionIdle time.Duration
	// AllowLoss accepts queues that may lose messages.
	AllowLoss bool
	// Note shows operators a remark about a port; an empty text removes it.
	Note func(text string)
}

const (
	// idleTimeout is how long the peer may be silent.
	idleTimeout = 20 * time.Second
	// closeTimeout bounds the closing handshake.
	closeTimeout = 2 * time.Second
)

type broker struct {
	cfg Config
	// largest is the broker's limit for the size of a message; 0: not known yet.
	largest atomic.Int64
}

// New makes a broker, which connects when it is used.
func New(cfg Config) mq.Broker { return &broker{cfg: cfg} }

// conn is a connection.
type conn struct {
	c    *amqp.Conn
	wire *wire
	// session has the connection's main link.
	session *amqp.Session
	// rabbit is RabbitMQ's version, 0 for other brokers.
	rabbit int
	// looked is the session of the last check of the queue. RabbitMQ 3 does not answer a new
	// session that reuses the number of an ended one, so each session ends after the next one has
	// begun. Not safe for concurrent use.
	looked *amqp.Session

	mu  sync.Mutex
	why error
}

func (b *broker) dial(ctx context.Context) (*conn, error) {
	c := &conn{}
	err := b.cfg.Servers.Dial(ctx, func(raw net.Conn, host string) (err error) {
		opts := &amqp.ConnOptions{HostName: host, IdleTimeout: idleTimeout, SASLType: amqp.SASLTypeAnonymous(),
			Properties: map[string]any{"product": "Fairlead", "connection_name": b.cfg.Name}}
		if b.cfg.VirtualHost != "" {
			opts.HostName = "vhost:" + b.cfg.VirtualHost
		}
		if b.cfg.User != "" {
			opts.SASLType = amqp.SASLTypePlain(b.cfg.User, b.cfg.Password)
		}
		defer context.AfterFunc(ctx, func() { raw.Close() })()
		c.wire = newWire(raw)
		if c.c, err = amqp.NewConn(ctx, c.wire, opts); err != nil {
			raw.Close()
			return err
		}
		if c.session, err = c.c.NewSession(ctx, nil); err != nil {
			c.close()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	peer := c.c.Properties()
	if version, _ := peer["version"].(string); peer["product"] == "RabbitMQ" {
		if c.rabbit = 4; strings.HasPrefix(version, "3.") {
			c.rabbit = 3
		}
	}
	return c, nil
}

// kill ends the connection without a closing handshake, which ends all waits for the broker.
func (c *conn) kill(err error) {
	c.mu.Lock()
	if c.why == nil {
		c.why = err
	}
	c.mu.Unlock()
	c.wire.Close()
}

// lost is err, or why the connection was ended.
func (c *conn) lost(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.why != nil {
		err = c.why
	}
	return fmt.Errorf("connection to broker lost: %w", err)
}

func (c *conn) close() {
	timer := time.AfterFunc(closeTimeout, func() { c.wire.Close() })
	defer timer.Stop()
	_ = c.c.Close()
}

// address returns the broker's address of a queue. An address with a leading slash stays unchanged.
func (c *conn) address(queue string) string {
	switch {
	case c.rabbit == 0 || strings.HasPrefix(queue, "/"):
		return queue
	case c.rabbit == 3:
		return "/amq/queue/" + queue
	}
	return "/queues/" + url.PathEscape(queue)
}

// receiver attaches a link to a queue. Without the capability some brokers interpret the address as
// a topic.
func (c *conn) receiver(ctx context.Context, s *amqp.Session, queue string, mode *amqp.ReceiverSettleMode) (*amqp.Receiver, error) {
	r, err := s.NewReceiver(ctx, c.address(queue), &amqp.ReceiverOptions{
		Credit: -1, SettlementMode: mode, SourceCapabilities: []string{"queue"},
	})
	if needsSession(err) {
		return nil, fmt.Errorf("queue %q has sessions: set the property sessions to receive from it: %w", queue, err)
	}
	if err != nil {
		return nil, fmt.Errorf("queue %q: %w", queue, err)
	}
	return r, nil
}

// check checks that the queue exists and, as far as the broker tells, keeps its messages.
func (b *broker) check(ctx context.Context, c *conn, queue string) error {
	switch c.rabbit {
	case 3:
		return b.checkRabbit3(ctx, c, queue)
	case 4:
		return b.checkRabbit4(ctx, c, queue)
	}
	return c.exists(ctx, queue)
}

// Look implements mq.Broker. Without a target it looks at the location's queue.
func (b *broker) Look(ctx context.Context, at mq.Target) (string, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return "", err
	}
	defer c.close()
	name, target := at.Queue, at.Queue != ""
	switch {
	case !target && b.cfg.Sessions > 0:
		name, err = b.cfg.Queue, c.hasSessions(ctx, b.cfg.Queue)
	case !target:
		name, err = b.cfg.Queue, b.check(ctx, c, b.cfg.Queue)
	case c.rabbit != 0:
		err = b.check(ctx, c, name)
	default: // the login may be one that may only send
		_, err = c.sender(ctx, name)
	}
	if errors.Is(err, errBlocked) {
		return fmt.Sprintf("queue %q could not be checked: %v", name, errBlocked), nil
	}
	return fmt.Sprintf("queue %q is there", name), err
}
