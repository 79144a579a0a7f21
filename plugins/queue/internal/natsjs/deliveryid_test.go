package natsjs_test

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestDeliveryIDsSeparatePortsOnOneStream(t *testing.T) {
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	m := queuetest.Message(queuetest.NewID(t), "order")
	for _, subject := range []string{"orders.billing", "orders.shipping"} {
		s, own := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"subject": subject}), m.WithDeliveryID(queuetest.NewID(t))
		send(t, s, own)
		send(t, s, own)
	}
	all := b.Messages(t, "ORDERS")
	if len(all) != 2 || all[0].Subject == all[1].Subject {
		t.Fatalf("stream holds %d messages, want one per subject", len(all))
	}
	if got := all[1].Header.Get("Fairlead-Id"); got != m.ID {
		t.Errorf("Fairlead-Id is %s, want the message ID %s", got, m.ID)
	}
}

func TestStreamProbeSearchesForDeliveryID(t *testing.T) {
	const window = 100 * time.Millisecond
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Duplicates: window})
	s, m := queuetest.NewStreamSink(t, b.Server.URL(), nil), queuetest.Message(laterID(t), "order")
	sent := m.WithDeliveryID(queuetest.NewID(t))
	send(t, s, sent)
	outgrow(t, m.ID, window)
	probe(t, s, sent, sdk.Arrived)
	probe(t, s, m.WithDeliveryID(queuetest.NewID(t)), sdk.Absent)
}
