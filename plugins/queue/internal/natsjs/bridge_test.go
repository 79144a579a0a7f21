package natsjs_test

import (
	"slices"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestStreamKeepsPropertiesOfOtherBrokers(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	m := queuetest.Message(queuetest.NewID(t), "")
	m.Context = map[string]string{
		"queue.body_kind": "null", "queue.reply_to": "answers", "queue.priority": "7", "queue.content_encoding": "gzip",
		"queue.type": "order", "queue.timestamp": "2026-01-31T12:00:00Z",
		"queue.header.Kafka-Key": "/wA=", "queue.header_type.Kafka-Key": "base64",
		"queue.header.count": "5", "queue.header_type.count": "int32",
		"queue.header.note": "two\nlines", "queue.header.odd name": "x",
		"queue.annotation.x-opt-a": "true", "queue.annotation_type.x-opt-a": "bool",
	}
	send(t, queuetest.NewStreamSink(t, b.Server.URL(), nil), m)
	if got := b.Messages(t, "ORDERS")[0].Header.Get("count"); got != "5" {
		t.Errorf("other consumers see the header count as %q", got)
	}
	h := receive(t, b.Server.URL(), nil).next()
	for name, want := range m.Context {
		if got := h.Item.Context[name]; got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	h.settle(t, sdk.Delivered)
}

func TestBridgeBetweenStreamsKeepsHeaders(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{AllowRollup: true})
	b.Stream(t, jetstream.StreamConfig{Name: "COPY", Subjects: []string{"copy"}})
	kept := nats.Header{"X-Two": {"a", "b, c"}, "x-latin": {"Zo\xeb 100%"}, "X-Empty": {""}, "Content-Type": {"text/plain"}, "X-Changed": {"new"}}
	msg := &nats.Msg{Subject: "orders.a", Data: []byte("x"), Header: nats.Header{
		"Nats-Rollup": {"sub"}, "Nats-Expected-Stream": {"ORDERS"}, headerContext + "queue.header.X-Changed": {"old"},
	}}
	for name, values := range kept {
		msg.Header[name] = values
	}
	if _, err := b.JS.PublishMsg(t.Context(), msg); err != nil {
		t.Fatal(err)
	}
	h := receive(t, b.Server.URL(), nil).next()
	err := copyTo(t.Context(), queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"stream": "COPY", "subject": "copy"}), h.Delivery, queuetest.NewID(t))
	if h.settle(t, sdk.Delivered); err != nil {
		t.Fatal(err)
	}
	got := b.Messages(t, "COPY")[0].Header
	for name, want := range kept {
		if !slices.Equal(got[name], want) {
			t.Errorf("header %s is %q, want %q", name, got[name], want)
		}
	}
}
