package brokers

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func startMappingFlow(t *testing.T, nodes int, k *servers.Kafka, deployment string) flow {
	t.Helper()
	c := testcluster.Start(t, nodes, testcluster.Adapters(t, "file", "queue", "steps"))
	return deployFlow(t, c, k.Properties(), deployment)
}

func TestKafkaRecordsInBulkKeepTheirIdentity(t *testing.T) {
	testcluster.Reserve(t)
	k := servers.StartKafka(t, 1)
	k.CreateTopic(t, "in", 5, nil)
	k.CreateTopic(t, "out", 5, nil)
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue", "steps"))
	// A running adapter would learn the name only at the next renewal of the test's long lease.
	c.CLI(t, c.Nodes[0]).AwaitSuccess("cluster", "set", "masking.names=X-Pin")
	deployFlow(t, c, k.Properties(), `
receive_locations:
  in:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: in, consumer: fairlead, batch: {format: records, wait: 100ms}}
    steps: [{step: transform, with: {program: '.headers.seen = "yes"'}}]
    to: [out]
send_ports:
  out: {host: main, adapter: queue, endpoint: {BROKER, topic: out, split: {format: records}}}
`)
	headers := []servers.RawKafkaHeader{
		{Name: "binary", Value: []byte{0xff, 0}}, {Name: "empty", Value: []byte{}}, {Name: "null"},
		{Name: "repeated", Value: []byte("2")}, {Name: "repeated", Value: []byte("1")},
	}
	withheld := []servers.RawKafkaHeader{{Name: "X-Pin", Value: []byte("1234")}, {Name: "Fairlead-Redelivered", Value: []byte("true")}}
	for _, key := range [][]byte{[]byte("4711"), []byte("Grüße"), {0, 0, 0, 7}, {0xff}, {}} {
		for _, value := range [][]byte{[]byte("{ \"a\": 1.0, \"a\": \"\\u00fc\\/\" }\r\n"), {0, 0x80, '\n'}, nil, {}, []byte("null")} {
			k.SendRaw(t, "in", servers.RawKafkaRecord{Key: key, Value: value, Headers: slices.Concat(headers, withheld)})
		}
	}
	want := k.ReadRaw(t, "in") // with the partitions that Kafka's own client has chosen
	for i := range want {
		want[i].Headers = append(slices.Clone(headers), servers.RawKafkaHeader{Name: "seen", Value: []byte("yes")})
	}
	var got []servers.RawKafkaRecord
	await.Success(t, testcluster.Timeout, func() error {
		if got = k.ReadRaw(t, "out"); len(got) < len(want) {
			return fmt.Errorf("got %d of %d records", len(got), len(want))
		}
		return nil
	})
	for i := range got {
		got[i].Headers = slices.DeleteFunc(got[i].Headers, func(h servers.RawKafkaHeader) bool { return h.Name == "message-id" })
	}
	byPartition := func(a, b servers.RawKafkaRecord) int { return a.Partition - b.Partition }
	slices.SortStableFunc(got, byPartition)
	slices.SortStableFunc(want, byPartition)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

func TestKafkaRecordsInBulkStayInOrder(t *testing.T) {
	testcluster.Reserve(t)
	k := servers.StartKafka(t, 1)
	k.CreateTopic(t, "in", 3, nil)
	k.CreateTopic(t, "out", 4, nil)
	const deployment = `
receive_locations:
  in:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: in, consumer: fairlead, batch: {format: records, messages: 10, wait: 100ms}}
    steps: [{step: transform, with: {program: 'if .value == "%s" then error("refused") end'}}]
    to: [out]
send_ports:
  out: {host: main, adapter: queue, endpoint: {BROKER, topic: out, split: {format: records}}}
`
	f := startMappingFlow(t, 3, k, fmt.Sprintf(deployment, "none"))
	sent := 0
	feed := func() {
		k.Send(t, "in", keyed(numbered(sent, 1000))...)
		sent += 1000
	}
	for range 2 {
		f.feedUntilBusy(t, "in", feed)
		f.killOwner(t)
	}
	awaitOnce(t, "out", sent, valuesOf(t, k, "out"))

	deployFlow(t, f.Cluster, k.Properties(), fmt.Sprintf(deployment, numbered(sent, 1)[0]))
	before := sent
	feed()
	cli := f.CLI(t, f.Nodes[0])
	cli.AwaitOutput("(offset ", "message", "list", "--state", "suspended", "-o", "json")
	f.killOwner(t)
	feed()
	heldKey := keyed(numbered(before, 1))[0].Key
	otherKeys := keysOfOtherPartitions(t, k, heldKey)
	await.Success(t, testcluster.Timeout, func() error {
		n := 0
		for _, r := range k.Read(t, "out") {
			if slices.Contains(otherKeys, r.Key) {
				n++
			}
		}
		if want := sent / 10 * len(otherKeys); n != want {
			return fmt.Errorf("the other partitions have delivered %d of %d records", n, want)
		}
		return nil
	})

	deployFlow(t, f.Cluster, k.Properties(), fmt.Sprintf(deployment, "none"))
	cli.AwaitSuccess("message", "resume", "--location", "in", "--all", "--yes")
	awaitOnce(t, "out", sent, valuesOf(t, k, "out"))
	checkKeyOrder(t, k.Read(t, "out"))
}

// keysOfOtherPartitions returns the keys in the topic "in" that do not share a partition with key.
func keysOfOtherPartitions(t *testing.T, k *servers.Kafka, key string) (others []string) {
	t.Helper()
	partitions := map[string]int{}
	for _, r := range k.ReadRaw(t, "in") {
		partitions[string(r.Key)] = r.Partition
	}
	for other, partition := range partitions {
		if partition != partitions[key] {
			others = append(others, other)
		}
	}
	return others
}
