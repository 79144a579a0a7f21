package adaptertest

import (
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Request is a request that a listener has submitted; see [sdk.Intake]. Read its content with
// [Handler.Take], and end it with [Handler.Answer].
type Request struct {
	Item
	Location string
	// Fingerprint and Remember are 0 if the request has no key.
	Fingerprint uint64
	Remember    time.Duration
	// Timeout is the time that the sender had left when the request was offered.
	Timeout time.Duration
	// Ambiguous, Feed and Record are as in [sdk.Request].
	Ambiguous    bool
	Feed, Record string
}

// NextRequest waits for the oldest request of a location that it has not returned yet.
func (h *Handler) NextRequest(location string) Request {
	h.t.Helper()
	var o *adapterpb.Offer
	h.wait("a request at "+location, func() bool {
		if waiting := h.requests[location]; len(waiting) > 0 {
			o = waiting[0]
			h.requests[location] = waiting[1:]
		}
		return o != nil
	})
	r := o.GetItem().GetRequest()
	return Request{
		Item: item(o.GetItem()), Location: location, Fingerprint: r.GetFingerprint(), Ambiguous: r.GetAmbiguous(), Feed: r.GetFeed(), Record: o.GetItem().GetRecord(),
		Remember: time.Duration(r.GetRememberMs()) * time.Millisecond, Timeout: time.Duration(o.GetTimeoutMs()) * time.Millisecond,
	}
}

// Answer makes [sdk.Intake.Submit] return a for the request. [sdk.InProgress] cannot be given,
// because it comes from the SDK: submit the same key twice instead.
func (h *Handler) Answer(r Request, a sdk.Answer) {
	h.t.Helper()
	s := &adapterpb.Settle{Location: r.Location, Key: r.Key, Reason: a.Reason, Answer: &adapterpb.Answer{MessageId: a.MessageID, Fingerprint: r.Fingerprint, Partial: a.Partial}}
	switch a.Outcome {
	case sdk.Accepted:
		s.Verdict = adapterpb.Verdict_VERDICT_DELIVERED
	case sdk.Rejected:
		s.Verdict = adapterpb.Verdict_VERDICT_REJECTED
	case sdk.Unavailable:
		s.Verdict = adapterpb.Verdict_VERDICT_RETRY
	case sdk.Undecided:
		s.Verdict = adapterpb.Verdict_VERDICT_SUSPENDED
	case sdk.Conflict:
		s.Verdict = adapterpb.Verdict_VERDICT_DELIVERED
		s.Answer.Fingerprint = r.Fingerprint + 1
	default:
		h.t.Fatalf("the runtime cannot answer with outcome %d", a.Outcome)
	}
	if r := a.Response; r != nil {
		s.Answer.Response = &adapterpb.Response{ContentType: r.ContentType, Body: r.Body, Context: r.Context, Summary: r.Summary, Lost: r.Lost}
	}
	h.change(func() { delete(h.items[r.Location], r.Key) })
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: s}})
}

// Open adds an endpoint to the running handler, as a deployment does. It returns the reason if the
// adapter rejects the endpoint.
func (h *Handler) Open(e Endpoint) error {
	h.t.Helper()
	a := h.ask("open", e.Name, "", &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Open{Open: &adapterpb.Open{Endpoint: e.wire(h.t)}}})
	if rejected := a.GetOpened().GetReady().GetRejected(); len(rejected) > 0 {
		return errors.New(rejected[0].GetError().GetText())
	}
	return nil
}

// Replace gives a listener new properties while its address stays open, as a deployment does. Answer
// its submitted requests first. It returns the reason if the adapter rejects the endpoint.
func (h *Handler) Replace(e Endpoint) error {
	h.t.Helper()
	h.AnnounceChange(e.Name, 0)
	h.Close(e)
	err := h.Open(e)
	if err != nil {
		h.awaitFinished(&adapterpb.FinishRequests{Location: e.Name})
	}
	return err
}

// AnnounceChange starts the drain that precedes [Handler.Replace], so that a test can send requests
// during it. A drainTimeout of 0 leaves the limit to the adapter.
func (h *Handler) AnnounceChange(location string, drainTimeout time.Duration) {
	h.t.Helper()
	h.awaitFinished(&adapterpb.FinishRequests{Location: location, Reopens: true, TimeoutMs: drainTimeout.Milliseconds()})
}

func (h *Handler) awaitFinished(m *adapterpb.FinishRequests) {
	h.t.Helper()
	h.change(func() { h.finished = false })
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_FinishRequests{FinishRequests: m}})
	h.wait("RequestsFinished", func() bool { return h.finished })
}

// Close removes an endpoint from the running handler, and waits until it is closed.
func (h *Handler) Close(e Endpoint) {
	h.t.Helper()
	h.ask("close", e.Name, "", &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Close{Close: &adapterpb.Close{Endpoint: e.Name, Receive: e.Receive}}})
}
