package kafka_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func splitter(t testing.TB, k *queuetest.Kafka, more map[string]any) sdk.Sink {
	t.Helper()
	properties := k.Properties(map[string]any{"split": map[string]any{}})
	for name, value := range more {
		properties[name] = value
	}
	s := queuetest.OpenSink(t, properties)
	t.Cleanup(func() { s.Close() })
	return s
}

// visible returns what a read_committed consumer sees, sorted by partition.
func visible(t testing.TB, k *queuetest.Kafka) (all []*kgo.Record) {
	t.Helper()
	ends := map[int32]int64{}
	for _, p := range k.PartitionInfos("orders") {
		if p.HighWatermark > 0 {
			ends[p.Partition] = p.HighWatermark
		}
	}
	// The last offset may be a transaction marker.
	c := k.Client(t, kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), queuetest.WaitTimeout)
	defer cancel()
	for len(ends) > 0 {
		fetched := c.PollFetches(ctx)
		if ctx.Err() != nil {
			t.Fatalf("partitions %v have open transactions", ends)
		}
		for _, r := range fetched.Records() {
			if !r.Attrs.IsControl() {
				all = append(all, r)
			}
			if r.Offset+1 >= ends[r.Partition] {
				delete(ends, r.Partition)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *kgo.Record) int { return int(a.Partition - b.Partition) })
	return all
}

func valuesOf(records []*kgo.Record) string {
	var values []string
	for _, r := range records {
		values = append(values, string(r.Value))
	}
	return strings.Join(values, "|")
}

func TestSplitSendsSeveralRecords(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 4, "orders")
	s := splitter(t, k, nil)
	m := queuetest.Message(uuid.NewString(), "a\nb\n\nc\n")
	m.Context = map[string]string{"queue.header.kind": "order"}
	if err := s.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	got := visible(t, k)
	if valuesOf(got) != "a|b||c" {
		t.Fatalf("the topic has %q", valuesOf(got))
	}
	if _, answer := m.Answer(); answer != fmt.Sprintf("committed; first record at partition %d, offset %d", got[0].Partition, got[0].Offset) {
		t.Errorf("reported %q, want the place of the first record", answer)
	}
	for i, r := range got {
		headers := map[string]string{}
		for _, h := range r.Headers {
			headers[h.Key] = string(h.Value)
		}
		if want := fmt.Sprintf("%s/%d", m.ID, i+1); headers["message-id"] != want || headers["kind"] != "order" || r.Partition != got[0].Partition {
			t.Errorf("record %d has headers %v in partition %d, want ID %s in partition %d", i, headers, r.Partition, want, got[0].Partition)
		}
	}
}

// Concurrent messages share transactions. A message with an oversized record is rejected, and
// the others arrive.
func TestMessagesShareTransactions(t *testing.T) {
	k := queuetest.NewKafka(t, 4, "orders")
	s := splitter(t, k, nil)
	var transactions atomic.Int32
	k.ControlKey(int16(kmsg.EndTxn), func(kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		transactions.Add(1)
		return nil, nil, false
	})
	var wg sync.WaitGroup
	for i := range 40 {
		wg.Go(func() {
			text := fmt.Sprintf("%d\n%d\n", i, i)
			if i == 20 {
				text = "x\n" + strings.Repeat("x", 9<<20)
			}
			err := s.Send(t.Context(), queuetest.Message(uuid.NewString(), text))
			if refused := sdk.IsPermanent(err) && strings.Contains(err.Error(), "record 2 of 2"); refused != (i == 20) || err != nil && !refused {
				t.Errorf("message %d: %v", i, err)
			}
		})
	}
	wg.Wait()
	if got := visible(t, k); len(got) != 78 || strings.Contains(valuesOf(got), "x") {
		t.Errorf("%d records arrived, want 78: %s", len(got), valuesOf(got))
	}
	if n := transactions.Load(); n >= 39 {
		t.Errorf("%d transactions for 39 messages", n)
	}
}

// If a transaction fails before the commit, the error shows that the message did not arrive. The
// next attempt ends the open transaction.
func TestFailedTransactionLeavesNoRecords(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	s := splitter(t, k, nil)
	produced := 0
	k.ControlKey(int16(kmsg.Produce), func(r kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		if produced++; produced != 2 {
			return nil, nil, false
		}
		answer := r.ResponseKind().(*kmsg.ProduceResponse)
		for _, t := range r.(*kmsg.ProduceRequest).Topics {
			topic := kmsg.NewProduceResponseTopic()
			topic.Topic, topic.TopicID = t.Topic, t.TopicID
			for _, p := range t.Partitions {
				one := kmsg.NewProduceResponseTopicPartition()
				one.Partition, one.ErrorCode = p.Partition, kerr.InvalidRecord.Code
				topic.Partitions = append(topic.Partitions, one)
			}
			answer.Topics = append(answer.Topics, topic)
		}
		return answer, nil, true
	})
	large := strings.Repeat("x", 5<<20)
	if err := s.Send(t.Context(), queuetest.Message(uuid.NewString(), large+"\n"+large)); !sdk.IsPermanent(err) {
		t.Errorf("a record that the topic refuses: %v, want Permanent", err)
	}
	if got := visible(t, k); len(got) != 0 {
		t.Errorf("%d records of a message that was refused", len(got))
	}
	if err := s.Send(t.Context(), queuetest.Message(uuid.NewString(), "a\nb")); err != nil {
		t.Fatal(err)
	}
	k.Down(t)
	if err := s.Send(t.Context(), queuetest.Message(uuid.NewString(), "c\nd")); !sdk.IsDisconnected(err) {
		t.Errorf("without a broker: %v, want Disconnected", err)
	}
	k.Up(t)
	await.Until(t, "the broker to be used again", func() bool { return s.Send(t.Context(), queuetest.Message(uuid.NewString(), "e\nf")) == nil })
	if got := valuesOf(visible(t, k)); got != "a|b|e|f" {
		t.Errorf("the topic has %q, want a|b|e|f", got)
	}
}

// If the commit gets no response, the message may have arrived.
func TestUnconfirmedCommitIsInDoubt(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	s := splitter(t, k, nil)
	k.ControlKey(int16(kmsg.EndTxn), func(kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		k.SleepControl(func() { <-t.Context().Done() })
		return nil, nil, false
	})
	err := s.Send(t.Context(), queuetest.Message(uuid.NewString(), "a\nb"))
	if err == nil || sdk.IsPermanent(err) || sdk.IsDisconnected(err) || sdk.IsBusy(err) {
		t.Errorf("got %v, want an error that leaves the message in doubt", err)
	}
}

// probe calls Probe on a new port with the given epoch.
func probe(t *testing.T, k *queuetest.Kafka, epoch uint64, more map[string]any, m *sdk.Message) sdk.Arrival {
	t.Helper()
	env := queuetest.QuietEnv
	env.Epoch = epoch
	s := queuetest.OpenSinkAs(t, env, k.Properties(more))
	defer s.Close()
	answer, err := s.(sdk.Prober).Probe(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

func TestKafkaProbe(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 3, "orders")
	split := map[string]any{"split": map[string]any{}}
	for name, c := range map[string]struct {
		more   map[string]any
		epoch  uint64
		absent sdk.Arrival
	}{
		"whole":                {nil, 1, sdk.Unknown},
		"split":                {split, 1, sdk.Absent},
		"split, on every node": {split, 0, sdk.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			s := queuetest.OpenSink(t, k.Properties(c.more))
			defer s.Close()
			sent, other := queuetest.Message(queuetest.NewID(t), "a\nb"), queuetest.Message(queuetest.NewID(t), "a\nb")
			if got := probe(t, k, c.epoch, c.more, other); got != c.absent {
				t.Errorf("before anything was sent: %v, want %v", got, c.absent)
			}
			if err := s.Send(t.Context(), sent); err != nil {
				t.Fatal(err)
			}
			address, confirmed := sent.Answer()
			sent.ReportAnswer("", "")
			if got := probe(t, k, c.epoch, c.more, sent); got != sdk.Arrived {
				t.Errorf("a message that was sent: %v", got)
			}
			if _, found := sent.Answer(); !strings.HasSuffix(address, ", topic orders") || found == "" || !strings.HasSuffix(confirmed, found) {
				t.Errorf("the send reported %q and %q, and the probe %q; want the same place", address, confirmed, found)
			}
			if got := probe(t, k, c.epoch, c.more, other); got != c.absent {
				t.Errorf("a message that was not sent: %v, want %v", got, c.absent)
			}
		})
	}
	deleteAll(t, k)
	if got := probe(t, k, 1, split, queuetest.Message(queuetest.NewID(t), "")); got != sdk.Unknown {
		t.Errorf("after records were removed: %v, want Unknown", got)
	}
}

// deleteAll deletes the records of all partitions, as retention would.
func deleteAll(t *testing.T, k *queuetest.Kafka) {
	t.Helper()
	c := k.Client(t)
	defer c.Close()
	r, topic := kmsg.NewPtrDeleteRecordsRequest(), kmsg.NewDeleteRecordsRequestTopic()
	topic.Topic = "orders"
	for _, p := range k.PartitionInfos("orders") {
		one := kmsg.NewDeleteRecordsRequestTopicPartition()
		one.Partition, one.Offset = p.Partition, -1
		topic.Partitions = append(topic.Partitions, one)
	}
	r.Topics = append(r.Topics, topic)
	if _, err := r.RequestWith(t.Context(), c); err != nil {
		t.Fatal(err)
	}
}

// An owner dies before committing a transaction. The next owner aborts it and knows that the
// message did not arrive.
func TestNextOwnerAbortsOpenTransaction(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	c := k.Client(t, kgo.TransactionalID("fairlead--test"))
	if err := c.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	m := queuetest.Message(queuetest.NewID(t), "a\nb")
	left := &kgo.Record{Topic: "orders", Value: []byte("a"), Headers: []kgo.RecordHeader{{Key: "message-id", Value: []byte(m.ID + "/1")}}}
	if err := c.ProduceSync(t.Context(), left).FirstErr(); err != nil {
		t.Fatal(err)
	}
	c.Close()
	if got := probe(t, k, 2, map[string]any{"split": map[string]any{}}, m); got != sdk.Absent {
		t.Errorf("got %v, want Absent", got)
	}
	if got := visible(t, k); len(got) != 0 {
		t.Errorf("%d records are visible", len(got))
	}
}
