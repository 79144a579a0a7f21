package integration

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
		b := startBroker(t)
		nc, err := nats.Connect("nats://"+b.addr(), nats.UserInfo("tester", "secret"))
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
		keepsOrder(t, b, fmt.Sprintf("{broker: %q, user: tester, password: secret, stream: IN, consumer: fairlead, ack_wait: 5s}", "nats://"+b.addr()))
	})
	t.Run("RabbitMQ", func(t *testing.T) {
		if os.Getenv("FAIRLEAD_SOAK") == "" {
			t.Skip("takes a minute; runs in make soak")
		}
		rabbit := startServer(t, "rabbitmq", "START_TIMEOUT=300")
		b := startBroker(t)
		conn, err := amqp.Dial("amqp://tester:secret@" + rabbit.addr() + "/")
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
		keepsOrder(t, b, fmt.Sprintf("{broker: %q, user: tester, password: secret, queue: in, dead_letter_queue: dead}", "amqp://"+rabbit.addr()))
	})
}

// messagesBetweenFaults is the number of messages delivered between faults.
const messagesBetweenFaults = 5000

// awaitMore waits for want messages, for as long as messages keep arriving.
func (b *broker) awaitMore(t *testing.T, want int) (have int) {
	t.Helper()
	for have = b.count(t); have < want; {
		before := have
		await.Success(t, time.Minute, func() error {
			if have = b.count(t); have == before {
				return fmt.Errorf("%d of %d messages arrived, then delivery stalled", have, want)
			}
			return nil
		})
	}
	return have
}

// keepsOrder moves numbered messages to a stream while owners are killed and moved, and checks
// that each arrives once and in order.
func keepsOrder(t *testing.T, b *broker, endpoint string) {
	t.Helper()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "queue"), testcluster.Failover)
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {carrier: {clustered: true}}
receive_locations:
  in: {host: carrier, adapter: queue, endpoint: %s, ordered: true, to: [out]}
send_ports:
  out: {host: carrier, adapter: queue, endpoint: %s, retry: {attempts: 50, interval: 1s}}
`, endpoint, b.port("out.x")), "carrier")
	want, rng := orderedMessages(), testcluster.Rand(t)
	// After each kill, the broker withholds the in-flight message for ack_wait. Without a pause
	// between faults, few messages would be delivered.
	have := 0
	for end := time.Now().Add(orderedFor()); have < want && time.Now().Before(end); {
		disruptOwner(t, c, rng, "carrier", 3)
		have = b.awaitMore(t, min(b.count(t)+messagesBetweenFaults, want))
		t.Logf("%d of %d messages have arrived", have, want)
	}
	if have < want { // check the messages delivered so far
		t.Logf("time limit reached")
		want = have
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
	consumer, err := b.stream.OrderedConsumer(t.Context(), jetstream.OrderedConsumerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range b.count(t) {
		m, err := consumer.Next(jetstream.FetchMaxWait(10 * time.Second))
		if err != nil {
			t.Fatalf("after %d messages: %v", i, err)
		}
		if got := string(m.Data()); got != strconv.Itoa(i) {
			t.Fatalf("got message %s at position %d", got, i)
		}
	}
	if have := b.count(t); have < want || have > orderedMessages() {
		t.Errorf("got %d messages, want %d", have, want)
	}
}
