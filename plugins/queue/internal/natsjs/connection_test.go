package natsjs_test

import (
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
)

func TestStreamOutageIsUnanswered(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	p := queuetest.NewProxy(t, b.Server.Addr())
	properties := map[string]any{"broker": p.URL(), "stream": "ORDERS", "subject": "orders.in", "timeout": "3s"}
	queuetest.CheckOutage(t, p, properties, func() int { return len(b.Messages(t, "ORDERS")) })
}

func TestMessageLargerThanItsStreamIsTooLarge(t *testing.T) {
	t.Parallel()
	for _, discard := range []jetstream.DiscardPolicy{jetstream.DiscardNew, jetstream.DiscardOld} {
		b := queuetest.NewNATS(t, natsd.Config{})
		b.Stream(t, jetstream.StreamConfig{MaxBytes: 1000, Discard: discard})
		queuetest.CheckCapacity(t, queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"allow_loss": discard == jetstream.DiscardOld}))
	}
}
