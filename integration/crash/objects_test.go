package crash

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// bucket is a directory on an object server. As a destination, it has an eager consumer.
type bucket struct {
	store     *servers.ObjectStore
	dir, text string

	mu    sync.Mutex
	taken []string
	// victim is killed when the server has carried out countdown more requests, before it gets the
	// response. Listings do not count.
	victim    *os.Process
	countdown int
}

func newBucket(t testing.TB, store *servers.ObjectStore, dir, properties string) *bucket {
	b := &bucket{store: store, dir: dir}
	consume := store.EagerConsumer(func(key string, content []byte, err error) {
		if err != nil {
			t.Errorf("take %s: %v", key, err)
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		b.taken = append(b.taken, cluster.Hash(content))
	})
	address := store.StartProxy(t, func(kind, key string, forward func() int) {
		if dir == "out" {
			consume(kind, key, forward)
		} else {
			forward()
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		if kind == servers.ObjectList || b.victim == nil {
			return
		}
		if b.countdown--; b.countdown == 0 {
			t.Logf("killing the adapter after: %s %s", kind, key)
			_ = b.victim.Kill()
		}
	})
	b.text = "{" + store.Endpoint(address, dir) + properties + "}"
	return b
}

// arm schedules a kill, and reports whether the previous one took place.
func (b *bucket) arm(victim *os.Process, requests int) (struck bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	struck, b.victim, b.countdown = b.countdown <= 0, victim, requests
	return struck
}

func (b *bucket) endpoint() string { return b.text }

func (b *bucket) put(t testing.TB, items ...cluster.Item) {
	t.Helper()
	for _, item := range items {
		if err := b.store.Put(b.dir+"/"+item.Name, item.Content); err != nil {
			t.Fatal(err)
		}
	}
}

func (b *bucket) left(testing.TB) string {
	if keys, err := b.store.List(b.dir); err != nil || len(keys) > 0 {
		return fmt.Sprintf("the bucket still has %q (error: %v)", keys, err)
	}
	return ""
}

func (b *bucket) hashes(testing.TB) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.taken)
}

// crashAtEachRequest kills a host's handler after the first request of a delivery, then after the
// second request of the next delivery, and so on until a delivery finishes first.
func (c *campaign) crashAtEachRequest(host string, b *bucket) {
	for n, struck := 1, true; struck; n++ {
		c.scene(fmt.Sprintf("the handler of %s dies at request %d", host, n), func() {
			if c.handlerCrashes++; c.handlerCrashes%maxHandlerCrashes == 0 {
				c.node.kill()
				c.node.start()
			}
			handler, err := os.FindProcess(c.node.handler(host))
			if err != nil {
				c.t.Fatal(err)
			}
			defer handler.Release()
			b.arm(handler, n)
			c.put()
			c.settled()
			if struck = b.arm(nil, 0); !struck && n <= 2 {
				c.t.Fatal("the delivery bypassed the proxy")
			}
		})
	}
}

var objectSteps = append([]exchange.Failpoint{exchange.AtStored, exchange.AtStaged}, exchange.Failpoints...)

// Each item is received from a bucket, sent to a bucket and archived. With in_doubt: suspend, an
// unknown outcome fails the test too.
func TestObjectsArriveOnceAfterACrashAtAnyStep(t *testing.T) {
	t.Parallel()
	for _, adapter := range servers.ObjectAdapters {
		t.Run(adapter, func(t *testing.T) {
			t.Parallel()
			store := servers.StartObjectStore(t, adapter)
			from := newBucket(t, store, "in", ", stable_for: 0s, after_delivery: move, move_to: /archive")
			to := newBucket(t, store, "out", "")
			c := between(t, from, to, adapter)
			c.node.deploy(plan(adapter, from.endpoint(), "schedule: {every: 300ms}", adapter, to.endpoint(), "in_doubt: suspend"))
			c.sizes = []int{1 << 10, 300 << 10}
			for _, step := range objectSteps {
				c.crash(step, 2)
			}
			c.sizes = []int{9 << 20} // two parts
			c.crash(exchange.AtStaged, 1)
			c.sizes = []int{1 << 10}
			c.crashAtEachRequest(sourceHost, from)
			c.crashAtEachRequest(sinkHost, to)
			c.sizes = sizes
			c.epilogue()
			await.Success(t, settledWithin, func() error { // the node may have postponed a removal
				if left := to.left(t); left != "" {
					return errors.New(left)
				}
				return nil
			})
			if archived, err := store.List("archive"); err != nil || len(archived) != len(c.all) {
				t.Errorf("the archive has %q (error: %v), want %d objects", archived, err, len(c.all))
			}
		})
	}
}

func TestObjectsArriveOnceThrough20KillsOnMinIO(t *testing.T) {
	t.Parallel()
	store := servers.StartMinIO(t)
	from, to := newBucket(t, store, "in", ", stable_for: 0s"), newBucket(t, store, "out", "")
	c := between(t, from, to, "s3")
	c.node.deploy(plan("s3", from.endpoint(), "schedule: {every: 300ms}", "s3", to.endpoint(), "in_doubt: suspend"))
	c.sizes = []int{1 << 10, 300 << 10}
	for kill := range 20 {
		c.crash(objectSteps[kill%len(objectSteps)], 2)
	}
	c.crashAtEachRequest(sinkHost, to)
	c.epilogue()
}
