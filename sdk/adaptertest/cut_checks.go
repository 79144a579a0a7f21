package adaptertest

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// The checks in this file cut connections mid-transfer. They need a fixture with a Proxy.

// survivesCuts cuts the connection at various offsets during listings and reads. A truncated
// result must never be reported as complete.
func (c *sourceCheck) survivesCuts() {
	if c.f.Proxy == nil {
		c.t.Skip("not applicable: the fixture has no Proxy")
	}
	const large = "large.bin"
	c.add(large, 300_000)
	for i := range 20 {
		c.add(fmt.Sprintf("small-%02d.txt", i), 100+i)
	}
	h := c.start()
	known := c.take(h, len(c.put))
	if !h.polls(location) {
		c.t.Skip("not applicable: the broker handles broken connections of a pushed source")
	}
	for _, after := range []int64{0, 30, 300, 3_000, 100_000, 299_990} {
		c.f.Proxy.CutAfter(after)
		c.listsAllOrNothing(h, known, after)
		if content, err := h.Take(location, known[large].Key); err == nil && c.identify(content) != large {
			c.t.Errorf("the connection was cut after %d bytes, and the read returned a different item's content", after)
		}
	}
	c.f.Proxy.CutAfter(-1)
	c.settle(h, c.take(h, len(c.put)))
	c.remainsAfterSettle()
}

// listsAllOrNothing lists the source over a connection that is cut.
func (c *sourceCheck) listsAllOrNothing(h *Handler, known map[string]Item, after int64) {
	c.t.Helper()
	h.mu.Lock()
	before := h.listings[location]
	h.mu.Unlock()
	h.Poll(location)
	listed := h.within(quietTime, func() bool { return h.listings[location] > before })
	if !listed {
		return
	}
	there := map[string]bool{}
	for _, it := range h.Items(location) {
		there[it.Key] = true
	}
	for name, it := range known {
		if !there[it.Key] {
			c.t.Errorf("the connection was cut after %d bytes, and the adapter returned a listing without %s instead of an error; the runtime would treat that item as removed", after, name)
			return
		}
	}
}

// survivesCuts cuts the connection during sends, in both the request and the response.
func (c *sinkCheck) survivesCuts() {
	if c.f.Proxy == nil {
		c.t.Skip("not applicable: the fixture has no Proxy")
	}
	h := c.start()
	var all []Message
	for _, cut := range []struct{ to, from int64 }{{1, -1}, {1000, -1}, {60_000, -1}, {99_000, -1}, {-1, 0}, {-1, 20}, {-1, 100}, {-1, 500}} {
		m := c.newMessage(100_000)
		c.f.Proxy.CutBeyond(cut.to, cut.from)
		err := h.Send(port, m)
		c.f.Proxy.CutAfter(-1)
		all = append(all, m)
		if err == nil {
			continue
		}
		if sdk.IsDisconnected(err) && c.has(m) {
			c.t.Errorf("send over a cut connection returned Disconnected (%v), but the message arrived; the runtime would send a duplicate", err)
			continue
		}
		c.sendAgain(h, m, "after a cut connection", sdk.IsDisconnected(err))
	}
	c.arrived(all...)
}

// has reports whether a message is at the destination.
func (c *sinkCheck) has(m Message) bool {
	c.t.Helper()
	for _, r := range c.f.Received(c.t) {
		if string(r.Content) == string(m.Parts[0].Content) {
			return true
		}
	}
	return false
}

// sendAgain retries a failed send the way the runtime does. It probes first, unless the message
// is known to be absent, and repeats until the send succeeds.
func (c *sinkCheck) sendAgain(h *Handler, m Message, after string, absent bool) {
	c.t.Helper()
	m.Attempted = true
	deadline := time.Now().Add(h.timeout)
	for {
		m.Redelivered = !absent
		if c.Probes && !absent {
			arrival, err := h.Probe(port, m)
			if err == nil && arrival == sdk.Arrived {
				return
			}
			if err == nil && arrival == sdk.Unknown && !c.Deduplicates {
				c.t.Skipf("%s, the probe returned Unknown, so the message would be in doubt and is not retried", after)
			}
			m.Redelivered = err != nil || arrival != sdk.Absent
		}
		err := h.Send(port, m)
		if err == nil {
			return
		}
		absent = sdk.IsDisconnected(err)
		if time.Now().After(deadline) {
			c.t.Fatalf("resending %s kept failing: %v", after, err)
		}
		h.within(quietTime, func() bool { return false }) // delay between retries
	}
}
