package kafka_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// inBatches starts a location with the given batch settings, or without batching if nil.
func inBatches(t *testing.T, k *queuetest.Kafka, batch map[string]any, more map[string]any) *adaptertest.Handler {
	t.Helper()
	properties := k.Properties(map[string]any{"consumer": "g", "retry_delay": "50ms", "partitions": "all"})
	for name, value := range more {
		if properties[name] = value; value == nil {
			delete(properties, name)
		}
	}
	if batch != nil {
		properties["batch"] = batch
	}
	return adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: properties, MaxInFlight: 64})
}

func putTexts(t *testing.T, k *queuetest.Kafka, partition int32, texts ...string) {
	t.Helper()
	for _, text := range texts {
		k.Put(t, &kgo.Record{Topic: "orders", Partition: partition, Value: []byte(text)})
	}
}

// textsOf returns each item as OFFSETS=CONTENT, such as 0-1=ab, and maps those strings to keys.
func textsOf(t *testing.T, h *adaptertest.Handler, items []adaptertest.Item) (texts []string, keys map[string]string) {
	t.Helper()
	keys = map[string]string{}
	for _, item := range items {
		content, err := h.Take("in", item.Key)
		text := fmt.Sprint(err)
		if err == nil {
			text = string(content.Parts[0].Content)
		}
		text = strings.Split(item.Key, ":")[3] + "=" + text
		texts, keys[text] = append(texts, text), item.Key
	}
	slices.Sort(texts)
	return texts, keys
}

func wantTexts(t *testing.T, h *adaptertest.Handler, want ...string) (keys map[string]string) {
	t.Helper()
	got, keys := textsOf(t, h, h.WaitItems("in", len(want)))
	if !slices.Equal(got, want) {
		t.Fatalf("got  %q\nwant %q", got, want)
	}
	return keys
}

// settleAll settles items in offset order, because each waits for its predecessors.
func settleAll(t *testing.T, h *adaptertest.Handler, keys map[string]string) {
	t.Helper()
	for _, text := range slices.Sorted(maps.Keys(keys)) {
		if err := h.Settle("in", keys[text], sdk.Delivered); err != nil {
			t.Fatal(err)
		}
	}
}

func TestConsecutiveRecordsAreBatched(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	for i := range 4 {
		k.Put(t, &kgo.Record{Topic: "orders", Key: []byte("k"), Value: []byte(strconv.Itoa(i)), Headers: []kgo.RecordHeader{
			{Key: "same", Value: []byte("x")}, {Key: "other", Value: []byte{byte('a' + i)}},
		}})
	}
	h := inBatches(t, k, map[string]any{"messages": 3, "wait": "200ms"}, nil)
	keys := wantTexts(t, h, "0-2=0\n1\n2\n", "3-3=3\n")
	got := h.WaitItem("in", keys["0-2=0\n1\n2\n"]).Context
	for name, want := range map[string]string{
		"queue.destination": "orders", "queue.partition": "0", "queue.first_offset": "0", "queue.last_offset": "2", "queue.records": "3",
		"queue.header.same": "x", "queue.header.Kafka-Key": "k", "queue.header.other": "",
	} {
		if got[name] != want {
			t.Errorf("%s is %q, want %q", name, got[name], want)
		}
	}
	settleAll(t, h, keys)
	if got := k.Committed(t, "g")[0]; got != 4 {
		t.Errorf("offset %d is committed, want 4", got)
	}
}

// A consumer dies holding a partial batch. The next one sees more records and has different
// settings, or has batching off.
func TestBatchBoundariesSurviveFailover(t *testing.T) {
	t.Parallel()
	for name, next := range map[string]map[string]any{"other settings": {"messages": 10, "wait": "200ms", "separator": ";"}, "no batches": nil} {
		t.Run(name, func(t *testing.T) {
			k := queuetest.NewKafka(t, 1, "orders")
			putTexts(t, k, 0, "a", "b")
			h := inBatches(t, k, map[string]any{"wait": "200ms"}, nil)
			before := wantTexts(t, h, "0-1=a\nb\n")
			h.Kill()
			putTexts(t, k, 0, "c", "d")
			h = inBatches(t, k, next, nil)
			var after map[string]string
			if next == nil {
				after = wantTexts(t, h, "0-1=a\nb\n", "2=c", "3=d")
			} else {
				after = wantTexts(t, h, "0-1=a\nb\n", "2-3=c;d;")
			}
			if before["0-1=a\nb\n"] != after["0-1=a\nb\n"] {
				t.Errorf("one batch has the keys %v and %v", before, after)
			}
		})
	}
}

// Records that may have been delivered individually before batching was enabled must stay
// individual.
func TestRecordsInDoubtStayUnbatched(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	putTexts(t, k, 0, "a", "b", "c")
	h := inBatches(t, k, nil, nil)
	keys := wantTexts(t, h, "0=a", "1=b", "2=c")
	if err := h.Settle("in", keys["0=a"], sdk.Delivered); err != nil {
		t.Fatal(err)
	}
	h.Kill()
	h = inBatches(t, k, map[string]any{"wait": "200ms"}, nil)
	keys = wantTexts(t, h, "1=b", "2=c")
	putTexts(t, k, 0, "d", "e")
	settleAll(t, h, keys)
	// An item can be read only once, so the wait must not read any.
	await.Until(t, "a batch with the last record", func() bool {
		return slices.ContainsFunc(h.Items("in"), func(it adaptertest.Item) bool { return it.Context["queue.last_offset"] == "4" })
	})
	texts, _ := textsOf(t, h, h.Items("in"))
	if got := strings.Join(texts, ""); got != "3-4=d\ne\n" && got != "3-3=d\n4-4=e\n" {
		t.Errorf("got %q, want the new records in one or two batches", texts)
	}
}

// A record that contains the separator cannot be batched. When resumed, it is delivered on its own.
func TestRecordWithSeparatorIsSuspended(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	putTexts(t, k, 0, "a", "b\nc", "d")
	h := inBatches(t, k, map[string]any{"wait": "200ms"}, nil)
	items := h.WaitItems("in", 3)
	slices.SortFunc(items, func(a, b adaptertest.Item) int { return strings.Compare(a.Key, b.Key) })
	key := items[1].Key
	if _, err := h.Take("in", key); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "separator") {
		t.Fatalf("the record is read with %v, want a refusal", err)
	}
	for i, verdict := range []sdk.Verdict{sdk.Delivered, sdk.Suspended, sdk.Delivered} {
		if err := h.Settle("in", items[i].Key, verdict); err != nil {
			t.Fatal(err)
		}
	}
	if err := h.Recall("in", key); err != nil {
		t.Fatal(err)
	}
	h.WaitItem("in", key)
	if content, err := h.Take("in", key); err != nil || string(content.Parts[0].Content) != "b\nc" {
		t.Errorf("the resumed record: %v, %v", content, err)
	}
}

func TestSuspendedBatchCanBeRecalled(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	putTexts(t, k, 0, "a", "b", "c")
	h := inBatches(t, k, map[string]any{"messages": 2, "wait": "200ms"}, nil)
	keys := wantTexts(t, h, "0-1=a\nb\n", "2-2=c\n")
	key := keys["0-1=a\nb\n"]
	if err := h.Settle("in", key, sdk.Suspended); err != nil {
		t.Fatal(err)
	}
	if err := h.Recall("in", key); err != nil {
		t.Fatal(err)
	}
	h.WaitItem("in", key)
	if content, err := h.Take("in", key); err != nil || string(content.Parts[0].Content) != "a\nb\n" {
		t.Errorf("the resumed batch: %v, %v", content, err)
	}
}

// Consumers join and leave the group while records arrive. Each new owner of a partition forms
// the same batches.
func TestBatchesSurviveRebalances(t *testing.T) {
	t.Parallel()
	const partitions, records = 4, 400
	k := queuetest.NewKafka(t, partitions, "orders")
	random := rand.New(rand.NewPCG(1, 2))
	keyOf := map[string]string{} // by partition and offset
	offset := func(item adaptertest.Item) int {
		first, _ := strconv.Atoi(item.Context["queue.first_offset"])
		return first
	}
	note := func(h *adaptertest.Handler, settle int) {
		items, stopped := h.Items("in"), map[string]bool{}
		slices.SortFunc(items, func(a, b adaptertest.Item) int { return offset(a) - offset(b) })
		for _, item := range items {
			first, partition := offset(item), item.Context["queue.partition"]
			last, _ := strconv.Atoi(item.Context["queue.last_offset"])
			for at := first; at <= last; at++ {
				place := fmt.Sprint(partition, "/", at)
				if was := keyOf[place]; was != "" && was != item.Key {
					t.Errorf("record %s was in %s and is in %s", place, was, item.Key)
				}
				keyOf[place] = item.Key
			}
			// Messages behind an unsettled message wait for it. The partition may have another
			// owner by now.
			stopped[partition] = stopped[partition] || random.IntN(10) >= settle || h.Settle("in", item.Key, sdk.Delivered) != nil
		}
	}
	start := func() *adaptertest.Handler {
		batch := map[string]any{"messages": 1 + random.IntN(20), "wait": "20ms"}
		return inBatches(t, k, batch, map[string]any{"partitions": nil, "timeout": "1s"})
	}
	one, other := start(), start()
	producer := k.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer producer.Close()
	for round := range 8 {
		for range records / 8 {
			record := &kgo.Record{Topic: "orders", Partition: int32(random.IntN(partitions)), Value: []byte("x")}
			if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		note(one, 8)
		note(other, 8)
		if round%2 == 1 {
			one.Kill()
			one, other = other, start()
		}
	}
	await.Until(t, "all records to be settled", func() bool {
		note(one, 10)
		note(other, 10)
		return len(keyOf) == records && len(k.Uncommitted(t, "g")) == 0
	})
}

// Neither the records of aborted transactions nor transaction markers become messages.
func TestAbortedRecordsAreNotReceived(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	c := k.Client(t, kgo.TransactionalID("test"))
	defer c.Close()
	for i, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
		if err := c.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := c.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte{byte('a' + i)}}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if err := c.EndTransaction(t.Context(), end); err != nil {
			t.Fatal(err)
		}
	}
	h := inBatches(t, k, map[string]any{"wait": "500ms"}, nil)
	wantTexts(t, h, "0-4=a\nc\n")
}
