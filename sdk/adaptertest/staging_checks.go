package adaptertest

import (
	"github.com/fairlead-io/fairlead/sdk"
)

const notStaging = notApplicable + "the port does not stage messages"

// stagingChecks run for every sink that stages.
var stagingChecks = []struct {
	name, duty  string
	check       func(*sinkCheck, *Handler)
	needsFaults bool
}{
	{"stages invisibly and publishes once", "A staged message must be invisible to consumers. Any process must be able to publish it " +
		"from the receipt alone, even during a drain, and publishing must be idempotent.", (*sinkCheck).publishesOnce, false},
	{"remembers a publication after a consumer removes the message", "Keep evidence of each publication until Release, so that the next owner can return " +
		"`arrived` without resending. A probe must not mistake that evidence for an unfinished attempt.", (*sinkCheck).remembersPublishing, false},
	{"never reports a deleted staged message as published", "A staged message can also disappear because of Abort or a cleanup job. " +
		"Returning `arrived` in those cases loses the message.", (*sinkCheck).neverGuessesArrival, false},
	{"stages again without leftovers", "If the message is marked as attempted, remove anything staged by earlier attempts. " +
		"Publishing their receipts must not deliver a second copy.", (*sinkCheck).restages, false},
	{"staging reports network errors", "If Stage, Publish, Abort or Release cannot reach the destination, return a retryable error. " +
		"Any other answer loses or duplicates the message, or leaves files behind.", (*sinkCheck).stagesDuringFaults, true},
}

func (c *sinkCheck) stage(h *Handler, m Message) string {
	c.t.Helper()
	receipt, err := h.Stage(port, m)
	if err != nil {
		c.t.Fatalf("stage %d bytes: %v", len(m.Parts[0].Content), err)
	}
	if receipt == "" || len(receipt) > sdk.MaxReceiptBytes {
		c.t.Fatalf("the receipt is %d bytes long, want 1 to %d", len(receipt), sdk.MaxReceiptBytes)
	}
	return receipt
}

func (c *sinkCheck) publish(h *Handler, m Message, receipt string, repeated bool) sdk.Publication {
	c.t.Helper()
	result, err := h.Publish(port, m, receipt, repeated)
	if err != nil || result.Arrival != sdk.Arrived {
		c.t.Fatalf("publish (repeated: %v) returned Arrival %d, error %v; want Arrived", repeated, result.Arrival, err)
	}
	return result
}

func (c *sinkCheck) release(h *Handler, receipt string) {
	c.t.Helper()
	if err := h.Release(port, receipt); err != nil {
		c.t.Errorf("release: %v", err)
	}
}

// failOver kills the process and starts its successor.
func (c *sinkCheck) failOver(h *Handler) *Handler {
	c.t.Helper()
	h.Kill()
	return c.start()
}

func (c *sinkCheck) nothingLeft(after string) {
	c.t.Helper()
	if c.f.Left == nil {
		c.t.Log(notTested + noLeft)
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
		all = append(all, m)
		receipts = append(receipts, c.stage(h, m))
	}
	if h.Follows(port) {
		m := c.newMessage(1<<20 + 1)
		sent := h.sendGrowing(port, m, "", true)
		if err := wireErr(sent.GetError()); err != nil {
			c.t.Fatalf("stage streamed content: %v", err)
		}
		all = append(all, m)
		receipts = append(receipts, sent.GetReceipt())
	}
	c.arrived()
	h = c.failOver(h)
	h.Drain()
	for i, m := range all {
		if c.publish(h, m, receipts[i], i%2 == 1).Inferred {
			c.t.Error("publish set Inferred, although this call published the message")
		}
		c.publish(h, m, receipts[i], true)
		c.release(h, receipts[i])
		c.release(h, receipts[i])
	}
	c.arrived(all...)
}

func (c *sinkCheck) remembersPublishing(h *Handler) {
	m := c.newMessage(1000)
	aborted := c.newMessage(1001)
	receipt := c.stage(h, m)
	abortedReceipt := c.stage(h, aborted)
	c.publish(h, m, receipt, false)
	c.publish(h, aborted, abortedReceipt, false)
	want := []Message{m, aborted}
	gapIf(c.t, c.f.Take == nil, noTake)
	if c.f.Take != nil {
		c.f.Take(c.t)
		want = nil
	}
	h = c.failOver(h)
	c.publish(h, m, receipt, true)
	if got, err := h.Abort(port, abortedReceipt); err != nil || got == sdk.Absent {
		c.t.Errorf("abort of a published message returned Arrival %d, error %v; want Arrived or Unknown", got, err)
	}
	m.Redelivered = true
	got, err := h.Probe(port, m)
	reportedAbsent := err == nil && got == sdk.Absent
	if c.f.Take != nil && reportedAbsent {
		c.t.Error("probe returned Absent for a published message, so the runtime would send a duplicate")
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
		c.t.Errorf("abort of a staged message returned Arrival %d, error %v; want Absent", got, err)
	}
	c.nothingLeft("Abort")
	c.checkRemoved(h, m, receipt, "Abort")
	gapIf(c.t, c.f.CleanUp == nil, "cleanup jobs, because the fixture has no CleanUp")
	if c.f.CleanUp != nil {
		m = c.newMessage(1001)
		receipt = c.stage(h, m)
		c.f.CleanUp(c.t)
		h = c.failOver(h)
		c.checkRemoved(h, m, receipt, "a cleanup job")
	}
	c.arrived()
}

// checkRemoved verifies the results of Publish and Abort for a staged message that was removed.
func (c *sinkCheck) checkRemoved(h *Handler, m Message, receipt, by string) {
	c.t.Helper()
	if got, err := h.Publish(port, m, receipt, true); err != nil || got.Arrival != sdk.Unknown {
		c.t.Errorf("repeated publish of a message removed by %s returned Arrival %d, error %v; want Unknown", by, got.Arrival, err)
	}
	if _, err := h.Publish(port, m, receipt, false); !sdk.IsPermanent(err) {
		c.t.Errorf("first publish of a message removed by %s returned %v, want a permanent error", by, err)
	}
	if got, err := h.Abort(port, receipt); err != nil || got != sdk.Unknown {
		c.t.Errorf("abort of a message removed by %s returned Arrival %d, error %v; want Unknown", by, got, err)
	}
}

func (c *sinkCheck) restages(h *Handler) {
	gapIf(c.t, c.f.Left == nil, noLeft)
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
	gapIf(c.t, c.f.Take == nil, noTake)
	if c.f.Take != nil {
		c.f.Take(c.t)
		want = nil
	}
	for _, receipt := range receipts {
		_, _ = h.Publish(port, m, receipt, true) // a former owner's late call; only its effect matters
	}
	c.arrived(want...)
}
