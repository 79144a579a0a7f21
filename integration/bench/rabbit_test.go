package bench

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// BenchmarkRabbitToRabbit carries messages from one queue of RabbitMQ to another, as
// BenchmarkQueueToQueue does with JetStream. The plain loop acknowledges when the broker has
// confirmed the copy; the protocol does not confirm acknowledgements.
func BenchmarkRabbitToRabbit(b *testing.B) {
	for _, delivery := range []string{"exactly-once", "at-least-once"} {
		b.Run(delivery, func(b *testing.B) {
			q := newRabbitBench(b, delivery)
			var ours, plain []float64
			var used processorTime
			for b.Loop() {
				for range queueRounds {
					plain = append(plain, q.carry(b, "plain-in", "plain-out", q.plain).Seconds())
					before := processorTimeOf(b, q.node)
					ours = append(ours, q.carry(b, "in", "out", nil).Seconds())
					used = used.plus(processorTimeOf(b, q.node).minus(before))
				}
			}
			slices.Sort(ours)
			slices.Sort(plain)
			o, p := ours[len(ours)/2], plain[len(plain)/2]
			b.ReportMetric(queueMessages/o, "msgs/s")
			b.ReportMetric(queueMessages/p, "plain-msgs/s")
			b.ReportMetric(p/o, "ratio-to-plain")
			used.report(b, len(ours)*queueMessages)
			b.ReportMetric(0, "ns/op")
		})
	}
}

// processorTime is the CPU time of a node's runtime and of all its adapters.
type processorTime struct{ runtime, adapters time.Duration }

func processorTimeOf(b *testing.B, n *cluster.Node) (used processorTime) {
	b.Helper()
	all, err := n.Processes()
	if err != nil {
		b.Fatal(err)
	}
	for _, p := range all {
		switch p.Part {
		case cluster.Runtime:
			used.runtime += processTime(p.PID)
		case cluster.Plugin:
			used.adapters += processTime(p.PID)
		}
	}
	return used
}

func (u processorTime) plus(other processorTime) processorTime {
	return processorTime{u.runtime + other.runtime, u.adapters + other.adapters}
}

func (u processorTime) minus(other processorTime) processorTime {
	return processorTime{u.runtime - other.runtime, u.adapters - other.adapters}
}

func (u processorTime) report(b *testing.B, messages int) {
	b.ReportMetric(float64(u.runtime.Microseconds())/float64(messages), "runtime-µs/msg")
	b.ReportMetric(float64(u.adapters.Microseconds())/float64(messages), "adapter-µs/msg")
}

// rabbitBench is a broker with four queues: two for Fairlead and two for the plain loop.
type rabbitBench struct {
	node *cluster.Node
	conn *amqp.Connection
	ids  atomic.Int64
}

func newRabbitBench(b *testing.B, delivery string) *rabbitBench {
	b.Helper()
	server := testserver.Start(b, "rabbitmq", "START_TIMEOUT=300")
	conn, err := amqp.Dial("amqp://tester:secret@" + server.Address(0) + "/")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { conn.Close() })
	q := &rabbitBench{conn: conn}
	for _, name := range []string{"plain-in", "plain-out", "in", "out", "dead"} {
		if _, err := q.channel(b).QueueDeclare(name, true, false, false, false, nil); err != nil {
			b.Fatal(err)
		}
	}
	c := testcluster.Start(b, 1)
	q.node = c.Nodes[0]
	c.MustDeploy(b, fmt.Sprintf(`
hosts:
  carrier: {clustered: true}
receive_locations:
  in:
    host: carrier
    adapter: queue
    endpoint: {broker: %[1]q, user: tester, password: secret, queue: in, dead_letter_queue: dead, prefetch: %[2]d}
    max_in_flight: %[2]d
    delivery: %[3]s
    track: none
    to: [out]
send_ports:
  out:
    host: carrier
    adapter: queue
    max_in_flight: %[2]d
    endpoint: {broker: %[1]q, user: tester, password: secret, queue: out}
`, "amqp://"+server.Address(0), queueWindow, delivery), "carrier")
	return q
}

func (q *rabbitBench) channel(b *testing.B) *amqp.Channel {
	b.Helper()
	ch, err := q.conn.Channel()
	if err != nil {
		b.Fatal(err)
	}
	return ch
}

// carry returns the time from the first message in one queue to the last message in the other.
func (q *rabbitBench) carry(b *testing.B, from, to string, way func(b *testing.B, done <-chan struct{})) time.Duration {
	b.Helper()
	ch := q.channel(b)
	defer ch.Close()
	if _, err := ch.QueuePurge(to, false); err != nil {
		b.Fatal(err)
	}
	var loop sync.WaitGroup
	doneCh := make(chan struct{})
	if way != nil {
		loop.Go(func() { way(b, doneCh) })
	}
	began := time.Now()
	content := make([]byte, queueSize)
	for range queueMessages {
		m := amqp.Publishing{MessageId: fmt.Sprint(q.ids.Add(1)), DeliveryMode: amqp.Persistent, Body: content}
		if err := ch.Publish("", from, true, false, m); err != nil {
			b.Fatal(err)
		}
	}
	await.Success(b, 3*time.Minute, func() error {
		out, err := ch.QueueDeclarePassive(to, true, false, false, false, nil)
		if err != nil {
			b.Fatal(err)
		}
		if out.Messages < queueMessages {
			return fmt.Errorf("%d messages are not there yet", queueMessages-out.Messages)
		}
		return nil
	})
	took := time.Since(began)
	close(doneCh)
	loop.Wait()
	return took
}

// plain copies messages with the same window as the adapter.
func (q *rabbitBench) plain(b *testing.B, done <-chan struct{}) {
	in, out := q.channel(b), q.channel(b)
	defer in.Close()
	defer out.Close()
	if err := in.Qos(queueWindow, 0, false); err != nil {
		b.Error(err)
		return
	}
	if err := out.Confirm(false); err != nil {
		b.Error(err)
		return
	}
	deliveries, err := in.Consume("plain-in", "", false, false, false, false, nil)
	if err != nil {
		b.Error(err)
		return
	}
	var workers sync.WaitGroup
	defer workers.Wait()
	for {
		select {
		case <-done:
			return
		case d := <-deliveries:
			confirmed, err := out.PublishWithDeferredConfirm("", "plain-out", true, false, amqp.Publishing{
				MessageId: d.MessageId, DeliveryMode: amqp.Persistent, Body: d.Body,
			})
			if err != nil {
				b.Error(err)
				return
			}
			workers.Go(func() {
				if confirmed.Wait() {
					_ = d.Ack(false)
				}
			})
		}
	}
}
