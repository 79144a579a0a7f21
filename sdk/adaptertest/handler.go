package adaptertest

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	defaultTimeout = 15 * time.Second
	stopTimeout    = 10 * time.Second
	// inlineMax is the size above which content is spooled. It matches the runtime's limit.
	inlineMax = 256 << 10
	maxBytes  = 1 << 30
)

// Endpoint is a receive location or send port of a [Handler].
type Endpoint struct {
	Name    string
	Receive bool
	// Properties are the endpoint's properties, as in [SourceFixture].
	Properties any
	// PollEvery is the poll interval. If it is 0, the source is polled only at startup and by
	// [Handler.Poll].
	PollEvery time.Duration
	// MaxInFlight is the endpoint's max_in_flight. The default is 4.
	MaxInFlight int
	// OfferInlineMax is the maximum size of content that a pushed source may send with its
	// offer, in bytes. 0 disables inline content.
	OfferInlineMax int64
	// Paused starts the location paused.
	Paused bool
	// Ordered asks the source to preserve item order.
	Ordered bool
}

func (e Endpoint) wire(t testing.TB) *adapterpb.Endpoint {
	t.Helper()
	return &adapterpb.Endpoint{
		Name: e.Name, Receive: e.Receive, Properties: propertiesJSON(t, e.Properties),
		PollEveryMs: e.PollEvery.Milliseconds(), MaxInFlight: int32(orDefault(e.MaxInFlight, 4)),
		OfferInlineMax: e.OfferInlineMax, Paused: e.Paused, Ordered: e.Ordered,
	}
}

// Handler drives one adapter process, acting as the runtime. Its methods fail the test if the
// adapter does not reply in time. They are safe for concurrent use.
type Handler struct {
	t       testing.TB
	timeout time.Duration
	spool   string

	client adapterpb.AdapterClient
	stream grpc.BidiStreamingClient[adapterpb.ToAdapter, adapterpb.FromAdapter]
	cancel context.CancelFunc // nil if there is no stream
	stop   func()
	// process is nil if the adapter runs inside the test process.
	process Process
	// receivedCh is closed when the stream has ended.
	receivedCh chan struct{}

	sendMu sync.Mutex
	// exitGate is held to delay the cancellation that follows an in-process adapter's exit.
	exitGate sync.Mutex

	mu sync.Mutex
	// changedCh is closed, and replaced, whenever anything below changes.
	changedCh chan struct{}
	ready     *adapterpb.Ready
	session   context.Context // of an in-process adapter
	drained   bool
	finished  bool // a location has sent RequestsFinished
	pongs     map[uint64]bool
	exit      *int
	items     map[string]map[string]*adapterpb.Item
	partial   map[string]map[string]*adapterpb.Item
	// order holds each location's keys in arrival order. contents holds the content sent with
	// offers, by location and key.
	order    map[string][]string
	contents map[[2]string]*adapterpb.Content
	listings map[string]int
	leftOut  map[string]*adapterpb.LeftOut
	states   map[string][]*adapterpb.EndpointState
	answers  map[string]*adapterpb.FromAdapter
	waiting  map[string]bool
	calls    uint64
	// requests holds the requests that NextRequest has not returned yet, by location.
	requests map[string][]*adapterpb.Offer
}

// Start starts a handler with these endpoints and a lease of one hour. It is
// stopped by t.Cleanup. An endpoint that the adapter rejects fails the test.
func Start(t testing.TB, a sdk.Adapter, endpoints ...Endpoint) *Handler {
	t.Helper()
	h := StartWithoutLease(t, a, endpoints...)
	h.Lease(time.Hour)
	return h
}

// epochs gives each process a new epoch, as if it ran under a new owner.
var epochs atomic.Uint64

// StartWithoutLease is like [Start], but does not grant a lease.
func StartWithoutLease(t testing.TB, a sdk.Adapter, endpoints ...Endpoint) *Handler {
	t.Helper()
	return configure(t, subject{adapter: a}, endpoints...)
}

// configure starts a process with these endpoints.
func configure(t testing.TB, a subject, endpoints ...Endpoint) *Handler {
	t.Helper()
	h := connect(t, a)
	h.run(a, endpoints...)
	return h
}

// run opens the stream, and waits until the endpoints are ready.
func (h *Handler) run(a subject, endpoints ...Endpoint) {
	t := h.t
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	h.cancel = cancel
	stream, err := h.client.Run(ctx)
	if err != nil {
		t.Fatalf("run: %v", err)
	}
	h.stream = stream
	go h.receive()
	c := &adapterpb.Configure{Host: "test-host", Node: orDefault(a.node, "test-node"), Cluster: "test-cluster", Epoch: epochs.Add(1)}
	for _, e := range endpoints {
		c.Endpoints = append(c.Endpoints, e.wire(t))
	}
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Configure{Configure: c}})
	h.wait("Ready", func() bool { return h.ready != nil })
	for _, r := range h.ready.GetRejected() {
		t.Fatalf("endpoint %s was rejected: %s", r.GetEndpoint(), r.GetError().GetText())
	}
}

// SetTimeout sets the timeout for each later wait. The default is 15s.
func (h *Handler) SetTimeout(d time.Duration) { h.timeout = d }

// exited records the process's exit status.
func (h *Handler) exited(code int) {
	h.change(func() { h.exit = &code })
	h.exitGate.Lock()
	defer h.exitGate.Unlock()
}

// unfinished fails the test, unless a real process would have exited by now.
func (h *Handler) unfinished(limit time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.exit == nil {
		h.t.Errorf(stillRunning, limit)
	}
}

// Kill stops the handler as abruptly as possible. It kills an external process. For an
// in-process adapter, it breaks the stream, which cancels all operations in flight. It is safe
// to call more than once.
func (h *Handler) Kill() { h.stop() }

// hangUp breaks the stream.
func (h *Handler) hangUp() {
	if h.cancel != nil {
		h.cancel()
		<-h.receivedCh
	}
}

// send sends one message. If that fails, the caller times out waiting for the reply.
func (h *Handler) send(m *adapterpb.ToAdapter) {
	h.sendMu.Lock()
	defer h.sendMu.Unlock()
	_ = h.stream.Send(m)
}

func (h *Handler) receive() {
	defer close(h.receivedCh)
	for {
		m, err := h.stream.Recv()
		if err != nil {
			h.change(func() {})
			return
		}
		h.change(func() { h.note(m) })
	}
}

// change runs f with mu held and wakes all waiters.
func (h *Handler) change(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
	close(h.changedCh)
	h.changedCh = make(chan struct{})
}

// wait blocks until cond returns true, or fails the test on timeout. cond is called with mu held.
func (h *Handler) wait(what string, cond func() bool) {
	h.t.Helper()
	if !h.within(h.timeout, cond) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.t.Fatalf("timed out after %s waiting for %s; %s", h.timeout, what, h.summaryLocked())
	}
}

// within reports whether cond returns true within d.
func (h *Handler) within(d time.Duration, cond func() bool) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	for {
		h.mu.Lock()
		ok := cond()
		changed := h.changedCh
		h.mu.Unlock()
		if ok {
			return true
		}
		select {
		case <-changed:
		case <-t.C:
			return false
		case <-h.t.Context().Done(): // the test was canceled
			return false
		}
	}
}

// sleep waits for d, or until the test is canceled.
func (h *Handler) sleep(d time.Duration) { h.within(d, func() bool { return false }) }

func (h *Handler) summaryLocked() string {
	s := fmt.Sprintf("complete listings: %v", h.listings)
	for name, states := range h.states {
		last := states[len(states)-1]
		s += fmt.Sprintf("; %s is %s %s", name, last.GetState(), last.GetError().GetText())
	}
	if h.exit != nil {
		s += fmt.Sprintf("; the process has exited with status %d", *h.exit)
	}
	return s
}

// Lease renews the lease so that it expires d from now.
func (h *Handler) Lease(d time.Duration) {
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Lease{Lease: &adapterpb.Lease{
		DeadlineNs: int64(bootclock.Now().Add(d))}}})
}

// WaitExit waits until the process exits on its own and returns its exit status. For an
// in-process adapter, the exit is simulated.
func (h *Handler) WaitExit() int {
	h.t.Helper()
	h.wait("the process to exit", func() bool { return h.exit != nil })
	return *h.exit
}

// Ping sends a ping and waits for the reply.
func (h *Handler) Ping() {
	h.t.Helper()
	n := h.number()
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Ping{Ping: &adapterpb.Ping{Number: n}}})
	h.wait("Pong", func() bool { return h.pongs[n] })
}

// Drain starts a drain and waits for it to finish.
func (h *Handler) Drain() {
	h.t.Helper()
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Drain{Drain: &adapterpb.Drain{}}})
	h.wait("Drained", func() bool { return h.drained })
}

func (h *Handler) number() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.calls++
	return h.calls
}

func orDefault[T comparable](v, d T) T {
	var zero T
	if v == zero {
		return d
	}
	return v
}

func propertiesJSON(t testing.TB, p any) []byte {
	t.Helper()
	data, err := json.Marshal(p)
	if err != nil {
		t.Fatalf("properties: %v", err)
	}
	return data
}
