package adaptertest

import (
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// The basic source checks, in the order in which they run.

func (c *sourceCheck) describes() {
	describes(c.t, c.subject(), true, c.f.Properties)
}

func (c *sourceCheck) deliversSizes() {
	for i, size := range c.Sizes {
		c.add(fmt.Sprintf("size-%d-%d.bin", i, size), size)
	}
	c.roundTrip()
}

func (c *sourceCheck) deliversNames() {
	gapIf(c.t, c.NameProperty == "", "the reported names, because the case has no NameProperty")
	for i, name := range c.Names {
		c.add(name, 20+i)
	}
	c.roundTrip()
}

func (c *sourceCheck) roundTrip() {
	c.t.Helper()
	h := c.start()
	items := c.take(h, len(c.put))
	c.settle(h, items)
	c.remainsAfterSettle()
}

// deliversMany reads and settles as many items concurrently as the location allows.
func (c *sourceCheck) deliversMany() {
	const n = 30
	for i := range n {
		c.add(fmt.Sprintf("many-%02d.txt", i), 1000+i)
	}
	h := c.start()
	found := make(chan string, n)
	started := map[string]bool{}
	for len(started) < n {
		h.wait(fmt.Sprintf("%d items, %d so far", n, len(started)), func() bool {
			for key := range h.items[location] {
				if !started[key] {
					return true
				}
			}
			return false
		})
		for _, it := range h.Items(location) {
			if started[it.Key] {
				continue
			}
			started[it.Key] = true
			go func() {
				name := ""
				defer func() { found <- name }() // also runs if the test fails
				name = h.handle(c, it)
			}()
		}
	}
	seen := map[string]bool{}
	for range n {
		name := <-found // every wait in handle is bounded
		if name != "" && seen[name] {
			c.t.Errorf("item %q was delivered twice", name)
		}
		seen[name] = true
	}
	c.remainsAfterSettle()
}

// handle takes and settles one item and returns its name. It runs in its own goroutine.
func (h *Handler) handle(c *sourceCheck, it Item) (name string) {
	defer func() {
		if name == "" {
			h.t.Errorf("item %s could not be read and identified", it.Key)
		}
	}()
	content, err := h.Take(location, it.Key)
	if err != nil {
		h.t.Errorf("take %s: %v", it.Key, err)
		return ""
	}
	name = c.identify(content)
	if c.Kept {
		return name
	}
	if err := h.Settle(location, it.Key, sdk.Delivered); err != nil {
		h.t.Errorf("settle %s: %v", it.Key, err)
	}
	return name
}

func (c *sourceCheck) keysStable() {
	c.addSome()
	h := c.start()
	before := c.take(h, len(c.put))
	h.Kill()
	if c.Launch != nil {
		h.awaitNextSecond()
	}
	c.node = "other-node"
	after := c.take(c.start(), len(c.put))
	for name, it := range before {
		if after[name].Key != it.Key {
			c.t.Errorf("the key of %s changed from %q to %q after a restart", name, it.Key, after[name].Key)
		}
	}
}

func (c *sourceCheck) usesNewKeys() {
	used := map[string]string{} // names by key
	for process := range 2 {
		h := c.start()
		for i := range 2 {
			name := fmt.Sprintf("item-%d-%d.txt", process, i)
			c.add(name, 100)
			if h.polls(location) {
				h.Poll(location)
			}
			taken := c.take(h, 1)
			for name, it := range taken {
				if earlier, ok := used[it.Key]; ok && earlier != name {
					c.t.Fatalf("%s has the key %q, which %s had before", name, it.Key, earlier)
				}
				used[it.Key] = name
			}
			c.settle(h, taken)
		}
		h.Kill()
	}
}

func (c *sourceCheck) addSome() {
	c.t.Helper()
	for i := range 3 {
		c.add(fmt.Sprintf("item-%d.txt", i), 100+i)
	}
}

func (c *sourceCheck) redelivers() {
	c.addSome()
	h := c.start()
	c.take(h, len(c.put))
	h.Kill()
	c.remains(names(c.put)...)
	h = c.start()
	c.settle(h, c.take(h, len(c.put)))
	c.remainsAfterSettle()
}

func (c *sourceCheck) settlesForPredecessor() {
	c.addSome()
	h := c.start()
	first := c.take(h, len(c.put))
	h.Kill()
	// Simulate an owner that died between delivery and settle. Its successor knows that every
	// port has the items, so it never reads them.
	h = c.start()
	h.WaitItems(location, len(first))
	c.settle(h, first)
	c.remains()
}

func (c *sourceCheck) settleIsExact() {
	c.addSome()
	h := c.start()
	items := c.take(h, len(c.put))
	if c.Kept {
		c.remains(names(c.put)...)
		c.t.Skip(notApplicable + "the source keeps its items")
	}
	c.settle(h, map[string]Item{"item-1.txt": items["item-1.txt"]})
	c.remains("item-0.txt", "item-2.txt")
	h.Kill()
	delete(c.put, "item-1.txt")
	for name, it := range c.take(c.start(), 2) { // fails on anything that is not one of the two
		if it.Key != items[name].Key {
			c.t.Errorf("the key of %s changed from %q to %q when another item was removed; do not use positions as keys", name, items[name].Key, it.Key)
		}
	}
}

func (c *sourceCheck) sparesChanged() {
	const name = "changing.txt"
	c.add(name, 100)
	h := c.start()
	old := c.take(h, 1)[name]
	c.put[name] = randomBytes(123)
	c.f.Replace(c.t, name, c.put[name])
	if err := h.Settle(location, old.Key, sdk.Delivered); err != nil && !sdk.IsGone(err) {
		c.t.Errorf("settling an item that was replaced returned %v, want nil or Gone", err)
	}
	c.remains(name)
	if h.polls(location) {
		h.List(location) // a listing during the settle may have seen the item under a temporary name
	}
	h.wait("the new item", func() bool { return h.hasOtherLocked(old.Key) })
	h.change(func() { delete(h.items[location], old.Key) })
	c.settle(h, c.take(h, 1))
	c.remains()
}

// refusesOtherVersion reads items that shrank or grew after they were listed, as happens with
// files that are still being written.
func (c *sourceCheck) refusesOtherVersion() {
	sizes := map[string]int{"shorter.txt": 10, "longer.txt": 1000}
	for name := range sizes {
		c.add(name, 100)
	}
	h := c.startOnDemand() // another listing would drop the old keys
	items := c.take(h, len(sizes))
	for name, size := range sizes {
		replacement := randomBytes(size)
		c.f.Replace(c.t, name, replacement)
		h.change(func() {
			if h.items[location][items[name].Key].GetMutable() { // its key covers every version
				c.put[name] = replacement
			}
		})
		content, err := h.Take(location, items[name].Key)
		if err == nil && c.identify(content) != name {
			c.t.Errorf("reading the key of %s returned a different item's content", name)
		}
	}
}

// quietTime is how long a check waits to confirm that something does not happen.
const quietTime = 300 * time.Millisecond

func (c *sourceCheck) idleWithoutLease() {
	c.addSome()
	h := c.startWithoutLease()
	h.Poll(location)
	h.Ping()
	if h.within(quietTime, func() bool { return len(h.items[location]) > 0 || h.listings[location] > 0 }) {
		c.t.Error("the source was listed without a lease")
	}
	h.Lease(time.Hour)
	c.take(h, len(c.put))
}

func (c *sourceCheck) stopsAtLeaseEnd() {
	c.addSome()
	h := c.start()
	items := c.take(h, len(c.put))
	h.Lease(20 * time.Millisecond)
	if code := h.WaitExit(); code != protocol.ExitLeaseEnded {
		c.t.Errorf("exit status after the lease expired is %d, want %d", code, protocol.ExitLeaseEnded)
	}
	for _, it := range items {
		// The lease has expired, so this must have no effect.
		h.send(settleMessage(it.Key))
	}
	h.Kill()
	c.remains(names(c.put)...)
}

func (c *sourceCheck) drains() {
	c.addSome()
	h := c.start()
	items := c.take(h, len(c.put))
	h.Drain()
	c.add("late.txt", 50)
	h.Poll(location)
	h.Ping()
	late := func() bool {
		for key := range h.items[location] {
			if !slices.ContainsFunc(values(items), func(it Item) bool { return it.Key == key }) {
				return true
			}
		}
		return false
	}
	if h.within(quietTime, late) {
		c.t.Error("an item was listed or offered after the drain")
	}
	c.settle(h, items) // items taken before the drain can still be settled
	c.remainsAfterSettle("late.txt")
}

func (c *sourceCheck) backsOff() {
	c.addSome()
	c.f.Down(c.t)
	h := c.start()
	if why := h.WaitBackingOff(location); why == "" {
		c.t.Error("the location is backing off but reported no error text")
	}
	c.f.Up(c.t)
	h.Poll(location)
	c.settle(h, c.take(h, len(c.put)))
	h.WaitWorking(location)
	c.remainsAfterSettle()
}

func (c *sourceCheck) leavesNothing() {
	c.addSome()
	noLeaks(c.t, c.Timeout, c.Goroutines, func() {
		h := c.start()
		c.settle(h, c.take(h, len(c.put)))
		h.Kill()
	})
}

// survivesKills kills the process during a read and during a settle, then recovers the way the
// runtime does.
func (c *sourceCheck) survivesKills() {
	c.addSome()
	h := c.start()
	key := h.WaitItems(location, len(c.put))[0].Key
	dir := h.t.TempDir()
	h.sendNoWait("take", key, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: &adapterpb.Take{
		Location: location, Key: key, SpoolDir: dir, InlineMax: inlineMax, MaxBytes: maxBytes}}})
	h.Kill()
	c.remains(names(c.put)...)
	const name = "item-1.txt"
	h = c.start()
	items := c.take(h, len(c.put))
	if c.Kept {
		return
	}
	h.sendNoWait("settle", items[name].Key, settleMessage(items[name].Key))
	h.Kill()
	if !slices.Contains(c.f.Remaining(c.t), name) { // the settle finished before the kill
		delete(c.put, name)
	}
	c.remains(names(c.put)...)
	h = c.start()
	c.settle(h, c.take(h, len(c.put)))
	c.remains()
}

// sendNoWait sends a request without waiting for the reply.
func (h *Handler) sendNoWait(verb, key string, m *adapterpb.ToAdapter) {
	h.change(func() { h.waiting[verb+"\x00"+location+"\x00"+key] = true })
	h.send(m)
}
