// Package amqp091 is the AMQP 0-9-1 (RabbitMQ) driver for package mq.
//
// Receivers and senders use separate connections. A broker that is low on memory or disk stops
// reading from publishing connections, and that must not block acknowledgments. The package does
// not reconnect; package mq opens a new connection after a failure.
package amqp091

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// Config configures New.
type Config struct {
	Servers        mq.Servers
	VirtualHost    string
	User, Password string
	// Name identifies the connection in the broker's management tools.
	Name string
	// Queue is the queue of a receive location.
	Queue string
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
}

func (c *Config) warn(subject, text string) {
	if c.Warn != nil {
		c.Warn(subject, text)
	}
}

type broker struct {
	cfg Config
	// largest is the broker's message size limit, or 0 if not known yet.
	largest atomic.Int64
	// capacity is the size limit of the queue that messages are sent to, or 0 if unknown.
	capacity atomic.Int64
}

// New returns a broker that connects on first use.
func New(cfg Config) mq.Broker { return &broker{cfg: cfg} }

// Look implements mq.Broker. An empty target means the location's queue.
func (b *broker) Look(ctx context.Context, at mq.Target) (string, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return "", err
	}
	defer c.close()
	if at.Exchange != "" {
		return fmt.Sprintf("exchange %q exists", at.Exchange), c.checkExchange(ctx, at.Exchange)
	}
	name := at.Queue
	if name == "" {
		name = b.cfg.Queue
	}
	q, err := b.checkQueue(ctx, c, name, at.Queue == "")
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("queue %q has %d messages and %d consumers", name, q.Messages, q.Consumers), nil
}

// checkExchange checks that the exchange exists. A message to a missing exchange would be lost,
// together with all later messages on the channel.
func (c *conn) checkExchange(ctx context.Context, name string) error {
	ch, err := c.channel(ctx)
	if err != nil {
		return err
	}
	return c.call(ctx, func() error {
		if err := ch.ExchangeDeclarePassive(name, "direct", true, false, false, false, nil); err != nil {
			return lookupError("exchange", name, err)
		}
		return ch.Close()
	})
}
