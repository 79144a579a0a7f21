package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// withOrders starts a server whose queue orders has five messages and the reader r.
func withOrders(t *testing.T) (*queues, jetstream.Stream, jetstream.Consumer) {
	t.Helper()
	q := startServer(t, settingsOf(t, "alone"))
	js := connect(t, q)
	stream := makeQueue(t, js, "orders", 1)
	for i := 1; i <= 5; i++ {
		_, err := js.Publish(t.Context(), "orders", fmt.Append(nil, "order-", i))
		check(t, err)
	}
	reader, err := stream.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "r"})
	check(t, err)
	return q, stream, reader
}

func consume(t *testing.T, reader jetstream.Consumer, count int) {
	t.Helper()
	for range count {
		m, err := reader.Next()
		check(t, err)
		check(t, m.DoubleAck(t.Context()))
	}
}

func blockOf(q *queues, stream string, number int) string {
	return filepath.Join(natsstore.Dir(q.settings.Dir).StreamDir(stream), "msgs", fmt.Sprint(number, ".blk"))
}

// flip changes one byte of a text in a stream's first block.
func flip(t *testing.T, q *queues, stream, text string) {
	t.Helper()
	at := -1
	eventually(t, time.Minute, func() string {
		data, _ := os.ReadFile(blockOf(q, stream, 1))
		if at = bytes.Index(data, []byte(text)); at < 0 {
			return text + " is not stored"
		}
		return ""
	})
	f, err := os.OpenFile(blockOf(q, stream, 1), os.O_WRONLY, 0)
	check(t, err)
	defer f.Close()
	_, err = f.WriteAt([]byte{text[0] ^ 1}, int64(at))
	check(t, err)
}

func wantSkips(t *testing.T, q *queues, want string) {
	t.Helper()
	var got []string
	for _, loss := range q.janitor.skips.take() {
		got = append(got, fmt.Sprintf("%s/%s %d-%d", loss.Queue, loss.Reader, loss.First, loss.Last))
	}
	if strings.Join(got, ", ") != want {
		t.Errorf("got the skips %q, want %q", got, want)
	}
}

func TestGapIsReportedAndNotTrimmed(t *testing.T) {
	t.Parallel()
	q, stream, reader := withOrders(t)
	check(t, stream.Purge(t.Context(), jetstream.WithPurgeSequence(2)))
	consume(t, reader, 1)
	check(t, q.janitor.skips.check(t.Context()))
	wantSkips(t, q, "") // a purge is not a gap

	check(t, stream.DeleteMsg(t.Context(), 4))
	consume(t, reader, 2)
	info, err := stream.Info(t.Context())
	check(t, err)
	_, err = q.janitor.trim(t.Context(), info, time.Now().Add(2*retention))
	check(t, err)
	skips := q.janitor.skips.take()
	if len(skips) != 1 || skips[0].First < 3 || skips[0].First > 4 || skips[0].Last != 5 {
		t.Errorf("got the skips %+v, want one around message 4", skips)
	}
	if _, err := stream.GetMsg(t.Context(), 5); err != nil {
		t.Errorf("the messages around the gap were trimmed: %v", err)
	}
	// All replicas have the same deletions, so a gap alone must not stop a server.
	check(t, queuestore.Verify(t.Context(), q.janitor.user, q.ns.Name(), "orders"))
}

// An index that outlives an interrupted purge would list the purged messages as missing.
func TestTrimDeletesTheIndexFirst(t *testing.T) {
	t.Parallel()
	q, stream, reader := withOrders(t)
	consume(t, reader, 3)
	config := stream.CachedInfo().Config
	config.DenyPurge = true // interrupts the trim
	stream, err := connect(t, q).UpdateStream(t.Context(), config)
	check(t, err)
	index := filepath.Join(filepath.Dir(blockOf(q, "orders", 1)), "index.db")
	check(t, os.WriteFile(index, nil, 0o600))
	if _, err := q.janitor.trim(t.Context(), stream.CachedInfo(), time.Now().Add(2*retention)); err == nil {
		t.Fatal("the purge was not denied")
	}
	if _, err := os.Stat(index); err == nil {
		t.Error("the index still exists")
	}
}

func TestReaderThatPassedDamageIsReported(t *testing.T) {
	t.Parallel()
	q, _, reader := withOrders(t)
	q.scrubber.close() // a periodic scan would clear the reader
	consume(t, reader, 3)
	flip(t, q, "orders", "order-2")
	q.scrubber.verify(t.Context(), "orders")
	wantSkips(t, q, "orders/r 2-2")
}

func TestScrubberFindsACutBetweenRecords(t *testing.T) {
	t.Parallel()
	q, _, _ := withOrders(t)
	info, err := os.Stat(blockOf(q, "orders", 1))
	check(t, err)
	check(t, os.Truncate(blockOf(q, "orders", 1), info.Size()/5*4))
	eventually(t, time.Minute, func() string {
		if len(q.report().Damage) == 0 {
			return "no damage is reported"
		}
		return ""
	})
}

func TestScrubberIgnoresAnEmptyBlock(t *testing.T) {
	t.Parallel()
	q, _, _ := withOrders(t)
	check(t, os.WriteFile(blockOf(q, "orders", 0), nil, 0o600))
	check(t, queuestore.Verify(t.Context(), q.janitor.user, q.ns.Name(), "orders"))
}

func TestScrubberFindsAnEmptiedBlockOfABusyQueue(t *testing.T) {
	t.Parallel()
	q, _, _ := withOrders(t)
	js := connect(t, q)
	for range 2 { // starts the second block
		_, err := js.Publish(t.Context(), "orders", make([]byte, 5<<20))
		check(t, err)
	}
	q.scrubber.close()
	check(t, os.Truncate(blockOf(q, "orders", 1), 0))
	write := func(int) {
		for range 10 {
			_, err := js.Publish(t.Context(), "orders", nil)
			check(t, err)
		}
	}
	if found := q.scrubber.scan(t.Context(), q.scrubber.streams()["orders"], write); len(found) != 1 {
		t.Errorf("got %+v, want missing messages", found)
	}
}

func TestWritesAndPurgesDuringAScanAreNotDamage(t *testing.T) {
	t.Parallel()
	q, stream, _ := withOrders(t)
	js := connect(t, q)
	publish := func() uint64 {
		ack, err := js.Publish(t.Context(), "orders", make([]byte, 5<<20))
		check(t, err)
		return ack.Sequence
	}
	for range 3 { // one block each
		publish()
	}
	replaceAll := func(int) { check(t, stream.Purge(t.Context(), jetstream.WithPurgeSequence(publish()))) }
	if found := q.scrubber.scan(t.Context(), q.scrubber.streams()["orders"], replaceAll); len(found) > 0 {
		t.Errorf("got %+v", found)
	}
}

func TestOnlyTheSameFaultInTheSameFileIsConfirmed(t *testing.T) {
	t.Parallel()
	earlier := []natsstore.Damage{{File: "1.blk", Problem: "corrupt"}, {File: "2.blk", Problem: "corrupt"}}
	later := []natsstore.Damage{{File: "1.blk", Problem: "unreadable"}, {File: "2.blk", Problem: "corrupt", Last: 7}, {File: "3.blk", Problem: "corrupt"}}
	if got := repeated(earlier, later); len(got) != 1 || got[0] != later[1] {
		t.Errorf("got %+v, want only %+v", got, later[1])
	}
}

func TestServerExitsAfterAWriteError(t *testing.T) {
	t.Parallel()
	q, _, _ := withOrders(t)
	check(t, os.MkdirAll(filepath.Join(blockOf(q, "orders", 2), "in the way"), 0o700))
	js := connect(t, q)
	for range 3 { // fills the first block
		check(t, js.Conn().Publish("orders", make([]byte, 5<<20)))
	}
	changes := make(chan queueserver.Settings)
	limit := time.AfterFunc(20*time.Second, func() { close(changes) })
	defer limit.Stop()
	if err := q.follow(changes, json.NewEncoder(io.Discard)); err == nil || !strings.Contains(err.Error(), "write error") {
		t.Errorf("got %v, want a write error", err)
	}
	q.close()
	check(t, os.RemoveAll(blockOf(q, "orders", 2)))
	if damage, err := natsstore.Dir(q.settings.Dir).Check(t.Context()); len(damage) > 0 || err != nil {
		t.Errorf("a message that was never confirmed counts as lost: %+v, %v", damage, err)
	}
}

// NATS treats a damaged entry as missing, so a replay would leave its message out of the batch.
func TestBatchStoreDoesNotTrustADamagedLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts three servers")
	}
	t.Parallel()
	servers := map[string]*queues{}
	for _, s := range three(t, "a", "b", "c") {
		servers[s.Name] = startServer(t, s)
	}
	q := servers["a"]
	open := func() *batchstore.Store {
		store := batchstore.New("s", func() (protocol.QueueAccess, error) {
			return protocol.QueueAccess{Address: q.ns.Addr().String(), User: q.settings.User, Password: q.settings.Password, Replicas: 3}, nil
		}, func() {})
		t.Cleanup(store.Close)
		return store
	}
	store := open()
	policy := &batchstore.Policy{MaxMessages: 1, MaxBytes: 99, Schedule: func(at time.Time) (time.Time, string) { return at.Add(time.Hour), "" }}
	eventually(t, time.Minute, func() string {
		content := store.Upload(t.Context(), 99)
		fmt.Fprint(content, "order-1")
		_, err := store.Add(t.Context(), batchstore.Member{ID: "f0000001-0000-7000-8000-000000000000", Content: content}, policy)
		return errorText(err)
	})
	batches, err := store.Closed(t.Context())
	check(t, err)
	stream, err := connect(t, q).Stream(t.Context(), batchstore.StreamOf("s"))
	check(t, err)
	flip(t, servers[stream.CachedInfo().Cluster.Leader], batchstore.StreamOf("s"), "order-1")

	eventually(t, time.Minute, func() string { // until the server has dropped its cached copy
		runtime.GC()
		err = store.Read(t.Context(), batches[0], func(string) (io.Writer, error) { return io.Discard, nil })
		if err == nil {
			return "the batch is still readable"
		}
		return ""
	})
	if errors.Is(err, batchstore.ErrDamaged) {
		t.Errorf("the batch would be suspended despite two intact replicas: %v", err)
	}
	if err := open().Check(t.Context()); err == nil {
		t.Error("a new writer has replayed the damaged replica")
	}
}
