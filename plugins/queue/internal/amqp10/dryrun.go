package amqp10

import (
	"context"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

var _ mq.DryRunner = (*broker)(nil)

// DryRunReceive implements mq.DryRunner. The link gets no credit.
func (b *broker) DryRunReceive(ctx context.Context, _ bool) error {
	if b.cfg.AllowLoss { // the queue may be auto-delete, and would disappear with the link
		return nil
	}
	return b.tryLink(ctx, func(c *conn) error {
		_, err := c.receiver(ctx, c.session, b.cfg.Queue, nil)
		return err
	})
}

// DryRunSend implements mq.DryRunner.
func (b *broker) DryRunSend(ctx context.Context, to mq.Target) error {
	return b.tryLink(ctx, func(c *conn) error {
		_, err := c.sender(ctx, to)
		return err
	})
}

// tryLink attaches a link on RabbitMQ 4. Look has done that on other brokers.
func (b *broker) tryLink(ctx context.Context, attach func(*conn) error) error {
	c, err := b.dial(ctx)
	if err != nil {
		return err
	}
	defer c.close()
	if c.rabbit != 4 {
		return nil
	}
	return attach(c)
}
