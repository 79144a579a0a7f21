package main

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

	"github.com/fairlead-io/fairlead/sdk"
)

func (k *kafkaBroker) splitter(t testing.TB, more map[string]any) sdk.Sink {
	t.Helper()
	properties := k.properties(map[string]any{"split": map[string]any{}})
	for name, value := range more {
		properties[name] = value
	}
	s, err := openSink(t.Context(), decode[sendProperties](t, properties), quiet)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// visible returns what a read_committed consumer sees, sorted by partition.
func (k *kafkaBroker) visible(t testing.TB) (all []*kgo.Record) {
	t.Helper()
	ends := map[int32]int64{}
	for _, p := range k.PartitionInfos("orders") {
		if p.HighWatermark > 0 {
			ends[p.Partition] = p.HighWatermark
		}
	}
	// The last offset may be a transaction marker.
	c := k.client(t, kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), waitTimeout)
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
	k := newKafka(t, 4, "orders")
	s := k.splitter(t, nil)
	m := message(uuid.NewString(), "a\nb\n\nc\n")
	m.Context = map[string]string{"queue.header.kind": "order"}
	if err := s.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	got := k.visible(t)
	if valuesOf(got) != "a|b||c" {
		t.Fatalf("the topic has %q", valuesOf(got))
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
	k := newKafka(t, 4, "orders")
	s := k.splitter(t, nil)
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
			err := s.Send(t.Context(), message(uuid.NewString(), text))
			if refused := sdk.IsPermanent(err) && strings.Contains(err.Error(), "record 2 of 2"); refused != (i == 20) || err != nil && !refused {
				t.Errorf("message %d: %v", i, err)
			}
		})
	}
	wg.Wait()
	if got := k.visible(t); len(got) != 78 || strings.Contains(valuesOf(got), "x") {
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
	k := newKafka(t, 1, "orders")
	s := k.splitter(t, nil)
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
	if err := s.Send(t.Context(), message(uuid.NewString(), large+"\n"+large)); !sdk.IsPermanent(err) {
		t.Errorf("a record that the topic refuses: %v, want Permanent", err)
	}
	if got := k.visible(t); len(got) != 0 {
		t.Errorf("%d records of a message that was refused", len(got))
	}
	if err := s.Send(t.Context(), message(uuid.NewString(), "a\nb")); err != nil {
		t.Fatal(err)
	}
	k.down(t)
	if err := s.Send(t.Context(), message(uuid.NewString(), "c\nd")); !sdk.IsDisconnected(err) {
		t.Errorf("without a broker: %v, want Disconnected", err)
	}
	k.up(t)
	waitFor(t, "the broker to be used again", func() bool { return s.Send(t.Context(), message(uuid.NewString(), "e\nf")) == nil })
	if got := valuesOf(k.visible(t)); got != "a|b|e|f" {
		t.Errorf("the topic has %q, want a|b|e|f", got)
	}
}

// If the commit gets no response, the message may have arrived.
func TestUnconfirmedCommitIsInDoubt(t *testing.T) {
	t.Parallel()
	k := newKafka(t, 1, "orders")
	s := k.splitter(t, nil)
	k.ControlKey(int16(kmsg.EndTxn), func(kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		k.SleepControl(func() { <-t.Context().Done() })
		return nil, nil, false
	})
	err := s.Send(t.Context(), message(uuid.NewString(), "a\nb"))
	if err == nil || sdk.IsPermanent(err) || sdk.IsDisconnected(err) || sdk.IsBusy(err) {
		t.Errorf("got %v, want an error that leaves the message in doubt", err)
	}
}

// probe calls Probe on a new port with the given epoch.
func (k *kafkaBroker) probe(t *testing.T, epoch uint64, more map[string]any, m *sdk.Message) sdk.Arrival {
	t.Helper()
	env := quiet
	env.Epoch = epoch
	s, err := openSink(t.Context(), decode[sendProperties](t, k.properties(more)), env)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	answer, err := s.(sdk.Prober).Probe(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

func TestKafkaProbe(t *testing.T) {
	t.Parallel()
	k := newKafka(t, 3, "orders")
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
			s, err := openSink(t.Context(), decode[sendProperties](t, k.properties(c.more)), quiet)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			sent, other := message(newID(t), "a\nb"), message(newID(t), "a\nb")
			if got := k.probe(t, c.epoch, c.more, other); got != c.absent {
				t.Errorf("before anything was sent: %v, want %v", got, c.absent)
			}
			if err := s.Send(t.Context(), sent); err != nil {
				t.Fatal(err)
			}
			if got := k.probe(t, c.epoch, c.more, sent); got != sdk.Arrived {
				t.Errorf("a message that was sent: %v", got)
			}
			if got := k.probe(t, c.epoch, c.more, other); got != c.absent {
				t.Errorf("a message that was not sent: %v, want %v", got, c.absent)
			}
		})
	}
	k.deleteAll(t)
	if got := k.probe(t, 1, split, message(newID(t), "")); got != sdk.Unknown {
		t.Errorf("after records were removed: %v, want Unknown", got)
	}
}

// deleteAll deletes the records of all partitions, as retention would.
func (k *kafkaBroker) deleteAll(t *testing.T) {
	t.Helper()
	c := k.client(t)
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
	k := newKafka(t, 1, "orders")
	c := k.client(t, kgo.TransactionalID("fairlead--test"))
	if err := c.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	m := message(newID(t), "a\nb")
	left := &kgo.Record{Topic: "orders", Value: []byte("a"), Headers: []kgo.RecordHeader{{Key: "message-id", Value: []byte(m.ID + "/1")}}}
	if err := c.ProduceSync(t.Context(), left).FirstErr(); err != nil {
		t.Fatal(err)
	}
	c.Close()
	if got := k.probe(t, 2, map[string]any{"split": map[string]any{}}, m); got != sdk.Absent {
		t.Errorf("got %v, want Absent", got)
	}
	if got := k.visible(t); len(got) != 0 {
		t.Errorf("%d records are visible", len(got))
	}
}
