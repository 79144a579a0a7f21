package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

const (
	// queueMessages is the number of messages per round. Each has queueSize bytes.
	queueMessages = 10_000
	queueSize     = 1 << 10
	// queueWindow is the number of messages in flight, for both Fairlead and the plain loop.
	queueWindow = 256
	queueRounds = 3
)

// BenchmarkQueueToQueue moves messages from one stream to another. The plain loop uses the same
// client library and window, and waits for the same two confirmations per message: the publish
// and the acknowledgment. It keeps no state, so after a crash it would republish messages and
// rely on the broker's two-minute deduplication window.
//
// With "defaults", delivery is exactly once and Fairlead is not tuned; the loop keeps its window.
func BenchmarkQueueToQueue(b *testing.B) {
	for _, nodes := range []int{1, 3} {
		run := func(name string, settings queueSettings) {
			b.Run(fmt.Sprintf("nodes-%d/%s", nodes, name), func(b *testing.B) {
				q := newQueueStreams(b)
				q.deploy(b, nodes, q.server.Address(0), settings)
				var others []contender
				if os.Getenv("FAIRLEAD_BASELINE") != "" {
					other := newQueueStreams(b)
					other.deploy(b, nodes, other.server.Address(0), settings, testcluster.Baseline(b))
					others = append(others, contender{"baseline", func() float64 { return queueRate(b, other.ours(b)) }})
				}
				q.compareAndVerify(b, others...)

				// The proxy uses CPU, so round trips are counted in a round that is not timed.
				q = newQueueStreams(b)
				proxy := delayproxy.Start(b, delayproxy.Config{Target: q.server.Address(0)})
				q.deploy(b, nodes, proxy.Address, settings)
				before := proxy.RoundTrips()
				q.ours(b)
				b.ReportMetric(float64(proxy.RoundTrips()-before)/float64(queueRound(b)), "round-trips")
			})
		}
		run("defaults", queueDefaults)
		run("untuned-at-least-once", queueSettings{location: ", delivery: at-least-once"})
		run("exactly-once", queueTuning("delivery: exactly-once"))
		run("at-least-once", queueTuning("delivery: at-least-once"))
	}
}

// queueRound returns the number of messages in a round of a queueBench.
func queueRound(b *testing.B) int { return scaled(b, queueMessages) }

// queueSettings holds additional YAML keys, each with a leading comma.
type queueSettings struct{ location, source, port string }

var queueDefaults queueSettings

// queueTuning selects the plain loop's window, turns history off, and adds a key to the location.
func queueTuning(key string) queueSettings {
	window := fmt.Sprintf(", max_in_flight: %d", queueWindow)
	return queueSettings{window + ", track: none, " + key, fmt.Sprintf(", prefetch: %d", queueWindow), window}
}

// queueBench is a broker with two streams for each contender.
type queueBench struct {
	js       jetstream.JetStream
	streams  map[string]jetstream.Stream
	subjects map[string]string // by stream
	content  []byte            // of each message
	server   *testserver.Server
	cluster  *testcluster.Cluster
	costs    costs
}

func newQueueBench(b *testing.B, nodes int, delivery string, options ...testcluster.Option) *queueBench {
	b.Helper()
	return newQueueBenchWith(b, nodes, "delivery: "+delivery, options...)
}

// newQueueBenchWith adds one line of YAML to the receive location.
func newQueueBenchWith(b *testing.B, nodes int, setting string, options ...testcluster.Option) *queueBench {
	b.Helper()
	q := newQueueStreams(b)
	q.deploy(b, nodes, q.server.Address(0), queueTuning(setting), options...)
	return q
}

func newQueueStreams(b *testing.B) *queueBench {
	b.Helper()
	server := testserver.Start(b, "nats")
	nc, err := nats.Connect("nats://"+server.Address(0), nats.UserInfo("tester", "secret"))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(nc.Close)
	q := &queueBench{server: server, streams: map[string]jetstream.Stream{}, subjects: map[string]string{}, content: make([]byte, queueSize)}
	if q.js, err = jetstream.New(nc, jetstream.WithPublishAsyncMaxPending(queueWindow)); err != nil {
		b.Fatal(err)
	}
	q.createStreams(b, "PLAININ", "PLAINOUT", "IN", "OUT")
	return q
}

func (q *queueBench) createStreams(b *testing.B, names ...string) {
	b.Helper()
	for _, name := range names {
		var err error
		q.subjects[name] = name + ".x"
		q.streams[name], err = q.js.CreateStream(b.Context(), jetstream.StreamConfig{Name: name, Subjects: []string{q.subjects[name]}})
		if err != nil {
			b.Fatal(err)
		}
	}
}

// deploy starts a cluster that reaches the broker at the given address.
func (q *queueBench) deploy(b *testing.B, nodes int, address string, s queueSettings, options ...testcluster.Option) {
	b.Helper()
	q.cluster = testcluster.Start(b, nodes, append([]testcluster.Option{testcluster.Failover, testcluster.Adapters(b, "queue", "steps")}, options...)...)
	q.cluster.MustDeploy(b, fmt.Sprintf(`
hosts:
  carrier: {clustered: true}
receive_locations:
  in: {host: carrier, adapter: queue, endpoint: {%[1]s, stream: IN, consumer: bench%[2]s}, to: [out]%[3]s}
send_ports:
  out: {host: carrier, adapter: queue, endpoint: {%[1]s, stream: OUT, subject: OUT.x}%[4]s}
`, fmt.Sprintf("broker: %q, user: tester, password: secret", "nats://"+address), s.source, s.location, s.port), "carrier")
	q.costs = newCosts(b, q.server, q.cluster)
}

// compareAndVerify is compare with Bento, if it is configured, followed by a check of the output.
func (q *queueBench) compareAndVerify(b *testing.B, others ...contender) {
	outputs := []string{"OUT", "PLAINOUT"}
	if bentoProgram != "" {
		startBentoRelay(b, q)
		others = append(others, contender{"bento", func() float64 { return queueRate(b, q.relay(b, "BENTOIN", "BENTOOUT")) }})
		outputs = append(outputs, "BENTOOUT")
	}
	messages := q.compare(b, others...)
	for _, name := range outputs {
		verifyStream(b, q.streams[name], messages, q.content)
	}
}

// compare alternates between Fairlead, the plain loop and any others. It returns the number of
// messages that each has moved.
func (q *queueBench) compare(b *testing.B, others ...contender) int {
	all := []contender{
		{"fairlead", func() float64 { return queueRate(b, q.ours(b)) }},
		{"plain", func() float64 { return queueRate(b, q.plain(b)) }},
	}
	messages := queueRound(b) * compareRates(b, q.costs, "msgs/s", queueRounds, append(all, others...))
	q.costs.report(b, messages)
	return messages
}

func queueRate(b *testing.B, round time.Duration) float64 {
	return float64(queueRound(b)) / round.Seconds()
}

// fill publishes a round's messages and waits until they are stored.
func (q *queueBench) fill(b *testing.B, stream string) {
	b.Helper()
	for range queueRound(b) {
		if _, err := q.js.PublishAsync(q.subjects[stream], q.content, jetstream.WithStallWait(time.Minute)); err != nil {
			b.Fatal(err)
		}
	}
	select {
	case <-q.js.PublishAsyncComplete():
	case <-time.After(time.Minute):
		b.Fatal("the messages of the round were not stored within a minute")
	}
}

func (q *queueBench) count(b *testing.B, stream string) uint64 {
	b.Helper()
	info, err := q.streams[stream].Info(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return info.State.Msgs
}

// ours returns the time of one round through Fairlead.
func (q *queueBench) ours(b *testing.B) time.Duration { return q.relay(b, "IN", "OUT") }

// relay returns the time from storing the first message in one stream until the other has the last.
func (q *queueBench) relay(b *testing.B, from, to string) time.Duration {
	b.Helper()
	want := q.count(b, to) + uint64(queueRound(b))
	began := time.Now()
	q.fill(b, from)
	await.Success(b, 3*time.Minute, func() error {
		if have := q.count(b, to); have < want {
			return fmt.Errorf("%d messages are not there yet", want-have)
		}
		return nil
	})
	return time.Since(began)
}

// plain measures the same for the plain loop.
func (q *queueBench) plain(b *testing.B) time.Duration {
	b.Helper()
	consumer, err := q.streams["PLAININ"].CreateOrUpdateConsumer(b.Context(), jetstream.ConsumerConfig{
		Durable: "bench", AckPolicy: jetstream.AckExplicitPolicy, MaxAckPending: queueWindow,
	})
	if err != nil {
		b.Fatal(err)
	}
	began := time.Now()
	messages, err := consumer.Messages(jetstream.PullMaxMessages(queueWindow))
	if err != nil {
		b.Fatal(err)
	}
	var left atomic.Int64
	left.Store(int64(queueRound(b)))
	var workers sync.WaitGroup
	for range queueWindow {
		workers.Go(func() {
			for {
				m, err := messages.Next()
				if errors.Is(err, jetstream.ErrMsgIteratorClosed) {
					return
				}
				if err == nil {
					err = q.carry(b.Context(), m)
				}
				if err != nil {
					b.Error(err)
					messages.Stop()
					return
				}
				if left.Add(-1) == 0 {
					messages.Stop()
				}
			}
		})
	}
	q.fill(b, "PLAININ")
	workers.Wait()
	return time.Since(began)
}

func (q *queueBench) carry(ctx context.Context, m jetstream.Msg) error {
	meta, err := m.Metadata()
	if err != nil {
		return err
	}
	out := &nats.Msg{Subject: q.subjects["PLAINOUT"], Data: m.Data(), Header: nats.Header{
		jetstream.MsgIDHeader: []string{fmt.Sprintf("%d:%d", meta.Sequence.Stream, meta.Timestamp.UnixNano())},
	}}
	if _, err := q.js.PublishMsg(ctx, out); err != nil {
		return err
	}
	return m.DoubleAck(ctx)
}
