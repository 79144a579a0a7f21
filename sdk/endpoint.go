package sdk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime/debug"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/internal/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Time limits of an adapter's methods. The comments of the interfaces state them.
const (
	openEndpointLimit = time.Minute
	listLimit         = 5 * time.Minute
	readLimit         = time.Hour
	sendLimit         = time.Hour
	settleLimit       = time.Minute
	probeLimit        = time.Minute
	flushLimit        = time.Minute

	// stallLimit ends the reading of an item when no byte has arrived for this long.
	stallLimit = 2 * time.Minute
)

// errDraining is the error of operations that arrive after Drain.
var errDraining = Disconnected(errors.New("the handler is draining"))

// endpoint is the common part of locations and ports.
type endpoint struct {
	s       *scope
	name    string
	receive bool
	log     *slog.Logger
	// slots enforces max_in_flight, as promised to adapters. The runtime bounds deliveries and
	// sends, but does not count deliveries that wait for a retry, and so may request more.
	slots *semaphore.Weighted

	// pausing is used by locations only; ports are never paused.
	pausing *pauseState

	// reportMu keeps reports in order. It is held while a report is queued.
	reportMu sync.Mutex
	state    adapterpb.EndpointState_State
	text     string
	noted    string // see Env.Note
}

func newEndpoint(s *scope, log *slog.Logger, c *adapterpb.Endpoint) *endpoint {
	side := "send"
	if c.GetReceive() {
		side = "receive"
	}
	return &endpoint{
		s: s, name: c.GetName(), receive: c.GetReceive(),
		log:     log.With("endpoint", c.GetName(), "side", side),
		slots:   semaphore.NewWeighted(int64(max(1, c.GetMaxInFlight()))),
		pausing: newPausing(c.GetReceive() && c.GetPaused()),
		state:   adapterpb.EndpointState_IDLE,
	}
}

// report sends the endpoint's state to the runtime if it has changed. A paused endpoint counts as
// stopped; an error then comes from an operation that was requested during the pause.
func (e *endpoint) report(state adapterpb.EndpointState_State, err error) {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	e.reportLocked(state, err)
}

// note shows a text in the status while the endpoint works; see Env.Note.
func (e *endpoint) note(text string) {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	if e.noted == text {
		return
	}
	if e.noted = text; text != "" {
		e.log.Warn(text)
	}
	if e.state == adapterpb.EndpointState_IDLE {
		e.reportLocked(e.state, nil)
	}
}

func (e *endpoint) reportLocked(state adapterpb.EndpointState_State, err error) {
	if err == nil && state == adapterpb.EndpointState_IDLE && e.noted != "" {
		err = errors.New(e.noted)
	}
	text := ""
	if err != nil {
		text = errorText(err)
	}
	if e.pausing.isPaused() {
		state = adapterpb.EndpointState_STOPPED
	}
	if e.state == state && e.text == text {
		return
	}
	was := e.state
	e.state, e.text = state, text

	switch {
	case state == adapterpb.EndpointState_BACKING_OFF:
		e.log.Warn("endpoint backs off", "error", text)
	case was == adapterpb.EndpointState_BACKING_OFF && state != adapterpb.EndpointState_STOPPED:
		e.log.Info("endpoint works again")
	}
	e.say(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_EndpointState{EndpointState: &adapterpb.EndpointState{
		Endpoint: e.name, Receive: e.receive, State: state, Error: wireError(err),
	}}})
}

// say queues a message for the runtime. It fails only when the session has ended, and then the
// runtime no longer listens.
func (e *endpoint) say(m *adapterpb.FromAdapter) { _ = e.s.out.put(e.s.root.ctx, m) }

// slot waits until fewer than max_in_flight operations are under way, or ctx ends.
func (e *endpoint) slot(ctx context.Context) (release func(), err error) {
	return acquire(ctx, e.slots)
}

func acquire(ctx context.Context, slots *semaphore.Weighted) (release func(), err error) {
	if err := slots.Acquire(ctx, 1); err != nil {
		return nil, context.Cause(ctx)
	}
	if ctx.Err() != nil { // Acquire may succeed although ctx has ended
		slots.Release(1)
		return nil, context.Cause(ctx)
	}
	return func() { slots.Release(1) }, nil
}

// call runs a method of the adapter if the lease is valid, and ends its context after limit. A
// panic becomes a plain error, which leaves open whether the method had an effect.
func (e *endpoint) call(ctx context.Context, what string, limit time.Duration, f func(context.Context) error) error {
	if err := e.s.lease.check(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, &overdue{what, limit})
	defer cancel()
	return e.guard(what, func() error { return withCause(ctx, f(ctx)) })
}

// overdue is the cause of a context that ended because of a method's time limit.
type overdue struct {
	what  string
	limit time.Duration
}

// Error implements error.
func (o *overdue) Error() string { return fmt.Sprintf("%s took longer than %s", o.what, o.limit) }

// withCause adds the reason why ctx ended to an error that only reports the end. The error does not
// take over the cause's kind, because the effect of an interrupted send is unknown.
func withCause(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil || !errors.Is(err, ctx.Err()) {
		return err
	}
	return fmt.Errorf("%w (%v)", err, context.Cause(ctx))
}

func (e *endpoint) guard(what string, f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			e.log.Error("adapter panicked", "call", what, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = fmt.Errorf("%s: adapter panicked: %v", what, p)
		}
	}()
	return f()
}

const (
	backoffFirst = time.Second
	backoffLimit = time.Minute
)

// backoff computes growing delays with jitter. The zero value begins at backoffFirst.
type backoff struct {
	limit time.Duration // 0: backoffLimit
	tries int
}

// next returns a delay of 50 % to 100 % of 1 s, 2 s, 4 s, ... up to the limit.
func (b *backoff) next() time.Duration {
	d := pause.Doubling(backoffFirst, max(b.limit, backoffLimit), b.tries)
	b.tries++
	return d/2 + rand.N(d/2+1)
}

func (b *backoff) reset() { b.tries = 0 }

// sleep waits for d, or returns the cause if ctx ends first.
func sleep(ctx context.Context, d time.Duration) error {
	if !pause.For(ctx, d) {
		return context.Cause(ctx)
	}
	return nil
}
