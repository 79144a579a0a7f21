package adaptertest

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// The checks that cut connections in the middle. They need a fixture with a Proxy.

// survivesCuts breaks off listings and readings after some bytes from the server. None may pass
// for a whole one.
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
			c.t.Errorf("the connection was cut after %d bytes, and another item was delivered for it", after)
		}
	}
	c.f.Proxy.CutAfter(-1)
	c.settle(h, c.take(h, len(c.put)))
	c.remainsAfterSettle()
}

// listsAllOrNothing has the source listed over a connection that breaks.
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
			c.t.Errorf("the connection was cut after %d bytes, and a listing without %s was given for a complete one: the item counts as gone", after, name)
			return
		}
	}
}

// survivesCuts breaks off sends, on their way there and in the answers.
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
			c.t.Errorf("send over a connection that was cut: %v; that says that the message has not arrived, and it has: it would be sent twice", err)
			continue
		}
		c.sendAgain(h, m, "over a connection that was cut", sdk.IsDisconnected(err))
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

// sendAgain is what the runtime does with a message after an error: it asks whether it has
// arrived, unless that is known, and sends it as long as that fails.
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
				c.t.Skipf("%s the port does not know whether the message has arrived: people decide then", after)
			}
			m.Redelivered = err != nil || arrival != sdk.Absent
		}
		err := h.Send(port, m)
		if err == nil {
			return
		}
		absent = sdk.IsDisconnected(err)
		if time.Now().After(deadline) {
			c.t.Fatalf("the message is not sent again %s: %v", after, err)
		}
		h.within(quietTime, func() bool { return false }) // a pause, as the policy's
	}
}
