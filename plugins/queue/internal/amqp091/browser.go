package amqp091

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// browser fetches messages one at a time with basic.get.
type browser struct {
	*acker
	queue string
}

// Shelf implements mq.Broker.
func (b *broker) Shelf(ctx context.Context, queue string) (mq.Browser, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return nil, err
	}
	ch, err := c.channel(ctx)
	if err != nil {
		c.close()
		return nil, err
	}
	return &browser{newAcker(c, ch, 1), queue}, nil
}

// Next implements mq.Browser.
func (s *browser) Next(ctx context.Context) (m *mq.Message, err error) {
	err = s.request(ctx, func() error {
		d, ok, err := s.ch.Get(s.queue, false)
		if ok {
			m = received(&d)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("queue %q: %w", s.queue, err)
	}
	return m, nil
}

// Return implements mq.Browser.
func (s *browser) Return(ctx context.Context, m *mq.Message) error {
	return s.settle(ctx, func() error { return s.ch.Nack(m.Raw.(raw).tag, false, true) })
}

// Lost implements mq.Browser.
func (s *browser) Lost() <-chan struct{} { return s.c.lostCh }

// Close implements mq.Browser.
func (s *browser) Close() { s.c.close() }
