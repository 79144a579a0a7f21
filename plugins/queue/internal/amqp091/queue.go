package amqp091

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strconv"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// checkQueue checks that the queue exists and keeps its messages. source is true for the queue
// that a location reads.
func (b *broker) checkQueue(ctx context.Context, c *conn, name string, source bool) (amqp.Queue, error) {
	q, err := c.findQueue(ctx, name)
	if err != nil || b.cfg.AllowLoss {
		return q, err
	}
	d, err := c.describe(ctx, name)
	if err == nil && source && d.hidden {
		err = c.probeStream(ctx, name, d.arguments)
	}
	switch {
	case err != nil:
		return q, err
	case d.transient:
		return q, mq.Transient(name)
	case d.autoDelete:
		return q, mq.AutoDeleted(name)
	case source && d.arguments.IsStream():
		return q, mq.Stream(name)
	}
	if !source {
		b.capacity.Store(d.arguments.Capacity())
	}
	if err := d.arguments.CheckRetention(name); err != nil && !source && name != b.cfg.DeadLetters {
		return q, err
	}
	b.cfg.warn(name, d.arguments.Warning(name, name == b.cfg.DeadLetters))
	return q, nil
}

func (c *conn) findQueue(ctx context.Context, name string) (amqp.Queue, error) {
	var q amqp.Queue
	ch, err := c.channel(ctx)
	if err != nil {
		return q, err
	}
	err = c.call(ctx, func() (err error) {
		if q, err = ch.QueueDeclarePassive(name, true, false, false, false, nil); err != nil {
			return lookupError("queue", name, err)
		}
		return ch.Close()
	})
	return q, err
}

// lookupError explains the error of a passive declaration.
func lookupError(kind, name string, err error) error {
	if refusal, ok := errors.AsType[*amqp.Error](err); ok && refusal.Code == amqp.AccessRefused {
		return fmt.Errorf("%s %q: %w; grant the user the configure permission on it, which RabbitMQ 4.2.6 and later can require to check that it exists", kind, name, err)
	}
	return fmt.Errorf("%s %q: %w", kind, name, err)
}

// declaration is how a queue was declared, as far as the broker reveals it.
type declaration struct {
	transient, autoDelete bool
	arguments             mq.QueueArguments
	// hidden means that the user lacks the configure permission.
	hidden bool
}

const (
	// guardArgument is given an invalid value, so that a declaration can never create a queue. Only
	// streams have this argument, so the mismatch does not hide others.
	guardArgument = "x-initial-cluster-size"
	// maxProbes exceeds the number of arguments that a queue can have.
	maxProbes = 32
)

var mismatchText = regexp.MustCompile(`inequivalent arg '([^']+)' .*but current is (?:none|(?:the value )?'(.*?)'(?: of type '(\w+)')?)$`)

// describe finds out how a queue was declared. The protocol reveals that only in the error for a
// conflicting declaration, one property at a time, so describe declares until nothing conflicts.
func (c *conn) describe(ctx context.Context, name string) (declaration, error) {
	d := declaration{arguments: mq.QueueArguments{"x-queue-type": "?"}}
	for range maxProbes {
		err := c.declare(ctx, name, d)
		var refusal *amqp.Error
		if !errors.As(err, &refusal) {
			return d, err
		}
		if d.hidden = refusal.Code == amqp.AccessRefused; !d.hidden && refusal.Code != amqp.PreconditionFailed {
			return d, fmt.Errorf("queue %q: %w", name, err)
		}
		if !d.learn(refusal.Reason) {
			break
		}
	}
	return d, nil
}

func (c *conn) declare(ctx context.Context, name string, d declaration) error {
	ch, err := c.channel(ctx)
	if err != nil {
		return err
	}
	arguments := amqp.Table{guardArgument: "?"}
	maps.Copy(arguments, d.arguments)
	return c.call(ctx, func() error {
		if _, err := ch.QueueDeclare(name, !d.transient, d.autoDelete, false, false, arguments); err != nil {
			return err
		}
		return ch.Close()
	})
}

// learn records the property that the broker's error names. It returns false if there is none.
func (d *declaration) learn(reason string) bool {
	found := mismatchText.FindStringSubmatch(reason)
	if found == nil {
		return false
	}
	switch property, value, kind := found[1], found[2], found[3]; {
	case property == guardArgument:
		return false
	case property == "durable":
		d.transient = true
	case property == "auto_delete":
		d.autoDelete = true
	case value == "" && kind == "":
		_, had := d.arguments[property]
		delete(d.arguments, property)
		return had
	default:
		was := d.arguments[property]
		d.arguments[property] = argumentValue(value, kind)
		return was != d.arguments[property]
	}
	return true
}

func argumentValue(text, kind string) any {
	if kind == "bool" {
		return text == "true"
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && kind != "longstr" {
		return n
	}
	return text
}

// probeStream sets the queue's type in arguments if it is a stream. It needs only the read
// permission: RabbitMQ refuses a consumer with an offset on any other queue.
func (c *conn) probeStream(ctx context.Context, name string, arguments mq.QueueArguments) error {
	if c.c.Properties["product"] != "RabbitMQ" {
		return nil
	}
	ch, err := c.channel(ctx)
	if err != nil {
		return err
	}
	err = c.call(ctx, func() error {
		if err := ch.Qos(1, 0, false); err != nil {
			return err
		}
		if _, err := ch.Consume(name, consumerTag, false, false, false, false, amqp.Table{"x-stream-offset": "next"}); err != nil {
			return err
		}
		arguments["x-queue-type"] = "stream"
		return ch.Close()
	})
	if errors.As(err, new(*amqp.Error)) {
		return nil
	}
	return err
}

// needsExclusive reports whether ordering requires an exclusive consumer. It does unless the
// queue has single active consumer enabled. Quorum queues do not support exclusive consumers.
func (c *conn) needsExclusive(ctx context.Context, name string) (exclusive bool, err error) {
	d, err := c.describe(ctx, name)
	switch {
	case err != nil || d.arguments["x-single-active-consumer"] == true:
		return false, err
	case d.arguments["x-queue-type"] == "quorum":
		return false, fmt.Errorf("quorum queue %q can deliver to several consumers, which breaks ordering; recreate it with x-single-active-consumer, or set ordered: false on the location", name)
	}
	return true, nil
}
