package adaptertest

import (
	"fmt"
	"maps"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// The source checks in this file cover pausing, inline content, recall and ordering.

// offerInlineMax is the maximum size of content sent with an offer. It matches the runtime's limit.
const offerInlineMax = 64 << 10

// without returns the items in all that are not in known.
func without(known map[string]Item, all []Item) []Item {
	var out []Item
	for _, it := range all {
		seen := false
		for _, one := range known {
			seen = seen || one.Key == it.Key
		}
		if !seen {
			out = append(out, it)
		}
	}
	return out
}

// quiet verifies that no new item appears within quietTime.
func (c *sourceCheck) quiet(h *Handler, known map[string]Item, when string) {
	c.t.Helper()
	if h.offersMore(known) {
		c.t.Errorf("an item was listed or offered %s", when)
	}
}

// offersMore reports whether a new item appears within quietTime.
func (h *Handler) offersMore(known map[string]Item) bool {
	h.t.Helper()
	h.Ping()
	// The callback runs with the handler's lock held, so it cannot call Items.
	return h.within(quietTime, func() bool {
		for key := range h.items[location] {
			if len(without(known, []Item{{Key: key}})) > 0 {
				return true
			}
		}
		return false
	})
}

func (c *sourceCheck) pauses() {
	c.addSome()
	h := c.start()
	items := c.take(h, len(c.put))
	h.Pause(location, true)
	h.awaitPause(location)
	late := "late.txt"
	c.add(late, 50)
	if !h.polls(location) {
		c.quiet(h, items, "during the pause")
	} else if h.offersMore(items) {
		// A slow listing may have begun before the pause. It has now ended, and none may follow.
		items = c.take(h, len(c.put))
		late = "later.txt"
		c.add(late, 51)
		c.quiet(h, items, "during the pause")
	}
	c.settle(h, items) // items taken before the pause can still be settled
	c.remainsAfterSettle(late)
	if h.polls(location) {
		h.Poll(location) // an explicit poll works during a pause
		h.wait("the late item", func() bool { return len(h.items[location]) > 0 })
	}
	h.Pause(location, false)
	c.takeRest(h, items)
	c.remainsAfterSettle()
}

// takeRest takes and settles the items that are not in known.
func (c *sourceCheck) takeRest(h *Handler, known map[string]Item) {
	c.t.Helper()
	all := c.put
	defer func() { c.put = all }()
	c.put = maps.Clone(all)
	for name, it := range known {
		delete(c.put, name)
		h.change(func() { delete(h.items[location], it.Key) })
	}
	if c.Kept { // kept items appear in every listing
		c.put = all
		c.take(h, len(all))
		return
	}
	c.settle(h, c.take(h, len(c.put)))
}

func (c *sourceCheck) startsPaused() {
	c.addSome()
	e := c.endpoint()
	e.Paused = true
	h := c.startEndpoint(e)
	h.Lease(time.Hour)
	h.awaitPause(location)
	c.quiet(h, nil, "although the location started paused")
	h.Pause(location, false)
	c.settle(h, c.take(h, len(c.put)))
	c.remainsAfterSettle()
}

func (c *sourceCheck) offersContent() {
	for i, size := range []int{0, 1, 1000, offerInlineMax, offerInlineMax + 1} {
		c.add(fmt.Sprintf("offered-%d.bin", i), size)
	}
	e := c.endpoint()
	e.OfferInlineMax = offerInlineMax
	h := c.startEndpoint(e)
	h.Lease(time.Hour)
	items := c.take(h, len(c.put)) // inline or not
	for name, it := range items {
		inline := h.cameWithOffer(location, it.Key)
		fitsInline := it.Size >= 0 && it.Size <= offerInlineMax
		want := !h.polls(location) && fitsInline
		if inline != want {
			c.t.Errorf("%s declares %d bytes; content sent with the offer: %v, want %v (check that its parts do not exceed the declared size)", name, it.Size, inline, want)
		}
	}
	c.settle(h, items)
	c.remainsAfterSettle()
	if h.polls(location) {
		c.t.Skip(notApplicable + "a polled source makes no offers")
	}
}

func (c *sourceCheck) recalls() {
	c.addSome()
	h := c.start()
	items := c.take(h, len(c.put))
	const name = "item-1.txt"
	key := items[name].Key
	if !h.polls(location) && !c.Recalls {
		if err := h.Recall(location, key+"-of-another"); !sdk.IsPermanent(err) {
			c.t.Errorf("recall returned %v; want a permanent error from a source that cannot recall items (if it can, set Recalls in the case)", err)
		}
		c.t.Skip(notApplicable + "the source cannot recall items")
	}
	if err := c.applyVerdict(h, key, sdk.Suspended); err != nil {
		c.t.Fatalf("settle %s as suspended: %v", name, err)
	}
	delete(items, name)
	c.settle(h, items)
	c.recallOne(h, name, key, sdk.Suspended) // suspended again, so it stays in place
	h.Kill()
	h = c.start()
	c.recallOne(h, name, key, sdk.Retry)
	c.recallOne(h, name, key, sdk.Delivered)
	c.remains()
	if h.polls(location) || c.Stored {
		return
	}
	if err := h.Recall(location, key); !sdk.IsGone(err) {
		c.t.Errorf("recalling a delivered item returned %v, want Gone", err)
	}
}

// recallOne recalls an item, reads it and settles it.
func (c *sourceCheck) recallOne(h *Handler, name, key string, v sdk.Verdict) {
	c.t.Helper()
	if err := h.Recall(location, key); err != nil {
		c.t.Fatalf("recall %s: %v", name, err)
	}
	it := h.WaitItem(location, key)
	content, err := h.Take(location, key)
	if err != nil {
		c.t.Fatalf("take %s after its recall: %v", name, err)
	}
	if got := c.identify(content); got != name {
		c.t.Errorf("recalling %s returned %s instead", name, got)
	}
	c.checkItem(it, content, name)
	if err := c.applyVerdict(h, key, v); err != nil {
		c.t.Fatalf("settle %s after its recall: %v", name, err)
	}
}

// applyVerdict settles an item. The runtime settles polled items only as delivered, so other
// verdicts are not sent to an external process. The Go SDK accepts them.
func (c *sourceCheck) applyVerdict(h *Handler, key string, v sdk.Verdict) error {
	c.t.Helper()
	neverSentByRuntime := v != sdk.Delivered && h.polls(location)
	if h.process != nil && neverSentByRuntime {
		return nil
	}
	return h.Settle(location, key, v)
}

// preservesOrder takes and settles items one at a time, as the runtime does for an ordered location.
func (c *sourceCheck) preservesOrder() {
	if c.f.MakeOrdered != nil {
		c.f.MakeOrdered(c.t)
	}
	var want []string
	for i := range 8 {
		name := fmt.Sprintf("ordered-%d.txt", 9-i) // deliberately not in name order
		want = append(want, name)
		c.add(name, 100+i)
	}
	e := c.endpoint()
	e.Ordered = true
	h := c.startEndpoint(e)
	h.Lease(time.Hour)
	for i, name := range want {
		h.wait(fmt.Sprintf("item %d", i+1), func() bool { return len(h.order[location]) > i })
		if n := len(h.Items(location)); n > 1 && !h.polls(location) {
			c.t.Errorf("an ordered location offered %d items at the same time, want 1", n)
		}
		key := h.arrivals(location)[i]
		content, err := h.Take(location, key)
		if err != nil {
			c.t.Fatalf("take item %d: %v", i+1, err)
		}
		if got := c.identify(content); got != name {
			c.t.Fatalf("item %d is %s, want %s", i+1, got, name)
		}
		if c.Kept {
			continue
		}
		if err := h.Settle(location, key, sdk.Delivered); err != nil {
			c.t.Fatalf("settle item %d: %v", i+1, err)
		}
	}
}
