// Package amqp091 is the AMQP 0-9-1 (RabbitMQ) driver for package mq.
//
// Receivers and senders use separate connections. A broker that is low on memory or disk stops
// reading from publishing connections, and that must not block acknowledgments. The package does
// not reconnect; package mq opens a new connection after a failure.
package amqp091

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"sync/atomic"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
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
}

type broker struct {
	cfg Config
	// largest is the broker's message size limit, or 0 if not known yet.
	largest atomic.Int64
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
	q, err := c.checkQueue(ctx, name, b.cfg.AllowLoss)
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
			return fmt.Errorf("exchange %q: %w", name, err)
		}
		return ch.Close()
	})
}

// checkQueue checks that the queue exists, and keeps its messages when the broker restarts or the
// last consumer leaves.
func (c *conn) checkQueue(ctx context.Context, name string, allowLoss bool) (amqp.Queue, error) {
	var q amqp.Queue
	ch, err := c.channel(ctx)
	if err != nil {
		return q, err
	}
	err = c.call(ctx, func() (err error) {
		if q, err = ch.QueueDeclarePassive(name, true, false, false, false, nil); err != nil {
			return fmt.Errorf("queue %q: %w", name, err)
		}
		return ch.Close()
	})
	if err != nil || allowLoss {
		return q, err
	}
	// The protocol reveals a queue's properties only in the error for a conflicting declaration.
	// This declaration has an invalid argument, so it can never create a queue.
	differs, err := c.firstMismatch(ctx, name, "x-max-length", -1)
	switch {
	case err != nil:
		return q, err
	case differs.property == "durable":
		return q, mq.Transient(name)
	case differs.property == "auto_delete":
		return q, mq.AutoDeleted(name)
	}
	return q, nil
}

// mismatch is a queue property that conflicts with a declaration.
type mismatch struct{ property, current string }

var mismatchText = regexp.MustCompile(`inequivalent arg '([^']+)' .*but current is '?([^']*)'?`)

// firstMismatch declares the queue with an invalid argument and returns the first mismatch that
// the broker reports. The result is empty if the user lacks the configure permission.
func (c *conn) firstMismatch(ctx context.Context, name, argument string, invalid any) (mismatch, error) {
	ch, err := c.channel(ctx)
	if err != nil {
		return mismatch{}, err
	}
	err = c.call(ctx, func() error {
		_, err := ch.QueueDeclare(name, true, false, false, false, amqp.Table{argument: invalid})
		return err
	})
	var amqpErr *amqp.Error
	switch {
	case !errors.As(err, &amqpErr):
		return mismatch{}, err
	case amqpErr.Code == amqp.PreconditionFailed:
		if found := mismatchText.FindStringSubmatch(amqpErr.Reason); found != nil {
			return mismatch{property: found[1], current: found[2]}, nil
		}
	case amqpErr.Code != amqp.AccessRefused:
		return mismatch{}, fmt.Errorf("queue %q: %w", name, err)
	}
	return mismatch{}, nil
}
