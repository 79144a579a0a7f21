package amqp10

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// exists checks that the queue exists by attaching a link on a separate session.
func (c *conn) exists(ctx context.Context, queue string) error {
	s, err := c.c.NewSession(ctx, nil)
	if err != nil {
		return err
	}
	if _, err = c.receiver(ctx, s, queue, nil); err != nil {
		return err
	}
	if c.checkSession != nil {
		endWithoutWaiting(c.checkSession)
	}
	c.checkSession = s
	return nil
}

// endWithoutWaiting ends a session. RabbitMQ 3 stops the session's writer without flushing it, so
// its confirmation is sometimes lost. The library finishes a canceled Close in the background.
func endWithoutWaiting(s *amqp.Session) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = s.Close(ctx)
}

// checkRabbit3 verifies that the queue exists and, if the broker reveals it, is durable.
func (b *broker) checkRabbit3(ctx context.Context, c *conn, queue string) error {
	if strings.HasPrefix(queue, "/exchange/") || strings.HasPrefix(queue, "/topic/") {
		if !b.cfg.AllowLoss {
			return fmt.Errorf("RabbitMQ 3 confirms messages to %s even if no queue receives them; use amqp://, or set allow_loss: true", queue)
		}
		return nil
	}
	if err := c.exists(ctx, queue); err != nil || b.cfg.AllowLoss || strings.HasPrefix(queue, "/") {
		return err
	}
	s, err := c.c.NewSession(ctx, nil)
	if err != nil {
		return err
	}
	// For a plain name the plugin declares the queue. The declaration fails if the existing queue
	// differs, and the error names the first difference.
	_, err = s.NewSender(ctx, queue, &amqp.SenderOptions{TargetDurability: amqp.DurabilityUnsettledState})
	var amqpErr *amqp.Error
	switch {
	case errors.As(err, &amqpErr) && strings.Contains(amqpErr.Description, "arg 'durable'"):
		return mq.Transient(queue)
	case errors.As(err, &amqpErr) && strings.Contains(amqpErr.Description, "arg 'auto_delete'"):
		return mq.AutoDeleted(queue)
	}
	return nil // the queue is durable, differs in some other way, or may not be declared by this user
}

// nowhere is the address of a queue that does not exist.
const nowhere = "/amq/queue/fairlead.nowhere"

// echoRequest returns a request for [mq.AckBarrier]. The broker confirms a message to a missing
// queue only after it has processed everything earlier on the session.
func (c *conn) echoRequest(ctx context.Context, s *amqp.Session) (ask func(context.Context) error, err error) {
	link, err := s.NewSender(ctx, nowhere, nil)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error { return link.Send(ctx, amqp.NewMessage(nil), nil) }, nil
}

// echoBarrier returns an ack barrier for the session, or nil if the user may not send. The
// permission is tested on a separate session, because an error ends the session.
func (c *conn) echoBarrier(ctx context.Context, s *amqp.Session) (*mq.AckBarrier, error) {
	trial, err := c.c.NewSession(ctx, nil)
	if err != nil {
		return nil, err
	}
	ask, err := c.echoRequest(ctx, trial)
	if err == nil {
		err = ask(ctx)
	}
	if err != nil {
		return nil, ctx.Err()
	}
	if ask, err = c.echoRequest(ctx, s); err != nil {
		return nil, err
	}
	// Callers have a deadline and kill the connection when it expires.
	return &mq.AckBarrier{Ask: func() error { return ask(context.Background()) }}, nil
}
