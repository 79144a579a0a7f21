package kept

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"
	"google.golang.org/protobuf/proto"
)

// backlog stores enough items for a bulk read, among them a replaced, a removed and a damaged one.
func backlog(t *testing.T, q *queueServer) (*node, *session) {
	t.Helper()
	a := q.node(t).awaitReady(t)
	for i := range 2 * minBulk {
		if err := a.put(t, fmt.Sprintf(`%d,"Content":"`, i), false, inline(strings.Repeat("x", 3000))); err != nil {
			t.Fatal(err)
		}
	}
	if err := a.put(t, `1,"Content":"`, false, inline(strings.Repeat("y", maxSingleMessage+1))); err != nil {
		t.Fatal(err)
	}
	if err := a.Remove(t.Context(), "record", `2,"Content":"`); err != nil {
		t.Fatal(err)
	}
	s, err := a.cfg.Servers.current()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.js.Publish(t.Context(), itemSubject("record", "damaged"), []byte("x")); err != nil {
		t.Fatal(err)
	}
	return a, s
}

func checkSameItems(t *testing.T, got, want *node) {
	t.Helper()
	if got.keys() != want.keys() {
		t.Fatalf("the next owner has %d items, want %d in the same order", len(got.Items("record")), len(want.Items("record")))
	}
	for _, item := range want.Items("record") {
		key := item.Item.GetKey()
		g, w := *got.records["record"].find(key), *want.records["record"].find(key)
		same := g.At.Equal(w.At) && proto.Equal(g.Item.Item, w.Item.Item)
		g.At, g.Item.Item = w.At, w.Item.Item
		if !same || !reflect.DeepEqual(g, w) {
			t.Fatalf("item %s is %+v, want %+v", key, g, w)
		}
	}
}

func TestABacklogLoadsInBulk(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	a, _ := backlog(t, q)
	b := q.node(t).awaitReady(t)
	checkSameItems(t, b, a)
	s, err := b.cfg.Servers.current()
	if err != nil {
		t.Fatal(err)
	}
	if requests := s.conn.Stats().OutMsgs; requests > 50 {
		t.Errorf("the load took %d requests", requests)
	}
}

func TestABacklogLoadsWithoutAConsumer(t *testing.T) {
	q := startQueueServer(t, 1<<30)
	a, s := backlog(t, q)
	cfg := s.stream.CachedInfo().Config
	cfg.MaxConsumers = 1
	if _, err := s.js.UpdateStream(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	if _, err := s.stream.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "other"}); err != nil {
		t.Fatal(err)
	}
	checkSameItems(t, q.node(t).awaitReady(t), a)
}
