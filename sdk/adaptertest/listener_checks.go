package adaptertest

import (
	"bytes"
	"context"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// ListenerCase describes an adapter that is declared with [sdk.Listens], for [Listener]. Adapter and
// New are required.
type ListenerCase struct {
	Adapter sdk.Adapter
	// New chooses a free address for one subtest.
	New func(t testing.TB) ListenerFixture
	// Encode is the same as in [SinkCase].
	Encode func(random []byte) []byte
	// Sizes, Timeout and Goroutines are the same as in [SourceCase].
	Sizes      []int
	Timeout    time.Duration
	Goroutines []string
}

// ListenerFixture connects the checks to a listener. Both fields are required.
type ListenerFixture struct {
	// Properties are the endpoint's properties, as in [SourceFixture].
	Properties any
	// Send makes a new request, as a client would. It must send the content as it reads it, return
	// nil only if the listener answers with success, and return when ctx is done. If reading
	// fails, it must close the connection without completing the request.
	Send func(ctx context.Context, content io.Reader, size int64) error
}

// Listener runs the conformance checks for a listener. Each check is a subtest with its own fixture.
func Listener(t *testing.T, c ListenerCase) {
	t.Helper()
	if c.Adapter.Receive == nil || c.New == nil {
		t.Fatal("adaptertest: ListenerCase needs New and an Adapter with Receive")
	}
	runAll(t, ListenerChecks(c), false)
}

// ListenerChecks returns the checks that [Listener] runs; see [Check.Try].
func ListenerChecks(c ListenerCase) (checks []Check) {
	if c.Sizes == nil {
		c.Sizes = defaultSizes
	}
	if c.Encode == nil {
		c.Encode = bytes.Clone
	}
	c.Timeout = orDefault(c.Timeout, defaultTimeout)
	add := func(name, duty string, check func(*listenerCheck)) {
		checks = append(checks, NewCheck(name, duty, func(t testing.TB) {
			check(&listenerCheck{ListenerCase: c, t: t, f: c.New(t)})
		}))
	}
	add("describes itself", "Give every property a description, and reject unknown properties.", (*listenerCheck).describes)
	add(interfacesCheck, interfacesDuty, func(c *listenerCheck) { c.start(c.endpoint()).logInterfaces() })
	add("delivers every size whole", "Submit each request's content intact, and answer with success when it is accepted.", (*listenerCheck).deliversSizes)
	add("confirms only accepted requests", "A sender that is told of success drops its copy. Answer with success only for sdk.Accepted.", (*listenerCheck).reportsFailures)
	add("finishes requests that have begun", "Declare sdk.Listens, and call Intake.Begin before you read a request's content. "+
		"Otherwise every deployment cuts the uploads in progress.", (*listenerCheck).finishesRequests)
	add("submits no cut upload", "Submit only complete content. Otherwise half a message is delivered, and its repeat is refused.", (*listenerCheck).dropsCutUpload)
	add("keeps requests apart", "Give each request its own buffer. Different requests need different keys, also after a restart, or none.", (*listenerCheck).separatesRequests)
	add("confirms no request in progress", "The first request may still fail, so do not answer sdk.InProgress with success.", (*listenerCheck).reportsInProgress)
	add(fenceCheck, "Use sdk.Listen, so that a process that resumes after a failover confirms nothing.", (*listenerCheck).fencesAnswers)
	add("opens once its address is free", "Call sdk.Listen in the open function and return its error, so that the runtime retries. "+
		"Release the address in Close.", (*listenerCheck).reopens)
	add(leakCheck, "Closing an endpoint must stop every goroutine that it started.", (*listenerCheck).leavesNothing)
	return checks
}

const (
	// uploadSize exceeds the write buffers of common clients.
	uploadSize = 256 << 10
	// resendDelay is the wait before a refused request is repeated.
	resendDelay = 20 * time.Millisecond
)

// listenerCheck is one subtest.
type listenerCheck struct {
	ListenerCase
	t testing.TB
	f ListenerFixture
}

func (c *listenerCheck) endpoint() Endpoint {
	return Endpoint{Name: location, Receive: true, Properties: c.f.Properties}
}

func (c *listenerCheck) start(endpoints ...Endpoint) *Handler {
	h := Start(c.t, c.Adapter, endpoints...)
	h.SetTimeout(c.Timeout)
	return h
}

// sending is a call to Send. The handler's lock guards it.
type sending struct {
	done bool
	err  error
}

func (c *listenerCheck) send(h *Handler, content io.Reader, size int) *sending {
	s := &sending{}
	ctx, cancel := context.WithCancel(c.t.Context())
	var sender sync.WaitGroup
	sender.Go(func() {
		err := c.f.Send(ctx, content, int64(size))
		h.change(func() { *s = sending{done: true, err: err} })
	})
	c.t.Cleanup(func() {
		cancel()
		sender.Wait()
	})
	return s
}

// submit sends a request until the listener submits it, because a location that is starting may refuse.
func (c *listenerCheck) submit(h *Handler, content []byte) *sending {
	for deadline := time.Now().Add(c.Timeout); ; h.sleep(resendDelay) {
		s := c.send(h, bytes.NewReader(content), len(content))
		submitted := false
		h.wait("a request", func() bool {
			submitted = len(h.requests[location]) > 0
			return submitted || s.done
		})
		switch {
		case submitted:
			return s
		case s.err == nil:
			c.t.Fatal("the sender was told of success before its request was submitted")
		case time.Now().After(deadline):
			c.t.Fatalf("the listener refuses a request of %d bytes: %v", len(content), s.err)
		}
	}
}

// answer verifies the content of the next request, and what its sender learns of an outcome.
func (c *listenerCheck) answer(h *Handler, s *sending, want []byte, outcome sdk.Outcome) {
	c.answerRequest(h, h.NextRequest(location), s, want, outcome)
}

func (c *listenerCheck) answerRequest(h *Handler, r Request, s *sending, want []byte, outcome sdk.Outcome) {
	content, err := h.Take(location, r.Key)
	if err != nil {
		c.t.Fatalf("read the request: %v", err)
	}
	if got := content.Parts[0].Content; !bytes.Equal(got, want) {
		c.t.Errorf("the request has %d bytes (%s...), want %d (%s...)", len(got), head(got), len(want), head(want))
	}
	h.Answer(r, sdk.Answer{Outcome: outcome})
	h.wait("the sender's answer", func() bool { return s.done })
	if (s.err == nil) != (outcome == sdk.Accepted) {
		c.t.Errorf("the outcome was %v, but Send returned %v", outcome, s.err)
	}
}

func (c *listenerCheck) roundTrip(h *Handler, size int, outcome sdk.Outcome) {
	content := c.Encode(randomBytes(size))
	c.answer(h, c.submit(h, content), content, outcome)
}

func (c *listenerCheck) describes() {
	describes(c.t, subject{adapter: c.Adapter}, true, c.f.Properties)
}

func (c *listenerCheck) deliversSizes() {
	h := c.start(c.endpoint())
	for _, size := range c.Sizes {
		c.roundTrip(h, size, sdk.Accepted)
	}
}

func (c *listenerCheck) reportsFailures() {
	h := c.start(c.endpoint())
	for _, outcome := range []sdk.Outcome{sdk.Rejected, sdk.Unavailable, sdk.Conflict, sdk.Undecided} {
		c.roundTrip(h, uploadSize, outcome)
	}
}

// finishesRequests cannot see when the listener notices a request, so it allows more time at each attempt.
func (c *listenerCheck) finishesRequests() {
	for headStart := resendDelay; headStart < c.Timeout; headStart *= 4 {
		if c.finishesUpload(headStart) {
			return
		}
	}
	c.t.Error("the location did not wait for a request whose content was still arriving")
}

func (c *listenerCheck) finishesUpload(headStart time.Duration) bool {
	h := c.start(c.endpoint())
	defer h.Close(c.endpoint())
	if len(h.ready.GetRequestFinishers()) == 0 {
		c.t.Fatal("the adapter is not declared with sdk.Listens")
	}
	c.roundTrip(h, uploadSize, sdk.Accepted) // the location has started
	content := c.Encode(randomBytes(uploadSize))
	half := len(content) / 2
	stall, resume := io.Pipe()
	defer resume.CloseWithError(context.Canceled)
	s := c.send(h, io.MultiReader(bytes.NewReader(content[:half]), stall, bytes.NewReader(content[half:])), len(content))
	h.sleep(headStart)
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_FinishRequests{FinishRequests: &adapterpb.FinishRequests{Location: location}}})
	h.Ping() // an immediate reply precedes the pong
	finished := func() bool { return h.finished }
	if h.within(headStart, finished) {
		return false
	}
	_ = resume.Close() // never fails
	c.answer(h, s, content, sdk.Accepted)
	h.wait("the end of the request", finished)
	return true
}

func (c *listenerCheck) reopens() {
	e := c.endpoint()
	previous := c.start(e)
	next := c.start()
	if next.Open(e) == nil {
		c.t.Fatal("the location opened although its address is in use")
	}
	next.Close(e)
	previous.Close(e)
	if err := next.Open(e); err != nil {
		c.t.Fatalf("open after the previous location has closed: %v", err)
	}
	c.roundTrip(next, uploadSize, sdk.Accepted)
}

func (c *listenerCheck) leavesNothing() {
	noLeaks(c.t, c.Timeout, c.Goroutines, func() {
		h := c.start(c.endpoint())
		c.roundTrip(h, uploadSize, sdk.Accepted)
		h.Kill()
	})
}
