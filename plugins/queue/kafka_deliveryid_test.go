package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestKafkaProbeSearchesForDeliveryID(t *testing.T) {
	k := newKafka(t, 1, "orders")
	s, err := openSink(t.Context(), decode[sendProperties](t, k.properties(nil)), quiet)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	m := message(newID(t), "order")
	sent := m.WithDeliveryID(newID(t))
	if err := s.Send(t.Context(), sent); err != nil {
		t.Fatal(err)
	}
	if own, other := k.probe(t, 1, nil, sent), k.probe(t, 1, nil, m); own != sdk.Arrived || other != sdk.Unknown {
		t.Errorf("got %v for the delivery and %v for another, want Arrived and Unknown", own, other)
	}
}
