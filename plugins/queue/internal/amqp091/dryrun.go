package amqp091

import (
	"context"
	"errors"
	"fmt"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

var _ mq.DryRunner = (*broker)(nil)

// DryRunReceive implements mq.DryRunner.
func (b *broker) DryRunReceive(ctx context.Context, ordered bool) error {
	c, err := b.dial(ctx)
	if err != nil {
		return err
	}
	defer c.close()
	if ordered {
		if _, err := c.needsExclusive(ctx, b.cfg.Queue); err != nil {
			return err
		}
	}
	return c.checkReadPermission(ctx, b.cfg.Queue)
}

// checkReadPermission asks for a consumer with an invalid argument. RabbitMQ checks the permission
// first and then refuses the argument, so no message is delivered.
func (c *conn) checkReadPermission(ctx context.Context, queue string) error {
	if c.c.Properties["product"] != "RabbitMQ" {
		return nil
	}
	ch, err := c.channel(ctx)
	if err != nil {
		return err
	}
	err = c.call(ctx, func() error {
		_, err := ch.Consume(queue, consumerTag, false, false, false, false, amqp.Table{"x-priority": "?"})
		return err
	})
	if e, ok := errors.AsType[*amqp.Error](err); err == nil || ok && e.Code == amqp.PreconditionFailed {
		return nil
	}
	return fmt.Errorf("consume from queue %q: %w", queue, err)
}

// DryRunSend implements mq.DryRunner. The broker checks the write permission only for a message.
func (b *broker) DryRunSend(ctx context.Context, to mq.Target) error {
	s, err := b.Send(ctx, to)
	if err == nil {
		s.Close()
	}
	return err
}
