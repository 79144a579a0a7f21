package brokers

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// keyed gives each body one of ten keys.
func keyed(bodies []string) (records []servers.KafkaRecord) {
	for _, body := range bodies {
		records = append(records, servers.KafkaRecord{Key: body[len(body)-1:], Value: body})
	}
	return records
}

func valuesOf(t *testing.T, k *servers.Kafka, topic string) func() []string {
	return func() (values []string) {
		for _, r := range k.Read(t, topic) {
			values = append(values, r.Value)
		}
		return values
	}
}

func awaitCommitted(t *testing.T, k *servers.Kafka, want int, groups ...string) {
	t.Helper()
	for _, group := range groups {
		await.Success(t, testcluster.Timeout, func() error {
			if got := k.Committed(t, group); got != want {
				return fmt.Errorf("group %s has committed %d of %d records", group, got, want)
			}
			return nil
		})
	}
}

// checkKeyOrder allows a record to be repeated, but not after a newer one with its key.
func checkKeyOrder(t *testing.T, records []servers.KafkaRecord) {
	t.Helper()
	latest := map[string]string{}
	for _, r := range records {
		if r.Value < latest[r.Key] {
			t.Errorf("key %s: %s arrived after %s", r.Key, r.Value, latest[r.Key])
		}
		latest[r.Key] = r.Value
	}
}

func TestKafkaRoundTrip(t *testing.T) {
	testcluster.Reserve(t)
	k := servers.StartKafka(t, 1)
	k.CreateTopic(t, "in", 1, nil)
	k.CreateTopic(t, "out", 1, nil)
	startFlow(t, 1, k.Properties(), `
receive_locations:
  in: {host: main, adapter: queue, endpoint: {BROKER, topic: in, consumer: fairlead}, to: [out]}
send_ports:
  out: {host: main, adapter: queue, endpoint: {BROKER, topic: out}}
`)
	k.Send(t, "in", servers.KafkaRecord{Key: "4711", Value: "Grüße", Headers: map[string]string{"region": "north"}})
	awaitCommitted(t, k, 1, "fairlead")
	var got []string
	for _, r := range k.Read(t, "out") {
		got = append(got, r.Key, r.Value, r.Headers["region"])
	}
	if want := []string{"4711", "Grüße", "north"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestKafkaReplayHasNoHoles(t *testing.T) {
	const sent = 100
	testcluster.Reserve(t)
	k := servers.StartKafka(t, 1)
	locations := []string{"member", "standalone", "batched", "shared"}
	for _, topic := range append([]string{"in"}, locations...) {
		k.CreateTopic(t, topic, 3, nil)
	}
	f := startFlow(t, 1, k.Properties(), `
receive_locations:
  member: {host: main, adapter: queue, endpoint: {BROKER, topic: in, consumer: member}, to: [to-member]}
  standalone: {host: main, adapter: queue, endpoint: {BROKER, topic: in, consumer: standalone, partitions: all}, to: [to-standalone]}
  batched: {host: main, adapter: queue, endpoint: {BROKER, topic: in, consumer: batched, batch: {messages: 10}}, to: [to-batched]}
  shared: {host: everywhere, adapter: queue, endpoint: {BROKER, topic: in, consumer: shared}, to: [to-shared]}
send_ports:
  to-member: {host: main, adapter: queue, endpoint: {BROKER, topic: member}}
  to-standalone: {host: main, adapter: queue, endpoint: {BROKER, topic: standalone}}
  to-batched: {host: main, adapter: queue, endpoint: {BROKER, topic: batched, split: {}}}
  to-shared: {host: main, adapter: queue, endpoint: {BROKER, topic: shared}}
`)
	k.Send(t, "in", keyed(numbered(0, sent))...)
	awaitCommitted(t, k, sent, locations...)
	cli := f.CLI(t, f.Nodes[0])
	for _, name := range locations {
		for copies := 2; copies <= 3; copies++ {
			cli.Run("location", "stop", name)
			k.Rewind(t, "in", name)
			cli.Run("location", "start", name)
			awaitCommitted(t, k, sent, name)
			want := slices.Repeat(numbered(0, sent), copies)
			slices.Sort(want)
			await.Success(t, await.Limit, func() error { // a transaction becomes visible after its commit
				got := valuesOf(t, k, name)()
				slices.Sort(got)
				if !slices.Equal(got, want) {
					return fmt.Errorf("%s: got %d records, want %d copies each of %d", name, len(got), copies, sent)
				}
				return nil
			})
		}
	}
}

func TestKafkaLosesNothingWhenOwnersAndLeadersAreKilled(t *testing.T) {
	solo.Require(t) // seven servers
	k := servers.StartKafka(t, 3)
	locations := []string{"member", "standalone", "batched"}
	for _, topic := range append([]string{"in"}, locations...) {
		k.CreateTopic(t, topic, 3, nil)
	}
	f := startFlow(t, 3, k.Properties(), `
receive_locations:
  member: {host: main, adapter: queue, endpoint: {BROKER, topic: in, consumer: member}, to: [to-member, folder]}
  standalone: {host: main, adapter: queue, endpoint: {BROKER, topic: in, consumer: standalone, partitions: all}, to: [to-standalone]}
  batched: {host: main, adapter: queue, endpoint: {BROKER, topic: in, consumer: batched, batch: {messages: 10}}, to: [to-batched]}
send_ports:
  folder: {host: main, adapter: file, endpoint: {FOLDER}}
  to-member: {host: main, adapter: queue, endpoint: {BROKER, topic: member}}
  to-standalone: {host: main, adapter: queue, endpoint: {BROKER, topic: standalone, sasl_mechanism: SCRAM-SHA-256}}
  to-batched: {host: main, adapter: queue, endpoint: {BROKER, topic: batched, split: {}}}
`)
	sent := 0
	feed := func() {
		k.Send(t, "in", keyed(numbered(sent, 200))...)
		sent += 200
	}
	feed()
	awaitCommitted(t, k, sent, locations...)
	for _, name := range locations {
		f.feedUntilBusy(t, name, feed)
		f.killOwner(t)
		awaitCommitted(t, k, sent, locations...)

		leader := k.Leader(t, name)
		f.feedUntilBusy(t, name, feed)
		leader.Kill(t)
		feed()
		awaitCommitted(t, k, sent, locations...) // with two brokers
		leader.Restart(t)
		k.AwaitInSync(t)
	}

	awaitOnce(t, "the folder", sent, func() []string { return f.lines(t) })
	awaitOnce(t, "batched", sent, valuesOf(t, k, "batched"))
	for _, name := range []string{"member", "standalone"} {
		duplicates := awaitAll(t, name, sent, valuesOf(t, k, name))
		if reported := f.reportedDuplicates(t, "to-"+name); duplicates > reported {
			t.Errorf("%s has %d duplicates, but only %d were reported", name, duplicates, reported)
		}
		checkKeyOrder(t, k.Read(t, name))
	}
}
