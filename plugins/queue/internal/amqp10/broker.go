// Package amqp10 is the AMQP 1.0 driver for package mq.
//
// Neither this package nor the library reconnects. Package mq opens a new connection after a
// failure, including when the peer detaches a link.
//
// RabbitMQ 3 supports the protocol through an incomplete plugin. It confirms messages sent to
// missing queues, does not report deleted queues, does not confirm link detaches, and fails when
// credit is drained. This package therefore checks its queues periodically on separate sessions;
// see rabbit3.go. RabbitMQ 4 does not confirm acknowledgments either, but can describe its
// queues; see rabbit4.go.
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

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// Config configures New.
type Config struct {
	Servers mq.Servers
	// VirtualHost is the RabbitMQ virtual host, if not the default.
	VirtualHost    string
	User, Password string
	// Name identifies the connection in the broker's management tools.
	Name string
	// Queue is the queue of a receive location.
	Queue string
	// Topic means that Queue is a topic. Subscription names a durable subscription to it.
	Topic        bool
	Subscription string
	// JSON converts received maps and lists to JSON.
	JSON bool
	// Sessions is the number of sessions to receive from concurrently, or 0 if the queue has
	// none. SessionIdle is how long to hold a session that has no messages.
	Sessions    int
	SessionIdle time.Duration
	// AllowLoss accepts queues that may lose messages.
	AllowLoss bool
	// Note sets a status note on the send port. An empty text clears it.
	Note func(text string)
	// Warn, if not nil, sets the warning about a subject, such as a queue. An empty text clears it.
	Warn func(subject, text string)
	// DeadLetters is the dead-letter queue of a receive location.
	DeadLetters string
	// KeepMessageID sends a message that came from a broker with its original message ID.
	KeepMessageID bool
	// Deduplicate gives Artemis the delivery ID, so that it drops repeats.
	Deduplicate bool
	// AlwaysBytes keeps ActiveMQ from presenting bytes as text.
	AlwaysBytes bool
}

func (c *Config) warn(subject, text string) {
	if c.Warn != nil {
		c.Warn(subject, text)
	}
}

const (
	// idleTimeout is how long the peer may be silent.
	idleTimeout = 20 * time.Second
	// closeTimeout limits the closing handshake.
	closeTimeout = 2 * time.Second
)

type broker struct {
	cfg Config
	// largest is the broker's message size limit, or 0 if not known yet.
	largest atomic.Int64
	// capacity is the size limit of the queue that messages are sent to, or 0 if unknown.
	capacity atomic.Int64
}

// New returns a broker that connects on first use.
func New(cfg Config) mq.Broker { return &broker{cfg: cfg} }

// conn is a connection.
type conn struct {
	c    *amqp.Conn
	wire *wire
	// session carries the connection's main link.
	session *amqp.Session
	// rabbit is RabbitMQ's major version, or 0 for other brokers.
	rabbit  int
	product jmsProduct
	// checkSession is the session of the last queue check. RabbitMQ 3 ignores a new session that
	// reuses the number of a closed one, so each session is closed only after the next has
	// opened. Not safe for concurrent use.
	checkSession *amqp.Session

	mu       sync.Mutex
	closeErr error
}

func (b *broker) dial(ctx context.Context) (*conn, error) { return b.dialAs(ctx, "") }

// dialAs connects with a JMS client ID. If that is empty, the library chooses a unique one.
func (b *broker) dialAs(ctx context.Context, clientID string) (*conn, error) {
	return sdk.LogIn(ctx, b.cfg.Servers.Account(b.cfg.User, b.cfg.Password), func(ctx context.Context) (*conn, error) {
		return b.logIn(ctx, clientID)
	})
}

func (b *broker) logIn(ctx context.Context, clientID string) (*conn, error) {
	c := &conn{}
	err := b.cfg.Servers.Dial(ctx, func(raw net.Conn, host string) (err error) {
		opts := &amqp.ConnOptions{HostName: host, ContainerID: clientID, IdleTimeout: idleTimeout, SASLType: amqp.SASLTypeAnonymous(),
			Properties: map[string]any{"product": "Fairlead", "connection_name": b.cfg.Name}}
		if b.cfg.VirtualHost != "" {
			opts.HostName = "vhost:" + b.cfg.VirtualHost
		}
		if b.cfg.User != "" {
			opts.SASLType = amqp.SASLTypePlain(b.cfg.User, b.cfg.Password)
		} else if b.cfg.Servers.HasClientCertificate() {
			opts.SASLType = amqp.SASLTypeExternal("")
		}
		defer context.AfterFunc(ctx, func() { raw.Close() })()
		c.wire = newWire(raw)
		if c.c, err = amqp.NewConn(ctx, c.wire, opts); err != nil {
			raw.Close()
			return markRefusal(err)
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
	c.product = productOf(mq.Text(peer["product"]))
	if version, _ := peer["version"].(string); peer["product"] == "RabbitMQ" {
		if c.rabbit = 4; strings.HasPrefix(version, "3.") {
			c.rabbit = 3
		}
	}
	return c, nil
}

// markRefusal marks a handshake's error if its SASL outcome is any failure but a temporary one
// (AMQP 1.0, 5.3.3.6). The library reports the outcome only as text.
func markRefusal(err error) error {
	const temporary = "0x4:"
	_, outcome, failed := strings.Cut(err.Error(), "auth failed with code ")
	if failed && !strings.HasPrefix(outcome, temporary) {
		return sdk.LoginRefused(err)
	}
	return err
}

// kill closes the connection without a handshake, which unblocks all pending calls.
func (c *conn) kill(err error) {
	c.mu.Lock()
	if c.closeErr == nil {
		c.closeErr = err
	}
	c.mu.Unlock()
	c.wire.Close()
}

// lost returns a connection error that wraps the reason given to kill, or else err.
func (c *conn) lost(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closeErr != nil {
		err = c.closeErr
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
		Credit: -1, SettlementMode: mode, SourceCapabilities: []string{queueCapability},
	})
	if err != nil {
		return nil, c.linkError(mq.Target{Queue: queue}, err)
	}
	return r, nil
}

// check verifies that a destination keeps its messages, as far as the broker reveals that. source is
// true for the one that a location reads.
func (b *broker) check(ctx context.Context, c *conn, at mq.Target, source bool) error {
	switch {
	case at.Reply: // the requester has chosen how durable it is
	case c.rabbit != 0 && at.Topic:
		return errNoTopics
	case c.rabbit == 3:
		return b.checkRabbit3(ctx, c, at.Queue)
	case c.rabbit == 4:
		return b.checkRabbit4(ctx, c, at.Queue, source)
	case !source && c.product == artemis:
		return c.checkArtemisTarget(ctx, at)
	}
	return nil
}

// Look implements mq.Broker. An empty target means the location's queue.
func (b *broker) Look(ctx context.Context, at mq.Target) (string, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return "", err
	}
	defer c.close()
	if at.Templated {
		if c.rabbit != 0 {
			return "", errNoTopics
		}
		return "connected", nil
	}
	source := at.Queue == ""
	if source {
		at = b.cfg.source()
	}
	err = b.check(ctx, c, at, source)
	switch {
	case errors.Is(err, errBlocked):
		return fmt.Sprintf("queue %q could not be checked: %v", at.Queue, errBlocked), nil
	case err != nil:
	case source && b.cfg.Sessions > 0:
		err = c.hasSessions(ctx, at.Queue)
	case c.rabbit != 0: // other brokers reveal a missing queue only by refusing a link
	case !source: // the user may have only the send permission
		_, err = c.sender(ctx, at)
	case at.Topic:
		return fmt.Sprintf("topic %q was not checked, because that would create a subscription", at.Queue), nil
	default:
		_, err = c.receiver(ctx, c.session, at.Queue, nil)
	}
	return fmt.Sprintf("%s %q exists", kindOf(at), at.Queue), err
}
