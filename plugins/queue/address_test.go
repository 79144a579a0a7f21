package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func mustRefuse(t *testing.T, port sdk.Sink, m *sdk.Message, reason string) {
	t.Helper()
	if err := port.Send(t.Context(), m); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), reason) {
		t.Errorf("%q: got %v, want a permanent error with %q", m.Context, err, reason)
	}
}

func (p hop) keepsAddress(t *testing.T) {
	address := map[string]string{
		"queue.header.Kafka-Key": "/w==", "queue.header_type.Kafka-Key": "base64", "queue.group_id": "g",
		"queue.reply_to": "answers", "queue.correlation_id": "c", "queue.header.kafka_correlationId": "s",
		"queue.header.kafka_replyTopic": "t", "queue.header.kafka_replyPartition": "\x00\x00\x00\n",
	}
	port := queuetest.OpenSink(t, queuetest.With(p.out, map[string]any{"headers": []string{}}))
	defer port.Close()
	mustSend(t, port, messageWith(t, "x", address))
	got := consume(t, adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: p.in}))
	for name, want := range address {
		if got.Context[name] != want {
			t.Errorf("%s is %q, want %q", name, got.Context[name], want)
		}
	}
}

func TestAddressPassesTheHeaderFilter(t *testing.T) {
	t.Parallel()
	t.Run("JetStream", func(t *testing.T) { streamHop(t).keepsAddress(t) })
	t.Run("Kafka", func(t *testing.T) { kafkaHop(t).keepsAddress(t) })
}

func (b activeMQ) keepsAddress(t *testing.T) {
	out := queuetest.With(b.Properties(), map[string]any{"queue": queuetest.NewID(t), "timeout": "1m"})
	hop{out, queuetest.With(out, map[string]any{"dead_letter_queue": queuetest.NewID(t)})}.keepsAddress(t)
}

func (b activeMQ) readsJMSNames(t *testing.T) {
	out := queuetest.With(b.Properties(), map[string]any{"queue": queuetest.NewID(t), "timeout": "1m"})
	properties := map[string]string{"custom.order_id": "7", "http.header.x-tenant": "eu"}
	hop{out, queuetest.With(out, map[string]any{"dead_letter_queue": queuetest.NewID(t)})}.pass(t, properties, properties)
}

func TestReplyGoesToTheRequestersPartition(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 3, "orders")
	port := k.Port(t, map[string]any{"reply_addresses": []string{"orders"}})
	reply := func(partition string) *sdk.Message {
		return messageWith(t, partition, map[string]string{
			"queue.header.kafka_replyTopic": "orders", "queue.header.kafka_replyPartition": partition, "queue.header.Kafka-Key": "same",
		})
	}
	mustRefuse(t, port, reply("\x00\x00\x00\x03"), "has no partition 3")
	mustRefuse(t, port, reply("first"), "partition number")
	want := map[string]int32{"\x00\x00\x00\x00": 0, "\x00\x00\x00\x01": 1, "2": 2}
	for partition := range want {
		mustSend(t, port, reply(partition))
	}
	for _, r := range k.Records(t, "orders") {
		if r.Partition == want[string(r.Value)] {
			delete(want, string(r.Value))
		}
	}
	if len(want) > 0 {
		t.Errorf("these partitions lack their reply: %#v", want)
	}
}

// bound returns a queue that amq.topic routes to, with the queue's name as the key.
func (r *rabbit) bound(t *testing.T) string {
	t.Helper()
	queue := r.queue(t, nil)
	if err := r.channel(t).QueueBind(queue, queue, "amq.topic", false, nil); err != nil {
		t.Fatal(err)
	}
	return queue
}

func (r *rabbit) repliesThroughExchange(t *testing.T) {
	queue := r.bound(t)
	withSlash := "answers/" + queue
	if _, err := r.channel(t).QueueDeclare(withSlash, false, false, true, false, nil); err != nil {
		t.Fatal(err)
	}
	replyTo := func(address string) *sdk.Message {
		return messageWith(t, "x", map[string]string{"queue.reply_to": address})
	}
	port := r.sender(t, "amqp", map[string]any{"queue": queue, "reply_addresses": []string{"amq.*", "amq.topic/*", "answers/*", "/*"}})
	mustRefuse(t, port, replyTo("amq.direct/payments"), `add "amq.direct/*"`)
	mustRefuse(t, port, replyTo("amq.topic/unbound"), "no queue is bound")
	mustRefuse(t, port, replyTo("answers/missing"), `exchange "answers"`)
	for _, address := range []string{"amq.topic/" + queue, "/" + queue, withSlash} {
		mustSend(t, port, replyTo(address))
	}
	for queue, want := range map[string]int{queue: 2, withSlash: 1} {
		if got := len(r.messages(t, queue)); got != want {
			t.Errorf("%s has %d replies, want %d", queue, got, want)
		}
	}
}
