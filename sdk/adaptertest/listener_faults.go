package adaptertest

import (
	"bytes"
	"errors"
	"io"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
)

// overlapPatience is how long a second request may take to be submitted beside the first.
const overlapPatience = 3 * time.Second

// started returns a handler whose location accepts requests.
func (c *listenerCheck) started() *Handler {
	h := c.start(c.endpoint())
	c.roundTrip(h, uploadSize, sdk.Accepted)
	return h
}

func (h *Handler) hasRequestLocked() bool { return len(h.requests[location]) > 0 }

func (c *listenerCheck) dropsCutUpload() {
	h := c.started()
	content := c.Encode(randomBytes(uploadSize))
	rest, cut := io.Pipe()
	s := c.send(h, io.MultiReader(bytes.NewReader(content[:len(content)/2]), rest), len(content))
	h.sleep(quietTime) // a reset could discard what the listener has not read yet
	cut.CloseWithError(errors.New("the sender has failed"))
	ended := h.within(overlapPatience, func() bool { return s.done || h.hasRequestLocked() })
	if !h.within(quietTime, h.hasRequestLocked) {
		if ended {
			c.roundTrip(h, uploadSize, sdk.Accepted) // a late submission would come first
		}
		return
	}
	if !h.within(overlapPatience, func() bool { return s.done }) {
		c.t.Skip(notTested + "Send completes its request although reading the content has failed")
	}
	// A listener that streams its content may report the cut when it is read.
	if got, err := h.Take(location, h.NextRequest(location).Key); err == nil {
		c.t.Errorf("the listener submitted %d bytes of an upload of %d that was cut", len(got.Parts[0].Content), len(content))
	}
}

func (c *listenerCheck) separatesRequests() {
	h := c.start(c.endpoint())
	contents := [][]byte{c.Encode(randomBytes(uploadSize)), c.Encode(randomBytes(uploadSize))}
	firstSender := c.submit(h, contents[0])
	first := h.NextRequest(location)
	secondSender := c.send(h, bytes.NewReader(contents[1]), len(contents[1]))
	// A listener may serve one request at a time, and delay or refuse the second.
	reacted := func() bool { return h.hasRequestLocked() || secondSender.done }
	h.within(overlapPatience, reacted)
	c.answerRequest(h, first, firstSender, contents[0], sdk.Accepted)
	h.wait("the second request", reacted)
	if !h.within(0, h.hasRequestLocked) {
		secondSender = c.submit(h, contents[1])
	}
	second := h.NextRequest(location)
	c.answerRequest(h, second, secondSender, contents[1], sdk.Accepted)
	if first.Key == second.Key {
		c.t.Fatalf("two different requests have the same key %q, so a node would refuse the second; if the key comes from the sender, Send must use a new one each time", first.Key)
	}
	h.Kill()
	h = c.start(c.endpoint())
	c.submit(h, c.Encode(randomBytes(uploadSize)))
	if key := h.NextRequest(location).Key; key == first.Key || key == second.Key {
		c.t.Errorf("after a restart, another request has the key %q again, so a node would refuse it", key)
	}
}

func (c *listenerCheck) reportsInProgress() {
	h := c.start(c.endpoint())
	content := c.Encode(randomBytes(uploadSize))
	s := c.submit(h, content)
	r := h.NextRequest(location)
	if r.Remember == 0 {
		c.t.Skip(notApplicable + "requests have no keys")
	}
	// The fixture cannot repeat a key.
	inproc.InterceptAnswers(h.session, func(answer any) { *answer.(*sdk.Answer) = sdk.Answer{Outcome: sdk.InProgress} })
	h.Answer(r, sdk.Answer{Outcome: sdk.Unavailable})
	h.wait("the sender's answer", func() bool { return s.done || h.hasRequestLocked() }) // the listener may submit it again
	if h.within(0, s.succeeded) {
		c.t.Error("the outcome was in-progress, but the sender was told of success")
	}
}

func (s *sending) succeeded() bool { return s.done && s.err == nil }

// fencesAnswers freezes the listener between Submit and its answer, until the lease has expired.
func (c *listenerCheck) fencesAnswers() {
	h := c.start(c.endpoint())
	s := c.submit(h, c.Encode(randomBytes(uploadSize)))
	h.exitGate.Lock() // the process has not noticed the expiry yet
	defer h.exitGate.Unlock()
	inproc.InterceptAnswers(h.session, func(any) {
		h.Lease(time.Millisecond)
		h.within(c.Timeout, func() bool { return h.exit != nil })
	})
	h.Answer(h.NextRequest(location), sdk.Answer{Outcome: sdk.Accepted})
	h.WaitExit()
	if h.within(time.Second, func() bool { return s.done }) && s.err == nil {
		c.t.Error("the listener answered a sender after its lease had expired")
	}
}
