package adaptertest

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// The checks in this file compare listings and keys with the source's items.

// defaultListingSize exceeds the most common page size.
const defaultListingSize = 110

func (c *sourceCheck) listsEverything() {
	c.add("listed-0000.txt", 20)
	h := c.startOnDemand()
	h.WaitItems(location, 1)
	if !h.polls(location) {
		c.t.Skip(notApplicable + "a pushed source has no listing")
	}
	n := orDefault(c.ListingSize, defaultListingSize)
	for i := 1; i < n; i++ {
		c.add(fmt.Sprintf("listed-%04d.txt", i), 20)
	}
	deadline := time.Now().Add(h.timeout)
	for h.Poll(location); !h.within(quietTime, func() bool { return len(h.items[location]) >= n }); h.Poll(location) {
		if time.Now().After(deadline) || c.t.Context().Err() != nil {
			c.t.Fatalf("the source has %d items, but the listing has only %d", n, len(h.Items(location)))
		}
	}
}

// forgetsSettled settles one item while another has a similar name and a third is not listed yet.
func (c *sourceCheck) forgetsSettled() {
	const name, similar, late = "order.txt", "order.txt.txt", "late.txt"
	c.add(name, 100)
	c.add(similar, 101)
	h := c.startOnDemand()
	items := c.take(h, len(c.put))
	c.add(late, 102)
	c.settle(h, map[string]Item{name: items[name]})
	c.remains(similar, late)
	if c.t.Failed() {
		return
	}
	if h.polls(location) {
		h.List(location)
	}
	h.WaitItems(location, 2)
	for _, it := range h.Items(location) {
		if it.Key == items[name].Key {
			c.t.Fatalf("%s is still listed or offered after it was settled", name)
		}
		if it.Key == items[similar].Key {
			continue
		}
		if content, err := h.Take(location, it.Key); err == nil && c.identify(content) == name {
			c.t.Fatalf("%s is listed under the new key %q after it was settled, so it would be delivered again", name, it.Key)
		}
	}
}

// noticesRewrite overwrites an item with content of the same size.
func (c *sourceCheck) noticesRewrite() {
	const name, size = "changing.txt", 100
	c.add(name, size)
	h := c.start()
	old := c.take(h, 1)[name]
	c.put[name] = randomBytes(size)
	newKey := func() bool { return h.hasOtherLocked(old.Key) }
	if c.f.Rewrite != nil {
		c.f.Rewrite(c.t, name, c.put[name])
	} else {
		// Repeat until a clock with a resolution of two seconds has advanced.
		for _, wait := range []time.Duration{quietTime, time.Second, time.Second, 0} {
			c.f.Replace(c.t, name, c.put[name])
			if h.within(wait, newKey) {
				break
			}
		}
	}
	// Settle first, because a source may reuse an item's attributes while it is in flight.
	if !c.Kept {
		if err := h.Settle(location, old.Key, sdk.Delivered); err != nil && !sdk.IsGone(err) {
			c.t.Errorf("settling an item that was overwritten returned %v, want nil or Gone", err)
		}
		if len(c.f.Remaining(c.t)) == 0 {
			c.t.Fatalf("%s was overwritten with content of the same size, and settling the old version removed the new one, which was never read", name)
		}
	}
	if !h.within(h.timeout, newKey) {
		c.t.Errorf("%s was overwritten with content of the same size, but no new key replaced %q, so the new content would never be delivered", name, old.Key)
	}
}

// hasOtherLocked reports whether the location has an item with another key, or one that keeps its key
// when it changes.
func (h *Handler) hasOtherLocked(key string) bool {
	for other, it := range h.items[location] {
		if other != key || it.GetMutable() {
			return true
		}
	}
	return false
}
