package sdk

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// generation is one source of a location, as its requests see it. The handover's lock guards it.
type generation struct {
	h        *handover
	session  context.Context
	env      Env
	location *pushed // nil until it has opened
	deliver  Deliver // of the latest Intake.Run
	sockets  map[string]*socket

	supported bool // the open function has called Listen or Predecessor
	reroutes  bool // it has called Predecessor, so it moves open connections to its successor
	outdated  bool // a change of its settings was announced
	expired   bool // the time for its uploads is over

	// Until graceEnd, an outdated source may begin a request. New requests wait until holdEnd.
	graceEnd, holdEnd, drainEnd time.Time

	begun int // requests between Begin and their end
	calls int // calls of Submit on this source, and offers through it
}

func newGeneration(session context.Context, h *handover, env Env) *generation {
	return &generation{h: h, session: session, env: env, sockets: map[string]*socket{}}
}

// newLoneGeneration is for a source that a test runs without a session.
func newLoneGeneration() *generation {
	g := newGeneration(context.Background(), newHandover(), Env{})
	g.opened(nil)
	return g
}

// generationKey is the key of the generation in an open function's context.
type generationKey struct{}

// Predecessor returns the source that the opening one replaces, or nil. Calling it enables handovers
// for a listener that shares its server with other locations. The source must call [Superseded].
//
// Deprecated: For Fairlead's own use.
func Predecessor(ctx context.Context) PushedSource {
	g, ok := ctx.Value(generationKey{}).(*generation)
	if !ok {
		return nil
	}
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	g.supported = true
	g.reroutes = true
	if g.h.phase != phaseOpening {
		return nil
	}
	return g.h.current.location.src
}

// Superseded reports whether a change has outdated the settings of an intake's source. If so, it first
// waits a few seconds at most for the successor. Call it before authenticating a request. After true,
// pass the request to the successor, or refuse it if there is none.
//
// Deprecated: For Fairlead's own use.
func Superseded(ctx context.Context, i *Intake) bool {
	g := i.run.Load()
	if g == nil {
		return false
	}
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	if g.outdated {
		g.h.awaitLocked(ctx, g.holdDeadline, func() bool { return g.h.current != g })
	}
	return g.outdated
}

func (g *generation) holdDeadline() time.Time { return g.holdEnd }

// Begin announces a request that has started to arrive. The source then stays open until end is
// called, although a drain waits only for the host's drain_timeout. Call end after the sender has its answer.
// Call Begin after the request's first byte, or an idle connection delays every drain.
//
// ok is false if the location is paused or about to stop, or if a change has replaced the settings
// that the connection was accepted under. Tell the sender to try again later,
// without reading the content, and close the connection. end is never nil, and may be called more than once.
func (i *Intake) Begin() (end func(), ok bool) {
	g := i.run.Load()
	if g == nil || !g.begin() {
		return func() {}, false
	}
	return sync.OnceFunc(g.end), true
}

func (g *generation) begin() bool {
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	serves := g == g.h.current && g.h.phase == phaseServing
	if !serves && !time.Now().Before(g.graceEnd) {
		return false
	}
	g.begun++
	return true
}

func (g *generation) end() {
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	g.begun--
	g.h.requestEndedLocked()
}

// run lets the source take offers, and the connections that have waited for it.
func (g *generation) run(deliver Deliver) {
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	g.deliver = deliver
	if !g.outdated {
		g.holdEnd = time.Time{}
	}
	g.h.notifyLocked()
}

// submit offers a request through the newest source, and waits for the answer.
func (g *generation) submit(ctx context.Context, d Delivery) error {
	key := wireKey(d.Item.Key)
	deliver, err := g.beginOffer(ctx, key, d.request)
	if err != nil {
		return err
	}
	defer g.endOffer(key)
	_, err = deliver(ctx, d)
	return err
}

func (g *generation) beginOffer(ctx context.Context, key string, r *request) (Deliver, error) {
	h := g.h
	h.mu.Lock()
	defer h.mu.Unlock()
	if g.expired || !h.mayOfferLocked() && !g.awaitOfferLocked(ctx, r) {
		return nil, errClosed
	}
	if h.offers[key] != nil {
		return nil, fmt.Errorf("item %q %w", key, errInFlight)
	}
	h.offers[key] = h.current
	h.current.calls++
	g.calls++
	return h.current.deliver, nil
}

// awaitOfferLocked reports whether a request can be offered in time, and its sender is still there.
func (g *generation) awaitOfferLocked(ctx context.Context, r *request) bool {
	sender := r.sender
	if sender == nil {
		sender = context.Background()
	}
	ctx, cancel := withCancelFrom(ctx, sender)
	defer cancel()
	g.calls++
	ready := g.h.awaitLocked(ctx, deadlineIn(min(holdLimit, time.Until(r.deadline))), g.h.mayOfferLocked)
	g.calls--
	g.h.requestEndedLocked()
	return ready && sender.Err() == nil
}

func (g *generation) endOffer(key string) {
	h := g.h
	h.mu.Lock()
	defer h.mu.Unlock()
	g.calls--
	h.offers[key].calls--
	delete(h.offers, key)
	h.requestEndedLocked()
}
