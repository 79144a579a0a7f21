package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// Records from a topic are batched into files, one per line. The node is killed after it writes
// a partial batch but before it commits the offsets, and more records arrive before it restarts.
// The test also splits a file into records.
func TestKafkaRecordsBecomeLinesOnceThroughTheDeathOfTheirNode(t *testing.T) {
	t.Parallel()
	const some, kills = 10, 3
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders", "lines"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	var refusing atomic.Bool
	settledOffset := refuseOffsets(broker, &refusing)
	files, drop := t.TempDir(), t.TempDir()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue"), testcluster.Failover)
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  orders:
    host: h
    adapter: queue
    endpoint: {broker: %[1]q, topic: orders, consumer: test, partitions: all, batch: {wait: 20ms}}
    to: [files]
  drop: {host: h, adapter: file, endpoint: {directory: %[3]q, stable_for: 0s}, schedule: {every: 100ms}, to: [lines]}
send_ports:
  files: {host: h, adapter: file, endpoint: {directory: %[2]q, name: "{{fairlead.id}}.txt"}}
  lines: {host: h, adapter: queue, endpoint: {broker: %[1]q, topic: lines, split: {}}}
`, "kafka://"+broker.ListenAddrs()[0], files, drop), "h")

	// Records produced together are fetched together, so they form one batch.
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.ProducerLinger(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Close)
	sent := 0
	produce := func() {
		t.Helper()
		records := make([]*kgo.Record, some)
		for i := range records {
			records[i] = &kgo.Record{Topic: "orders", Value: fmt.Appendf(nil, "order %d", sent)}
			sent++
		}
		if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	written := func() error {
		if n := len(linesIn(t, files)); n < sent {
			return fmt.Errorf("%d of %d lines", n, sent)
		}
		return nil
	}
	for range kills {
		refusing.Store(true)
		produce()
		await.Success(t, time.Minute, written)
		if err := c.Nodes[0].Kill(); err != nil {
			t.Fatal(err)
		}
		refusing.Store(false)
		produce()
		if err := c.Nodes[0].Start(); err != nil {
			t.Fatal(err)
		}
		await.Success(t, time.Minute, written)
		// If the broker refused these batches' offsets too, the next batch would wait behind them.
		await.Success(t, time.Minute, func() error {
			if n := settledOffset.Load(); n < int64(sent) {
				return fmt.Errorf("the broker has offset %d of %d", n, sent)
			}
			return nil
		})
	}
	lines := linesIn(t, files)
	slices.Sort(lines)
	if distinct := len(slices.Compact(slices.Clone(lines))); len(lines) != sent || distinct != sent {
		t.Errorf("%d lines, %d of them distinct, want %d", len(lines), distinct, sent)
	}

	if err := testcluster.PutFile(filepath.Join(drop, "a.txt"), []byte("1\n2\n3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	in, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.ConsumeTopics("lines"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(in.Close)
	var got []string
	for len(got) < 3 {
		fetched := in.PollFetches(t.Context())
		if err := fetched.Err(); err != nil {
			t.Fatal(err)
		}
		for _, r := range fetched.Records() {
			got = append(got, string(r.Value))
		}
	}
	if want := []string{"1", "2", "3"}; !slices.Equal(got, want) {
		t.Errorf("records %q, want %q", got, want)
	}
}

// refuseOffsets makes the broker reject offset advances while refusing is set. It still stores
// the commit's metadata. The result holds the last accepted offset.
func refuseOffsets(broker *kfake.Cluster, refusing *atomic.Bool) *atomic.Int64 {
	last := new(atomic.Int64)
	broker.ControlKey(int16(kmsg.OffsetCommit), func(r kmsg.Request) (kmsg.Response, error, bool) {
		broker.KeepControl()
		commit := r.(*kmsg.OffsetCommitRequest)
		at := commit.Topics[0].Partitions[0].Offset
		if !refusing.Load() || at <= last.Load() {
			last.Store(at)
			return nil, nil, false
		}
		answer, topic := commit.ResponseKind().(*kmsg.OffsetCommitResponse), kmsg.NewOffsetCommitResponseTopic()
		topic.Topic, topic.TopicID = commit.Topics[0].Topic, commit.Topics[0].TopicID
		one := kmsg.NewOffsetCommitResponseTopicPartition()
		one.ErrorCode = kerr.RequestTimedOut.Code
		topic.Partitions = append(topic.Partitions, one)
		answer.Topics = append(answer.Topics, topic)
		return answer, nil, true
	})
	return last
}

// linesIn returns the lines of all files that are complete.
func linesIn(t *testing.T, directory string) (lines []string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(directory, "*.txt"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, strings.Split(strings.TrimSuffix(string(content), "\n"), "\n")...)
	}
	return lines
}
