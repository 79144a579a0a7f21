package kafka_test

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestKafkaProbeSearchesForDeliveryID(t *testing.T) {
	k := queuetest.NewKafka(t, 1, "orders")
	s := queuetest.OpenSink(t, k.Properties(nil))
	defer s.Close()
	m := queuetest.Message(queuetest.NewID(t), "order")
	sent := m.WithDeliveryID(queuetest.NewID(t))
	if err := s.Send(t.Context(), sent); err != nil {
		t.Fatal(err)
	}
	if own, other := probe(t, k, 1, nil, sent), probe(t, k, 1, nil, m); own != sdk.Arrived || other != sdk.Unknown {
		t.Errorf("got %v for the delivery and %v for another, want Arrived and Unknown", own, other)
	}
}
