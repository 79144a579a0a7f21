package adaptertest

import (
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The checks in this file call a source while its server is down, and over connections that break
// in the middle of the call. An adapter may return an error, wait, or succeed from a cache. It
// must not report something that did not happen.

// survivesCuts cuts the connection during listings and reads.
func (c *sourceCheck) survivesCuts() {
	const large = "large.bin"
	c.add(large, 300_000)
	h := c.startOnDemand()
	h.WaitItems(location, 1)
	if !h.polls(location) {
		c.t.Skip(notApplicable + "the broker handles broken connections of a pushed source")
	}
	for i := range 20 {
		c.add(fmt.Sprintf("small-%02d.txt", i), 100+i)
	}
	c.relist(h) // before any read, during which a source may repeat its previous listing
	known := c.take(h, len(c.put))
	c.f.Proxy.cutEverywhere(insideTurns, func() trial {
		c.relist(h)
		return c.listing(h, values(known))
	})
	c.f.Proxy.cutEverywhere(insideTurns, func() trial {
		c.relist(h)
		return c.reading(h, known[large].Key, h.timeout)
	})
	c.relist(h)
	c.settle(h, c.take(h, len(c.put)))
	c.remainsAfterSettle()
	c.f.Proxy.skipUnlessCut(c.t)
}

// settlesOverCuts cuts the connection during settles, flushes and recalls. Each trial gets a new
// process, so that it does not wait for the previous one's backoff.
func (c *sourceCheck) settlesOverCuts() {
	var h *Handler
	restart := func(name string) Item {
		if h != nil {
			h.Kill()
		}
		h = c.startWithItem(name)
		return c.take(h, 1)[name]
	}
	const name = "item.txt"
	c.f.Proxy.cutEverywhere(betweenTurns, func() trial {
		it := restart(name)
		return c.settling(h, name, it.Key, h.timeout)
	})
	if !c.Recalls || h.polls(location) {
		c.f.Proxy.skipUnlessCut(c.t)
		return
	}
	key := restart(name).Key
	c.suspend(h, key)
	c.f.Proxy.cutEverywhere(betweenTurns, func() trial {
		h.Kill()
		h = c.startOnDemand()
		c.recallOne(h, name, key, sdk.Suspended) // opens a connection
		return c.recalling(h, key, h.timeout)
	})
	c.f.Proxy.skipUnlessCut(c.t)
}

// startWithItem starts a handler on a source that has the named item. A broker may apply the previous
// trial's acknowledgment just after the item was seen there, and the item is then added again.
func (c *sourceCheck) startWithItem(name string) *Handler {
	remains := func() bool { return slices.Contains(c.f.Remaining(c.t), name) }
	if remains() {
		h := c.startOnDemand()
		hasAnswered := func() bool { return len(h.items[location]) > 0 || h.listings[location] > 0 }
		if h.within(h.timeout, hasAnswered) {
			return h
		}
		h.Kill()
		if remains() {
			c.t.Fatalf("%s is still at the source, but was not offered within %v", name, h.timeout)
		}
	}
	c.add(name, 100)
	return c.startOnDemand()
}

// reconnectShare is the factor by which the reply timeout is shortened for an in-process pushed
// source during an outage. Broker clients usually block until they reconnect, so no reply is expected.
const reconnectShare = 50

// survivesOutage takes the source down after it was listed, and then calls every method.
func (c *sourceCheck) survivesOutage() {
	c.addSome()
	h := c.startOnDemand()
	items := h.WaitItems(location, len(c.put))
	content, err := h.Take(location, items[0].Key)
	if err != nil {
		c.t.Fatalf("take %s: %v", items[0].Key, err)
	}
	var trials []trial
	wait := h.timeout
	if h.polls(location) {
		trials = append(trials, c.listing(h, items))
	} else if c.Launch == nil {
		wait /= reconnectShare
	}
	trials = append(trials, c.reading(h, items[1].Key, wait))
	usesRecaller := c.Recalls && !h.polls(location)
	if usesRecaller && !c.Kept {
		c.suspend(h, items[2].Key)
		trials = append(trials, c.recalling(h, items[2].Key, wait))
	}
	if !c.Kept {
		trials = append(trials, c.settling(h, c.identify(content), items[0].Key, wait))
	}
	c.f.Down(c.t)
	for _, t := range trials {
		t.call()
	}
	c.f.Up(c.t)
	for _, t := range trials {
		t.verify("while the source was down")
	}
}

func (c *sourceCheck) suspend(h *Handler, key string) {
	c.t.Helper()
	if err := h.Settle(location, key, sdk.Suspended); err != nil {
		c.t.Fatalf("settle %s as suspended: %v", key, err)
	}
}

// relist lists the source and waits until it has recovered. That also leaves a working
// connection in the adapter's pool.
func (c *sourceCheck) relist(h *Handler) {
	c.t.Helper()
	var before int
	h.change(func() { before = h.listings[location] })
	h.Poll(location)
	h.wait("a complete listing", func() bool { return h.listings[location] > before })
	h.WaitWorking(location)
}

func (c *sourceCheck) listing(h *Handler, known []Item) trial {
	missing := 0
	call := func() {
		var listings, states int
		h.change(func() {
			listings = h.listings[location]
			states = len(h.states[location])
		})
		h.Poll(location)
		h.within(h.timeout, func() bool {
			if h.listings[location] == listings {
				return slices.ContainsFunc(h.states[location][states:], func(s *adapterpb.EndpointState) bool {
					return s.GetState() == adapterpb.EndpointState_BACKING_OFF
				})
			}
			for _, it := range known {
				if h.items[location][it.Key] == nil {
					missing++
				}
			}
			return true
		})
	}
	return trial{call, func(fault string) {
		if missing > 0 {
			c.t.Fatalf("list omitted %d of %d items instead of returning an error %s; the runtime would treat them as removed", missing, len(known), fault)
		}
	}}
}

func (c *sourceCheck) reading(h *Handler, key string, wait time.Duration) trial {
	var reply *adapterpb.FromAdapter
	take := &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: &adapterpb.Take{
		Location: location, Key: key, SpoolDir: c.t.TempDir(), InlineMax: inlineMax, MaxBytes: maxBytes}}}
	return trial{func() { reply = h.askWithin(wait, "take", key, take) }, func(fault string) {
		c.stillThere("open", wireErr(reply.GetReadFailed().GetError()), fault)
		if read := reply.GetContent(); read != nil {
			c.identify(h.content(nil, read)) // fails on truncated content
		}
	}}
}

func (c *sourceCheck) recalling(h *Handler, key string, wait time.Duration) trial {
	var reply *adapterpb.FromAdapter
	recall := &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Recall{Recall: &adapterpb.Recall{Location: location, Key: key}}}
	return trial{func() { reply = h.askWithin(wait, "recall", key, recall) }, func(fault string) {
		c.stillThere("recall", wireErr(reply.GetRecalled().GetError()), fault)
	}}
}

// stillThere fails the check if err would drop or suspend an intact item.
func (c *sourceCheck) stillThere(method string, err error, fault string) {
	switch {
	case sdk.IsGone(err):
		c.t.Fatalf("%s returned Gone (%v) %s, but the item exists; return Gone only if the source confirms that, and otherwise Disconnected", method, err, fault)
	case sdk.IsPermanent(err):
		c.t.Fatalf("%s returned a permanent error (%v) %s, so the item would be suspended; return Disconnected", method, err, fault)
	}
}

// settling returns a trial that settles an item. It drains a polled source first, so that the
// source replies with its error instead of retrying.
func (c *sourceCheck) settling(h *Handler, name, key string, wait time.Duration) trial {
	var reply *adapterpb.FromAdapter
	call := func() {
		if h.polls(location) {
			h.Drain()
		}
		reply = h.askWithin(wait, "settle", key, settleMessage(key))
	}
	return trial{call, func(fault string) {
		if reply == nil {
			return // an adapter may wait for the fault to end
		}
		err := wireErr(reply.GetSettled().GetError())
		reportedRemoved := err == nil || sdk.IsGone(err)
		if !reportedRemoved || !slices.Contains(c.f.Remaining(c.t), name) {
			return
		}
		answer := "success"
		if err != nil {
			answer = fmt.Sprintf("Gone (%v)", err)
		}
		c.t.Fatalf("settle returned %s %s, but %s is still at the source and would be delivered again; return the error from Settle and Flush", answer, fault, name)
	}}
}

// askWithin sends a request about an item and returns the reply, or nil if none comes within d.
func (h *Handler) askWithin(d time.Duration, verb, key string, m *adapterpb.ToAdapter) (reply *adapterpb.FromAdapter) {
	id := verb + "\x00" + location + "\x00" + key
	h.change(func() { delete(h.answers, id) })
	h.sendNoWait(verb, key, m)
	h.within(d, func() bool {
		reply = h.answers[id]
		return reply != nil
	})
	gapIf(h.t, reply == nil, "the reply to a "+verb+" during a fault, because none came in time")
	return reply
}
