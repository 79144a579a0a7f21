package mq

import (
	"maps"
	"testing"
)

func TestJetStreamHeadersAreNotForwarded(t *testing.T) {
	context := map[string]string{propHeader + "Nats-Msg-Id": "m-1", propHeader + "Nats-Expected-Stream": "ORDERS", propHeader + "X-Kind": "order"}
	m := &Message{Headers: map[string]any{}}
	for name := range context {
		m.addProperty(name, context)
	}
	if want := (map[string]any{"X-Kind": "order"}); !maps.Equal(m.Headers, want) {
		t.Errorf("got headers %v, want %v", m.Headers, want)
	}
}
