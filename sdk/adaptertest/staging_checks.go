package adaptertest

import (
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const notStaging = "not applicable: the port does not stage messages"

// stagingChecks run for every sink that stages.
var stagingChecks = []struct {
	name, duty string
	check      func(*sinkCheck, *Handler)
}{
	{"stages invisibly and publishes once", "No consumer sees a staged message. Any process can publish it with the receipt alone, " +
		"also during a drain, and however often it does, the message arrives once.", (*sinkCheck).publishesOnce},
	{"knows what it published after a consumer took it", "Keep evidence of a publication until Release, so that a successor answers `arrived` " +
		"without sending again. A probe must not take that evidence for proof of absence.", (*sinkCheck).remembersPublishing},
	{"never takes a removed message for a published one", "A staged message also disappears by Abort, by a cleanup job, or with its server. " +
		"Answering `arrived` then loses it.", (*sinkCheck).neverGuessesArrival},
	{"stages again without leftovers", "If the message is marked as attempted, remove what earlier attempts staged. " +
		"Their receipts must not deliver a second copy.", (*sinkCheck).restages},
}

func (c *sinkCheck) stage(h *Handler, m Message) string {
	c.t.Helper()
	receipt, err := h.Stage(port, m)
	if err != nil {
		c.t.Fatalf("stage %d bytes: %v", len(m.Parts[0].Content), err)
	}
	if receipt == "" || len(receipt) > sdk.MaxReceiptBytes {
		c.t.Fatalf("the receipt has %d bytes, want 1 to %d", len(receipt), sdk.MaxReceiptBytes)
	}
	return receipt
}

func (c *sinkCheck) publish(h *Handler, m Message, receipt string, repeated bool) sdk.Publication {
	c.t.Helper()
	result, err := h.Publish(port, m, receipt, repeated)
	if err != nil || result.Arrival != sdk.Arrived {
		c.t.Fatalf("publish (repeated: %v): answer %d, error %v; want arrived", repeated, result.Arrival, err)
	}
	return result
}

func (c *sinkCheck) release(h *Handler, receipt string) {
	c.t.Helper()
	if err := h.Release(port, receipt); err != nil {
		c.t.Errorf("release: %v", err)
	}
}

// failOver replaces a process by its successor.
func (c *sinkCheck) failOver(h *Handler) *Handler {
	c.t.Helper()
	h.Kill()
	return c.start()
}

func (c *sinkCheck) nothingLeft(after string) {
	c.t.Helper()
	if c.f.Left == nil {
		return
	}
	if left := c.f.Left(c.t); len(left) > 0 {
		c.t.Errorf("after %s, the destination still has %q", after, left)
	}
}

func (c *sinkCheck) publishesOnce(h *Handler) {
	var all []Message
	var receipts []string
	for _, size := range c.Sizes {
		m := c.newMessage(size)
		all, receipts = append(all, m), append(receipts, c.stage(h, m))
	}
	if h.Follows(port) {
		m := c.newMessage(1<<20 + 1)
		sent := h.sendGrowing(port, m, "", true)
		if err := wireErr(sent.GetError()); err != nil {
			c.t.Fatalf("stage while the content grows: %v", err)
		}
		all, receipts = append(all, m), append(receipts, sent.GetReceipt())
	}
	c.arrived()
	h = c.failOver(h)
	h.Drain()
	for i, m := range all {
		if c.publish(h, m, receipts[i], i%2 == 1).Inferred {
			c.t.Error("publish calls the arrival inferred, although this call published the message")
		}
		c.publish(h, m, receipts[i], true)
		c.release(h, receipts[i])
		c.release(h, receipts[i])
	}
	c.arrived(all...)
}

func (c *sinkCheck) remembersPublishing(h *Handler) {
	m, aborted := c.newMessage(1000), c.newMessage(1001)
	receipt, abortedReceipt := c.stage(h, m), c.stage(h, aborted)
	c.publish(h, m, receipt, false)
	c.publish(h, aborted, abortedReceipt, false)
	want := []Message{m, aborted}
	if c.f.Take != nil {
		c.f.Take(c.t)
		want = nil
	}
	h = c.failOver(h)
	c.publish(h, m, receipt, true)
	if got, err := h.Abort(port, abortedReceipt); err != nil || got == sdk.Absent {
		c.t.Errorf("abort of a published message: answer %d, error %v; want arrived or unknown", got, err)
	}
	m.Redelivered = true
	if got, err := h.Probe(port, m); c.f.Take != nil && err == nil && got == sdk.Absent {
		c.t.Error("probe says that a published message has not arrived: it would be sent twice")
	}
	c.release(h, receipt)
	c.arrived(want...)
	c.nothingLeft("Release")
}

func (c *sinkCheck) neverGuessesArrival(h *Handler) {
	m := c.newMessage(1000)
	receipt := c.stage(h, m)
	h = c.failOver(h)
	if got, err := h.Abort(port, receipt); err != nil || got != sdk.Absent {
		c.t.Errorf("abort of a staged message: answer %d, error %v; want absent", got, err)
	}
	c.nothingLeft("Abort")
	c.isGone(h, m, receipt, "Abort")
	if c.f.CleanUp != nil {
		m = c.newMessage(1001)
		receipt = c.stage(h, m)
		c.f.CleanUp(c.t)
		h = c.failOver(h)
		c.isGone(h, m, receipt, "a cleanup job")
	}
	c.arrived()
	if c.f.Down != nil && c.f.Up != nil {
		c.publishesAfterOutage(h)
	}
}

// isGone checks the answers about a staged message that was removed.
func (c *sinkCheck) isGone(h *Handler, m Message, receipt, by string) {
	c.t.Helper()
	if got, err := h.Publish(port, m, receipt, true); err != nil || got.Arrival != sdk.Unknown {
		c.t.Errorf("repeated publish of a message that %s removed: answer %d, error %v; want unknown", by, got.Arrival, err)
	}
	if _, err := h.Publish(port, m, receipt, false); !sdk.IsPermanent(err) {
		c.t.Errorf("first publish of a message that %s removed: %v, want a permanent error", by, err)
	}
	if got, err := h.Abort(port, receipt); err != nil || got != sdk.Unknown {
		c.t.Errorf("abort of a message that %s removed: answer %d, error %v; want unknown", by, got, err)
	}
}

func (c *sinkCheck) publishesAfterOutage(h *Handler) {
	m := c.newMessage(1002)
	receipt := c.stage(h, m)
	c.f.Down(c.t)
	if got, err := h.Publish(port, m, receipt, true); err == nil && got.Arrival == sdk.Arrived {
		c.t.Error("publish answers arrived while the destination is down")
	}
	c.f.Up(c.t)
	for deadline := time.Now().Add(h.timeout); time.Now().Before(deadline); h.within(quietTime, func() bool { return false }) {
		if _, err := h.Publish(port, m, receipt, true); err == nil {
			break
		}
	}
	c.publish(h, m, receipt, true)
	c.release(h, receipt)
	c.arrived(m)
}

func (c *sinkCheck) restages(h *Handler) {
	m := c.newMessage(1000)
	receipts := []string{c.stage(h, m)}
	m.Attempted = true
	receipts = append(receipts, c.stage(h, m))
	h = c.failOver(h)
	last := c.stage(h, m)
	c.publish(h, m, last, false)
	c.release(h, last)
	c.arrived(m)
	want := []Message{m}
	if c.f.Take != nil {
		c.f.Take(c.t)
		want = nil
	}
	for _, receipt := range receipts {
		_, _ = h.Publish(port, m, receipt, true) // a former owner's late call; only its effect matters
	}
	c.arrived(want...)
}
