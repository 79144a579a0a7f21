package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// kafkaPartitions is the number of partitions per topic.
const kafkaPartitions = 4

// BenchmarkKafkaToKafka moves messages between two topics, as BenchmarkQueueToQueue does for
// JetStream. The broker is franz-go's in-process kfake, which keeps messages in memory, so the
// ratio reflects the clients more than Kafka. The plain loop produces what it polled and then
// commits the offsets. In batch mode, the adapter handles as many records at a time as the loop,
// and writes them as separate records.
func BenchmarkKafkaToKafka(b *testing.B) {
	single, batch := fmt.Sprintf("prefetch: %d", queueWindow), fmt.Sprintf("batch: {messages: %d, wait: 5ms}", queueWindow)
	for _, way := range []struct {
		name, delivery, receive, send string
		messages                      int // per round
	}{
		{"exactly-once", "exactly-once", single, "", queueMessages},
		{"at-least-once", "at-least-once", single, "", queueMessages},
		{"by-batches/exactly-once", "exactly-once", batch, "split: {}", 5 * queueMessages},
		{"by-batches/at-least-once", "at-least-once", batch, "split: {}", 5 * queueMessages},
	} {
		b.Run(way.name, func(b *testing.B) {
			q := newKafkaBench(b, way.delivery, way.receive, way.send)
			var ours, plain []float64
			var used processorTime
			for b.Loop() {
				for range queueRounds {
					plain = append(plain, q.carry(b, way.messages, "plain-in", "plain-out").Seconds())
					before := processorTimeOf(b, q.node)
					ours = append(ours, q.carry(b, way.messages, "in", "out").Seconds())
					used = used.plus(processorTimeOf(b, q.node).minus(before))
				}
			}
			slices.Sort(ours)
			slices.Sort(plain)
			o, p := ours[len(ours)/2], plain[len(plain)/2]
			b.ReportMetric(float64(way.messages)/o, "msgs/s")
			b.ReportMetric(float64(way.messages)/p, "plain-msgs/s")
			b.ReportMetric(p/o, "ratio-to-plain")
			used.report(b, len(ours)*way.messages)
			b.ReportMetric(0, "ns/op")
		})
	}
}

// kafkaOrders are messages of queueSize bytes that compress like real ones: Kafka's clients compress.
var kafkaOrders = func() (all [1000][]byte) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range all {
		order := []byte(`{"orders":[`)
		for len(order) < queueSize {
			order = fmt.Appendf(order, `{"id":"%016x","amount":%d.%02d,"currency":"EUR","account":"DE%020d"},`,
				random.Uint64(), random.IntN(10_000), random.IntN(100), random.Uint64())
		}
		all[i] = order[:queueSize]
	}
	return all
}()

// kafkaBench is a broker with four topics: two for Fairlead and two for the plain loop.
type kafkaBench struct {
	*kfake.Cluster
	producer *kgo.Client
	node     *cluster.Node
}

// newKafkaBench takes extra properties for the location and the port.
func newKafkaBench(b *testing.B, delivery, receive, send string) *kafkaBench {
	b.Helper()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(kafkaPartitions, "plain-in", "plain-out", "in", "out"))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(broker.Close)
	q := &kafkaBench{Cluster: broker, producer: kafkaClient(b, broker)}
	ctx, cancel := context.WithCancel(context.Background())
	var loop sync.WaitGroup
	in := kafkaClient(b, broker, kgo.ConsumerGroup("plain"), kgo.ConsumeTopics("plain-in"), kgo.DisableAutoCommit())
	loop.Go(func() { copyRecords(ctx, b, in, q.producer) })
	b.Cleanup(func() { cancel(); loop.Wait() })
	c := testcluster.Start(b, 1)
	q.node = c.Nodes[0]
	c.MustDeploy(b, fmt.Sprintf(`
hosts:
  carrier: {clustered: true}
receive_locations:
  in:
    host: carrier
    adapter: queue
    endpoint: {broker: %[1]q, topic: in, consumer: fairlead, %[4]s}
    max_in_flight: %[2]d
    delivery: %[3]s
    track: none
    to: [out]
send_ports:
  out:
    host: carrier
    adapter: queue
    max_in_flight: %[2]d
    endpoint: {broker: %[1]q, topic: out, %[5]s}
`, "kafka://"+broker.ListenAddrs()[0], queueWindow, delivery, receive, send), "carrier")
	return q
}

func kafkaClient(b *testing.B, broker *kfake.Cluster, opts ...kgo.Opt) *kgo.Client {
	b.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(broker.ListenAddrs()...))...)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(c.Close)
	return c
}

// copyRecords holds as many messages at a time as the adapter does.
func copyRecords(ctx context.Context, b *testing.B, in, out *kgo.Client) {
	for {
		fetched := in.PollRecords(ctx, queueWindow)
		if ctx.Err() != nil {
			return
		}
		records := fetched.Records()
		copies := make([]*kgo.Record, len(records))
		for i, r := range records {
			copies[i] = &kgo.Record{Topic: "plain-out", Value: r.Value}
		}
		if err := out.ProduceSync(ctx, copies...).FirstErr(); err != nil && ctx.Err() == nil {
			b.Error(err)
			return
		}
		if err := in.CommitRecords(ctx, records...); err != nil && ctx.Err() == nil {
			b.Error(err)
			return
		}
	}
}

// stored counts the messages in a topic, including transaction markers (under 1%).
func (q *kafkaBench) stored(topic string) (n int64) {
	for _, p := range q.PartitionInfos(topic) {
		n += p.HighWatermark
	}
	return n
}

// carry returns the time from the first message in one topic to the last message in the other.
func (q *kafkaBench) carry(b *testing.B, messages int, from, to string) time.Duration {
	b.Helper()
	want := q.stored(to) + int64(messages)
	began := time.Now()
	for i := range messages {
		q.producer.Produce(context.Background(), &kgo.Record{Topic: from, Value: kafkaOrders[i%len(kafkaOrders)]}, func(_ *kgo.Record, err error) {
			if err != nil {
				b.Error(err)
			}
		})
	}
	await.Success(b, 3*time.Minute, func() error {
		if left := want - q.stored(to); left > 0 {
			return fmt.Errorf("%d messages are not there yet", left)
		}
		return nil
	})
	return time.Since(began)
}
