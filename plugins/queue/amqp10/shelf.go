package amqp10

import (
	"context"
	"fmt"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
)

// quietFor is how long a search waits for the next message of a queue.
const quietFor = time.Second

// shelf gets messages one by one.
type shelf struct {
	*receiver
	// credited means that the broker may send a message at any time.
	credited bool
}

// Shelf implements mq.Broker.
func (b *broker) Shelf(ctx context.Context, queue string) (mq.Shelf, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return nil, err
	}
	r, err := c.attach(ctx, queue, 1)
	if err != nil {
		c.close()
		return nil, err
	}
	r.stopped = true // credit is given by Next alone
	return &shelf{receiver: r}, nil
}

// Next implements mq.Shelf. Credit cannot be drained at once to learn that the queue is empty: the
// library then takes the credit back, often before the broker has used any.
func (s *shelf) Next(ctx context.Context) (*mq.Message, error) {
	if !s.credited {
		if err := s.link.IssueCredit(1); err != nil {
			return nil, err
		}
		s.credited = true
	}
	quiet, cancel := context.WithTimeout(ctx, quietFor)
	defer cancel()
	m, err := s.link.Receive(quiet, nil)
	if err != nil && quiet.Err() != nil && ctx.Err() == nil {
		m, err = s.last(ctx)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("queue %q: %w", s.queue, err)
	case m == nil:
		return nil, nil
	}
	s.credited = false
	return s.hold(m), nil
}

// last tells a slow broker from an empty queue, for which the message is nil: a broker answers the
// draining of credit after its last message. RabbitMQ 3 cannot drain.
func (s *shelf) last(ctx context.Context) (*amqp.Message, error) {
	if s.c.rabbit == 3 {
		return nil, nil
	}
	if err := drain(ctx, s.link); err != nil {
		return nil, err
	}
	s.credited = false
	return s.link.Prefetched(), nil
}

// Return implements mq.Shelf.
func (s *shelf) Return(ctx context.Context, m *mq.Message) error {
	return s.answer(ctx, m, func(raw *amqp.Message) error { return s.link.ReleaseMessage(ctx, raw) })
}
