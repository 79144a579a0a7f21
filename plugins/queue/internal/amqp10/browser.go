package amqp10

import (
	"context"
	"fmt"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// quietFor is how long a browser waits for the next message.
const quietFor = time.Second

// browser fetches messages one at a time.
type browser struct {
	*receiver
	// credited is true while the link has outstanding credit.
	credited bool
}

// Shelf implements mq.Broker.
func (b *broker) Shelf(ctx context.Context, queue string) (mq.Browser, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return nil, err
	}
	r, err := b.attach(ctx, c, mq.Target{Queue: queue}, 1)
	if err != nil {
		return nil, err
	}
	r.stopped = true // only Next issues credit
	return &browser{receiver: r}, nil
}

// Next implements mq.Browser. It cannot detect an empty queue by draining immediately, because
// the library then often revokes the credit before the broker has used it.
func (s *browser) Next(ctx context.Context) (*mq.Message, error) {
	if !s.credited {
		if err := s.link.IssueCredit(1); err != nil {
			return nil, err
		}
		s.credited = true
	}
	m, err := s.await(ctx)
	if m == nil && err == nil {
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

// await returns the next message, or nil if no part of one arrives for quietFor.
func (s *browser) await(ctx context.Context) (*amqp.Message, error) {
	transfers := &s.c.wire.incoming.transfers
	for {
		before := transfers.Load()
		quiet, cancel := context.WithTimeout(ctx, quietFor)
		m, err := s.link.Receive(quiet, nil)
		timedOut := err != nil && quiet.Err() != nil && ctx.Err() == nil
		cancel()
		if !timedOut {
			return m, err
		}
		if transfers.Load() == before {
			return nil, nil
		}
	}
}

// roundTrip returns once the broker has answered a request.
func (c *conn) roundTrip(ctx context.Context) error {
	s, err := c.c.NewSession(ctx, nil)
	if err != nil {
		return err
	}
	return s.Close(ctx)
}

// last distinguishes a slow broker from an empty queue, for which it returns nil. A broker
// answers a drain only after its last message. RabbitMQ 3 does not support draining.
func (s *browser) last(ctx context.Context) (*amqp.Message, error) {
	if s.c.rabbit == 3 {
		return nil, nil
	}
	if s.c.product != notActiveMQ { // it never answers a drain, so another request must show that it responds
		if err := s.c.roundTrip(ctx); err != nil {
			return nil, err
		}
		return s.await(ctx)
	}
	if err := drain(ctx, s.link); err != nil {
		return nil, err
	}
	s.credited = false
	return s.link.Prefetched(), nil
}

// Return implements mq.Browser.
func (s *browser) Return(ctx context.Context, m *mq.Message) error {
	return s.answer(ctx, m, func(raw *amqp.Message) error { return s.link.ReleaseMessage(ctx, raw) })
}
