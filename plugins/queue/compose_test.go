package main

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func messageWith(t *testing.T, body string, properties map[string]string) *sdk.Message {
	m := queuetest.Message(queuetest.NewID(t), body)
	m.Context = properties
	return m
}

func mustSend(t *testing.T, port sdk.Sink, m *sdk.Message) {
	t.Helper()
	if err := port.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
}

func composingPort() map[string]any {
	return map[string]any{
		"headers": []string{}, "body": "text", "key": "{{custom.customer}}",
		"set_headers":  map[string]string{"customer": "{{custom.customer}}", "version": "2"},
		"header_types": map[string]string{"version": "int32"},
		"properties": map[string]any{
			"correlation_id": "for-{{custom.customer}}", "type": "Order", "priority": 7, "reply_to": "answers", "content_type": "application/xml",
		},
	}
}

func (p hop) composes(t *testing.T, keyProperty string) {
	maps.Copy(p.out, composingPort())
	port := queuetest.OpenSink(t, p.out)
	defer port.Close()
	context := map[string]string{"custom.customer": "acme", "queue.header.customer": "7", "queue.header_type.customer": "int32"}
	for reason, m := range map[string]*sdk.Message{"key: the message has no": messageWith(t, "x", nil), "not UTF-8": messageWith(t, "\xff", context)} {
		if err := port.Send(t.Context(), m); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), reason) {
			t.Errorf("got %v, want a permanent error with %q", err, reason)
		}
	}
	mustSend(t, port, messageWith(t, "x", context))
	if len(context) != 3 {
		t.Errorf("the port changed the caller's properties to %v", context)
	}
	got := consume(t, adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: p.in}))
	for name, want := range map[string]string{
		keyProperty: "acme", "queue.header.customer": "acme", "queue.header_type.customer": "", "queue.header.version": "2", "queue.body_kind": "text",
		"queue.correlation_id": "for-acme", "queue.type": "Order", "queue.priority": "7", "queue.reply_to": "answers", "custom.customer": "",
	} {
		if got.Context[name] != want {
			t.Errorf("%s is %q, want %q", name, got.Context[name], want)
		}
	}
	if got := got.Parts[0].ContentType; got != "application/xml" {
		t.Errorf("the content type is %q", got)
	}
}

func TestPortComposesItsMessage(t *testing.T) {
	t.Parallel()
	t.Run("JetStream", func(t *testing.T) { streamHop(t).composes(t, "queue.group_id") })
	t.Run("Kafka", func(t *testing.T) { kafkaHop(t).composes(t, "queue.header.Kafka-Key") })
}

func (r *rabbit) composes(t *testing.T, scheme string) {
	r.hop(t, scheme).composes(t, "queue.group_id")
}

func TestRepliesGoOnlyToAllowedAddresses(t *testing.T) {
	t.Parallel()
	var topics []string
	for i := range 10 { // more than stay connected
		topics = append(topics, fmt.Sprint("answers.", i))
	}
	k := queuetest.NewKafka(t, 1, append([]string{"orders", "payments"}, topics...)...)
	port := k.Port(t, map[string]any{"reply_addresses": []string{"answers.*"}})
	replyTo := func(address string) *sdk.Message {
		return messageWith(t, "x", map[string]string{"queue.reply_to": address})
	}
	for address, reason := range map[string]string{
		"payments": "matches none", "answers.1,payments": "matches none", "answers.1::payments": "matches none", "answers.*": "matches none",
		"answers.missing": "UNKNOWN_TOPIC",
	} {
		if err := port.Send(t.Context(), replyTo(address)); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: got %v, want a permanent error with %q", address, err, reason)
		}
	}
	for _, address := range append(topics, "answers.0", "") {
		mustSend(t, port, replyTo(address))
	}
	mustSend(t, port, messageWith(t, "x", map[string]string{"queue.header.kafka_replyTopic": "answers.9", "queue.header.__TypeId__": "Order"}))
	for _, r := range k.Records(t, "answers.9") {
		if len(r.Headers) != 1 {
			t.Errorf("the reply has the headers %q, want only its ID", r.Headers)
		}
	}
	for topic, want := range map[string]int{"answers.0": 2, "answers.9": 2, "orders": 1, "payments": 0} {
		if got := len(k.Records(t, topic)); got != want {
			t.Errorf("%s has %d records, want %d", topic, got, want)
		}
	}
}

// answersRequests replies to an exclusive queue, and through RabbitMQ's direct reply-to.
func (r *rabbit) answersRequests(t *testing.T) {
	c, err := amqp.Dial("amqp://tester:secret@" + r.s.Address(0))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ch, err := c.Channel()
	if err != nil {
		t.Fatal(err)
	}
	exclusive, err := ch.QueueDeclare("", false, true, true, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	requests := r.queue(t, nil)
	h := r.reader(t, "amqp", requests)
	port := r.sender(t, "amqp", map[string]any{"queue": r.queue(t, nil), "reply_addresses": []string{"amq.*"}})
	if err := port.Send(t.Context(), messageWith(t, "x", map[string]string{"queue.reply_to": "amq.gen-gone"})); !sdk.IsPermanent(err) {
		t.Errorf("reply to a deleted queue: got %v, want a permanent error", err)
	}
	for _, address := range []string{exclusive.Name, "amq.rabbitmq.reply-to"} {
		answers, err := ch.Consume(address, "", true, false, false, false, nil)
		if err == nil {
			err = ch.PublishWithContext(t.Context(), "", requests, false, false, amqp.Publishing{MessageId: "m-1", ReplyTo: address})
		}
		if err != nil {
			t.Fatal(err)
		}
		mustSend(t, port, messageWith(t, "answer", consume(t, h).Context))
		if got := await.Receive(t, "the answer", answers); got.CorrelationId != "m-1" || got.ReplyTo != "" {
			t.Errorf("%s got %+v", address, got)
		}
	}
}
