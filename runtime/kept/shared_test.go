package kept

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"google.golang.org/protobuf/proto"

	waiting "github.com/fairlead-io/fairlead/internal/testkit/await"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// queueServer is a real, standalone queue server.
type queueServer struct {
	ns     *server.Server
	access protocol.QueueAccess
	away   atomic.Bool
}

func startQueueServer(t *testing.T, maxBytes int64) *queueServer {
	t.Helper()
	ns, err := server.NewServer(&server.Options{
		Host: "127.0.0.1", Port: server.RANDOM_PORT, NoSigs: true, NoLog: true,
		JetStream: true, StoreDir: t.TempDir(), JetStreamMaxStore: maxBytes, JetStreamMaxMemory: 1 << 20,
	})
	if err != nil {
		t.Fatal(err)
	}
	ns.Start()
	t.Cleanup(func() { ns.Shutdown(); ns.WaitForShutdown() })
	if !ns.ReadyForConnections(time.Minute) {
		t.Fatal("the server does not start")
	}
	return &queueServer{ns: ns, access: protocol.QueueAccess{Address: ns.Addr().String(), Replicas: 1}}
}

// node is a client of the queue server, with its own disk.
type node struct {
	*Shared
	disk *Store
	lost atomic.Bool // the node has lost its lease
}

func (q *queueServer) node(t *testing.T) *node {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	servers := NewServers(ServersConfig{Log: log, Problem: func() string { return "" }, Access: func() (protocol.QueueAccess, error) {
		if q.away.Load() {
			return protocol.QueueAccess{}, errors.New("it does not run")
		}
		return q.access, nil
	}})
	t.Cleanup(servers.Close)
	n := &node{disk: open(t, t.TempDir(), 1<<30)}
	n.Shared = OpenShared(SharedConfig{Servers: servers, Disk: n.disk, Owns: func() bool { return !n.lost.Load() }, Records: []string{"record"}, Log: log})
	t.Cleanup(n.Close)
	return n
}

func (n *node) awaitReady(t *testing.T) *node {
	t.Helper()
	await(t, func() string { return n.Ready("record") })
	return n
}

// await waits until nothing is missing.
func await(t *testing.T, missing func() string) {
	t.Helper()
	waiting.Until(t, "nothing is missing", func() bool { return missing() == "" })
}

func (n *node) put(t *testing.T, key string, only bool, parts ...*adapterpb.Part) error {
	return n.Put(t.Context(), Copy{
		Record: "record", Message: "message of " + key, Item: &adapterpb.Item{Key: key, Size: 7}, Only: only,
		Content: &adapterpb.Content{Context: map[string]string{"a": "b"}, Parts: parts},
	})
}

func (n *node) keys() string {
	var keys []string
	for _, item := range n.Items("record") {
		keys = append(keys, item.Item.GetKey())
	}
	return strings.Join(keys, " ")
}

// raw returns the messages on the queue server, except for the owner messages.
func (n *node) raw(t *testing.T) map[string]uint64 {
	t.Helper()
	s, err := n.cfg.Servers.current()
	if err != nil {
		t.Fatal(err)
	}
	info, err := s.stream.Info(t.Context(), jetstream.WithSubjectFilter(subjects+">"))
	if err != nil {
		t.Fatal(err)
	}
	delete(info.State.Subjects, ownerSubject("record"))
	return info.State.Subjects
}

func TestNextOwnerFindsSharedContent(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	a := q.node(t).awaitReady(t)
	large := bytes.Repeat([]byte("0123456789"), 3*pieceSize/10+1)
	spooled := filepath.Join(t.TempDir(), "part")
	if err := os.WriteFile(spooled, large, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(
		a.put(t, "small", false, inline("small"), inline("")),
		a.put(t, "large", true, inline("body"), &adapterpb.Part{Size: int64(len(large)), Content: &adapterpb.Part_Spooled{Spooled: spooled}}),
		a.put(t, "large", true, inline("body"), &adapterpb.Part{Size: int64(len(large)), Content: &adapterpb.Part_Spooled{Spooled: spooled}}),
	); err != nil {
		t.Fatal(err)
	}
	if len(a.disk.Items("record")) != 0 {
		t.Error("content is on the disk of the node, too")
	}
	a.Close()

	b := q.node(t).awaitReady(t)
	if got := b.keys(); got != "small large" || !b.IsShared("record", "large") || b.Has("other", "small") {
		t.Fatalf("the next owner finds %q", got)
	}
	message, c, err := b.Find(t.Context(), "record", "small")
	if err != nil || message != "message of small" || c.GetContext()["a"] != "b" || len(c.GetParts()) != 2 || !proto.Equal(c.GetParts()[0], inline("small")) {
		t.Errorf("found %q, %v: %v", message, c, err)
	}
	for range 2 {
		_, c, err = b.Find(t.Context(), "record", "large")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(c.GetParts()[1].GetSpooled()); err != nil || !bytes.Equal(got, large) || string(c.GetParts()[0].GetInline()) != "body" {
			t.Errorf("the large part has %d bytes: %v", len(got), err)
		}
	}
	if err := errors.Join(b.Remove(t.Context(), "record", "small"), b.Remove(t.Context(), "record", "large"), b.Remove(t.Context(), "record", "large")); err != nil {
		t.Error(err)
	}
	left, err := os.ReadDir(b.disk.dir)
	if raw := b.raw(t); len(raw) != 0 || err != nil || len(left) != 0 || b.disk.used != 0 || b.keys() != "" {
		t.Errorf("left are %v on the queue server, and %v on the disk: %v", raw, left, err)
	}
}

func TestFormerOwnerIsFenced(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	a := q.node(t).awaitReady(t)
	b := q.node(t).awaitReady(t)
	a.lost.Store(true)
	if err := a.put(t, "at the source", false, inline("x")); !errors.Is(err, errRefused) {
		t.Errorf("an item that is still at its source: %v, want it refused", err)
	}
	if err := a.put(t, "only copy", true, inline("x")); err != nil || !a.disk.Has("record", "only copy") {
		t.Errorf("the only copy of an item: %v, want it on the disk", err)
	}
	if a.Ready("record") == "" {
		t.Error("an earlier owner may take items")
	}
	if err := b.put(t, "new", false, inline("x")); err != nil {
		t.Error(err)
	}
	b.Close()
	if got := q.node(t).awaitReady(t).keys(); got != "new" {
		t.Errorf("the next owner finds %q, want the items that the last owner stored", got)
	}
}

func TestLocalItemsAreUploaded(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	q.away.Store(true)
	n := q.node(t)
	put(t, n.disk, "from before", inline("x"))
	if err := n.disk.Confirm("record", "from before"); err != nil {
		t.Fatal(err)
	}
	if err := n.put(t, "without servers", true, inline("x")); err != nil {
		t.Fatal(err)
	}
	if err := n.put(t, "at the source", false, inline("x")); !errors.Is(err, ErrUnavailable) {
		t.Errorf("an item that is still at its source: %v, want that the queue servers are away", err)
	}
	if why := n.Ready("record"); why != Loading {
		t.Errorf("a store that has just been opened reports %q", why)
	}
	n.opened = n.opened.Add(-normalLoad)
	waiting.Until(t, "Ready reports the problem", func() bool { return strings.Contains(n.Ready("record"), "it does not run") })
	if n.keys() != "from before without servers" {
		t.Errorf("without queue servers: items %q", n.keys())
	}
	q.away.Store(false)
	n.awaitReady(t)
	await(t, func() string {
		for _, item := range n.Items("record") {
			if key := item.Item.GetKey(); !n.IsShared("record", key) {
				return key + " is on the disk alone"
			}
		}
		return ""
	})
	if err := n.put(t, "direct", true, inline("x")); err != nil {
		t.Fatal(err)
	}
	n.Close()
	next := q.node(t).awaitReady(t)
	for _, item := range next.Items("record") {
		if key := item.Item.GetKey(); item.Known != (key == "from before") || item.Direct != (key == "direct") {
			t.Errorf("%s: known is %v, and direct is %v", key, item.Known, item.Direct)
		}
	}
	if got := next.keys(); strings.Count(got, " ") != 4 {
		t.Errorf("the next owner finds %q, want all three", got)
	}
}

// An operator may view a message while it is being sent.
func TestConcurrentReadsLeakNoFiles(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	n := q.node(t).awaitReady(t)
	if err := n.put(t, "a", false, inline(strings.Repeat("x", 2*pieceSize))); err != nil {
		t.Fatal(err)
	}
	var readers sync.WaitGroup
	for range 8 {
		readers.Go(func() {
			if _, c, err := n.Find(t.Context(), "record", "a"); err != nil || len(c.GetParts()) != 1 {
				t.Errorf("found %v, %v", c, err)
			}
		})
	}
	readers.Wait()
	if err := n.Remove(t.Context(), "record", "a"); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(n.disk.dir); err != nil || len(left) != 0 || n.disk.used != 0 {
		t.Errorf("%d directories are left, which count %d bytes: %v", len(left), n.disk.used, err)
	}
}

func TestSharedCorruptionIsDetected(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	n := q.node(t).awaitReady(t)
	if err := errors.Join(n.put(t, "a", false, inline("x")), n.put(t, "b", false, inline(strings.Repeat("x", maxSingleMessage+1)))); err != nil {
		t.Fatal(err)
	}
	s, err := n.cfg.Servers.current()
	if err != nil {
		t.Fatal(err)
	}
	for subject := range n.raw(t) {
		if strings.Contains(subject, ".piece.") || subject == itemSubject("record", "a") {
			if _, err := s.js.Publish(t.Context(), subject, []byte("something else")); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, key := range []string{"a", "b"} {
		if _, c, err := n.Find(t.Context(), "record", key); err == nil || errors.Is(err, ErrUnavailable) {
			t.Errorf("%s: found %v, %v; want an error", key, c, err)
		}
	}
}

func TestFullQueueServerIsReported(t *testing.T) {
	q := startQueueServer(t, 1<<20)
	n := q.node(t).awaitReady(t)
	content := strings.Repeat("x", maxSingleMessage)
	for i := 0; ; i++ {
		err := n.put(t, fmt.Sprint(i), false, inline(content))
		if err == nil && i < 100 {
			continue
		}
		if !errors.Is(err, ErrFull) || !strings.Contains(err.Error(), "queue_server.max_bytes") {
			t.Errorf("item %d: %v, want ErrFull with the name of the setting", i, err)
		}
		break
	}
	if err := n.Remove(t.Context(), "record", "0"); err != nil {
		t.Fatal(err)
	}
	if err := n.put(t, "again", false, inline("x")); err != nil {
		t.Errorf("with room again: %v", err)
	}
}

func TestContentAboveTheCapacityIsNotUploaded(t *testing.T) {
	n := startQueueServer(t, 1<<30).node(t).awaitReady(t)
	n.cfg.Servers.cfg.Capacity = func() int64 { return pieceSize }
	err := n.put(t, "large", false, inline(strings.Repeat("x", pieceSize+1)))
	if !errors.Is(err, ErrFull) || n.Has("record", "large") {
		t.Errorf("got %v, want ErrFull and no item", err)
	}
}

// setLimit limits the account, as the queue server's quota does; -1: no limit.
func (q *queueServer) setLimit(t *testing.T, limit int64) {
	t.Helper()
	limits := map[string]server.JetStreamAccountLimits{"": {MaxMemory: -1, MaxStore: limit, MaxStreams: -1, MaxConsumers: -1}}
	if err := q.ns.GlobalAccount().UpdateJetStreamLimits(limits); err != nil {
		t.Fatal(err)
	}
}

func TestNextOwnerReadsFromFullQueueServers(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	a := q.node(t).awaitReady(t)
	if err := a.put(t, "first", false, inline("content")); err != nil {
		t.Fatal(err)
	}
	q.setLimit(t, 16)
	a.lost.Store(true)
	b := q.node(t).awaitReady(t)
	if _, content, err := b.Find(t.Context(), "record", "first"); err != nil || content == nil {
		t.Fatalf("Find: %v, %v; want the content", content, err)
	}
	if err := b.Remove(t.Context(), "record", "first"); err != nil {
		t.Fatal(err)
	}
	if err := b.put(t, "second", false, inline("x")); !errors.Is(err, ErrFull) {
		t.Errorf("Put while full: %v, want ErrFull", err)
	}

	b.lost.Store(true) // so that only the deleted claim can exclude a
	q.setLimit(t, -1)
	if err := a.put(t, "stale", false, inline("x")); err == nil {
		t.Error("the previous owner stored an item")
	}
	b.lost.Store(false)
	waiting.Until(t, "the new owner stores items", func() bool { return b.put(t, "second", false, inline("x")) == nil })
}

// ackDropper stores messages but drops the acknowledgments.
type ackDropper struct{ jetstream.JetStream }

func (d ackDropper) Publish(ctx context.Context, subject string, data []byte, opts ...jetstream.PublishOpt) (*jetstream.PubAck, error) {
	if _, err := d.JetStream.Publish(ctx, subject, data, opts...); err != nil {
		return nil, err
	}
	return nil, nats.ErrTimeout
}

// setAcks sets whether the node receives acknowledgments.
func (n *node) setAcks(t *testing.T, hears bool) {
	t.Helper()
	now, err := n.cfg.Servers.current()
	if err != nil {
		t.Fatal(err)
	}
	next := *now
	if d, is := next.js.(ackDropper); is && hears {
		next.js = d.JetStream
	} else if !hears {
		next.js = ackDropper{next.js}
	}
	n.cfg.Servers.mu.Lock()
	defer n.cfg.Servers.mu.Unlock()
	n.cfg.Servers.session = &next
}

// Queue servers without a quorum may still store a message once they regain it. If the item was
// delivered in the meantime, the next owner would mistake it for a new one.
func TestRemoveDeletesIndeterminateWrite(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	a := q.node(t)
	for key, only := range map[string]bool{"at the source": false, "only copy": true} {
		a.awaitReady(t).setAcks(t, false)
		within, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		err := a.Put(within, Copy{
			Record: "record", Message: key, Item: &adapterpb.Item{Key: key}, Only: only,
			Content: &adapterpb.Content{Parts: []*adapterpb.Part{inline("x")}},
		})
		cancel()
		if only != (err == nil) || only != a.disk.Has("record", key) {
			t.Errorf("%s: %v, on the disk: %v", key, err, a.disk.Has("record", key))
		}
		if !a.Has("record", key) { // or the exchange would not remove it
			t.Errorf("%s: the indeterminate write is not tracked", key)
		}
		if _, c, err := a.Find(t.Context(), "record", key); (c != nil) != only || err != nil {
			t.Errorf("%s: found %v, %v", key, c, err)
		}
		a.setAcks(t, true)
		waiting.Until(t, key+" is removed", func() bool {
			return a.Remove(t.Context(), "record", key) == nil && !a.Has("record", key)
		})
	}
	if raw := a.awaitReady(t).raw(t); len(raw) != 0 {
		t.Errorf("the next owner finds %v", raw)
	}
}

// An owner that dies while it stores large content leaves pieces without a header.
func TestOrphanedPiecesAreDeleted(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	a := q.node(t).awaitReady(t)
	s, err := a.cfg.Servers.current()
	if err != nil {
		t.Fatal(err)
	}
	c := &adapterpb.Content{Parts: []*adapterpb.Part{inline(strings.Repeat("x", 2*pieceSize))}}
	if _, err := piecesOf("record", "abandoned").upload(context.Background(), s, c); err != nil {
		t.Fatal(err)
	}
	if n := len(a.raw(t)); n != 2 {
		t.Fatalf("%d pieces are stored, want 2", n)
	}
	if left := q.node(t).awaitReady(t).raw(t); len(left) != 0 {
		t.Errorf("%v are left", left)
	}
}

func TestLargeItemThatDidNotFitWaitsForItsNextUpload(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	n := q.node(t).awaitReady(t)
	n.cancel() // the test does the uploads
	n.tasks.Wait()
	q.setLimit(t, maxSingleMessage)
	if err := n.put(t, "large", true, inline(strings.Repeat("x", 4*maxSingleMessage))); err != nil {
		t.Fatal(err)
	}
	r := n.records["record"]
	r.uploadLocal(t.Context())
	q.setLimit(t, -1)
	for _, due := range []bool{false, true} {
		if r.uploadLocal(t.Context()); n.IsShared("record", "large") != due {
			t.Errorf("uploaded = %t, want %t", !due, due)
		}
		r.refusedUntil = r.refusedUntil.Add(-refusedDelay)
	}
}

// Writers retry one after another, and the record cannot reopen until the last has given up.
func TestClosedConnectionIsNotRetried(t *testing.T) {
	s, err := connect(t.Context(), startQueueServer(t, 1<<30).access)
	if err != nil {
		t.Fatal(err)
	}
	s.conn.Close()
	attempts := 0
	err = retry(t.Context(), func(ctx context.Context) error {
		attempts++
		_, err := s.js.Publish(ctx, itemSubject("record", "key"), nil)
		return err
	})
	if !errors.Is(err, ErrUnavailable) || attempts != 1 {
		t.Errorf("got %v after %d attempts, want ErrUnavailable after one", err, attempts)
	}
}

func TestALongLoadReplacesTheProblemThatPrecededIt(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	n := q.node(t).awaitReady(t)
	s, err := n.cfg.Servers.current()
	if err != nil {
		t.Fatal(err)
	}
	// The load logs a damaged header, which lets the test see its state.
	if _, err := s.js.Publish(t.Context(), itemSubjects("other")+".damaged", []byte("x")); err != nil {
		t.Fatal(err)
	}
	cfg := n.cfg
	r := &record{cfg: &cfg, name: "other", why: "not connected"}
	store := &Shared{cfg: cfg, records: map[string]*record{"other": r}}
	var during string
	cfg.Log = slog.New(slog.NewTextHandler(onWrite(func() { during = store.Ready("other") }), nil))
	if err := r.open(t.Context()); err != nil {
		t.Fatal(err)
	}
	if after := store.Ready("other"); during != StillLoading || after != "" {
		t.Errorf("got %q during the load and %q after it", during, after)
	}
}

type onWrite func()

func (f onWrite) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}
