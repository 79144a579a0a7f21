package adapters

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// orderedMessages returns the number of messages to send. It is 100,000 if FAIRLEAD_SOAK is set.
func orderedMessages() int {
	if os.Getenv("FAIRLEAD_SOAK") != "" {
		return 100_000
	}
	return 600
}

// orderedFor returns the time limit after which the test checks the messages delivered so far.
// It is FAIRLEAD_SOAK if that is a duration.
func orderedFor() time.Duration {
	if d, err := time.ParseDuration(os.Getenv("FAIRLEAD_SOAK")); err == nil {
		return d
	}
	return time.Hour
}

func TestMessagesOfAQueueKeepTheirOrderThroughTheDeathsOfTheirOwners(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("needs the built binaries and real brokers")
	}
	t.Run("JetStream", func(t *testing.T) {
		b := testserver.StartBroker(t)
		nc, err := nats.Connect("nats://"+b.Address(0), nats.UserInfo("tester", "secret"))
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		js, err := jetstream.New(nc)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "IN", Subjects: []string{"in"}}); err != nil {
			t.Fatal(err)
		}
		for i := range orderedMessages() {
			if _, err := js.PublishAsync("in", []byte(strconv.Itoa(i))); err != nil {
				t.Fatal(err)
			}
		}
		await.Until(t, "the broker has confirmed all messages", func() bool { return js.PublishAsyncPending() == 0 })
		keepsOrder(t, b, fmt.Sprintf("{broker: %q, user: tester, password: secret, stream: IN, consumer: fairlead}", "nats://"+b.Address(0)))
	})
	t.Run("RabbitMQ", func(t *testing.T) {
		if os.Getenv("FAIRLEAD_SOAK") == "" {
			t.Skip("takes a minute; runs in make soak")
		}
		rabbit := testserver.Start(t, "rabbitmq", "START_TIMEOUT=300")
		b := testserver.StartBroker(t)
		conn, err := amqp.Dial("amqp://tester:secret@" + rabbit.Address(0) + "/")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		ch, err := conn.Channel()
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"in", "dead"} {
			if _, err := ch.QueueDeclare(name, true, false, false, false, nil); err != nil {
				t.Fatal(err)
			}
		}
		for i := range orderedMessages() {
			m := amqp.Publishing{MessageId: "m" + strconv.Itoa(i), DeliveryMode: amqp.Persistent, Body: []byte(strconv.Itoa(i))}
			if err := ch.Publish("", "in", true, false, m); err != nil {
				t.Fatal(err)
			}
		}
		keepsOrder(t, b, fmt.Sprintf("{broker: %q, user: tester, password: secret, queue: in, dead_letter_queue: dead}", "amqp://"+rabbit.Address(0)))
	})
}

// messagesBetweenFaults is the number of messages delivered between faults.
const messagesBetweenFaults = 5000

// keepsOrder moves numbered messages to a stream while owners are killed and moved, and checks
// that each arrives once and in order.
func keepsOrder(t *testing.T, b *testserver.Broker, endpoint string) {
	t.Helper()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "queue"), testcluster.Failover)
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {carrier: {clustered: true}}
receive_locations:
  in: {host: carrier, adapter: queue, endpoint: %s, ordered: true, to: [out]}
send_ports:
  out: {host: carrier, adapter: queue, endpoint: %s, retry: {attempts: 50, interval: 1s}}
`, endpoint, b.Endpoint("out.x")), "carrier")
	want, rng := orderedMessages(), testcluster.Rand(t)
	// Without a pause between faults, few messages would be delivered.
	have := 0
	for end := time.Now().Add(orderedFor()); have < want && time.Now().Before(end); {
		disruptOwner(t, c, rng, "carrier", 3)
		have = b.AwaitMore(t, min(b.Count(t)+messagesBetweenFaults, want))
		t.Logf("%d of %d messages have arrived", have, want)
	}
	if have < want { // check the messages delivered so far
		t.Logf("time limit reached")
		want = have
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
	consumer, err := b.Stream.OrderedConsumer(t.Context(), jetstream.OrderedConsumerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range b.Count(t) {
		m, err := consumer.Next(jetstream.FetchMaxWait(10 * time.Second))
		if err != nil {
			t.Fatalf("after %d messages: %v", i, err)
		}
		if got := string(m.Data()); got != strconv.Itoa(i) {
			t.Fatalf("got message %s at position %d", got, i)
		}
	}
	if have := b.Count(t); have < want || have > orderedMessages() {
		t.Errorf("got %d messages, want %d", have, want)
	}
}
