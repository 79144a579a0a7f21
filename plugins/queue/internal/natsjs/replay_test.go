package natsjs

import (
	"context"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

func TestOnlyARecreatedConsumerCountsAsRewound(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), await.Limit)
	defer cancel()
	s := newServer(t, jetstream.LimitsPolicy)
	b := s.broker(t)
	next := func() *mq.Message {
		if _, err := s.js.Publish(ctx, "orders.in", nil); err != nil {
			t.Fatal(err)
		}
		in, err := b.Receive(ctx, 1, false)
		if err != nil {
			t.Fatal(err)
		}
		defer in.Close()
		defer in.Stop(ctx)
		m, err := in.Next(ctx)
		if err != nil {
			t.Fatal(err)
		}
		defer in.(*receiver).Release(m)
		if err := in.Accept(ctx, m); err != nil {
			t.Fatal(err)
		}
		return m
	}
	first := next()
	settled := time.Now()
	if m := next(); m.Rewound.After(settled) {
		t.Errorf("a new session counts as a rewind at %v", m.Rewound)
	}
	if err := s.js.DeleteConsumer(ctx, "ORDERS", "fairlead"); err != nil {
		t.Fatal(err)
	}
	b.streamSeen = time.Time{} // lets the broker create the consumer again
	deleted := time.Now()
	m := next()
	earliest := deleted.Add(-time.Since(deleted)) // the estimate may be early by the duration of the request
	if m.Key != first.Key || m.Rewound.Before(earliest) {
		t.Errorf("got %s, rewound at %v; want %s, rewound after %v", m.Key, m.Rewound, first.Key, earliest)
	}
}
