package natsjs

import (
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

func TestConnectionCarriesFewLargeMessages(t *testing.T) {
	b := newServer(t, jetstream.LimitsPolicy).broker(t)
	opened, err := b.Send(t.Context(), mq.Target{Queue: "orders"})
	if err != nil {
		t.Fatal(err)
	}
	s := opened.(*sender)
	if _, err := s.c.nc.SubscribeSync("unanswered"); err != nil {
		t.Fatal(err)
	}
	if err := b.checkStream(t.Context(), s.c); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second round needs the room that the first has returned
		started := 0
		for range 100 {
			m := &mq.Message{Body: make([]byte, 64<<10), Raw: &outgoing{msg: nats.Msg{Subject: "unanswered"}}}
			if s.Start(m, func(error) {}) {
				started++
			}
		}
		if started != minUnconfirmed {
			t.Errorf("%d messages are unconfirmed, want %d", started, minUnconfirmed)
		}
		s.c.mux.Load().lost()
	}
}
