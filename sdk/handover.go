package sdk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// The runtime changes a location by closing it and opening it again. A listener hides that from its
// senders with a handover:
//
//  1. FinishRequests announces it. Uploads continue, but new connections and Submit wait.
//  2. Close only detaches the source from the runtime.
//  3. The next source opens, and inherits the sockets.
//  4. Once it runs, it gets the new connections, and delivers the requests of the old source.
//  5. The old source closes after its last request.
//
// If the next source fails to open, a second FinishRequests abandons the handover. The old source then
// refuses new requests, delivers those that have begun, and closes.

const (
	// reopenTimeout is how long a detached source waits for the next one to open.
	reopenTimeout = 30 * time.Second
	// runTimeout is how long requests wait for a source that has opened, but is paused.
	runTimeout = 5 * time.Second
	// closePatience is how long opening waits for an old source that must close first.
	closePatience = time.Second
	// firstByteGrace is how long after the announcement an open connection may still begin a request.
	// Without it, a sender that has just connected would be refused.
	firstByteGrace = time.Second
)

// generation is one opening of a location. Only listeners use it.
type generation struct {
	session context.Context
	// begun also counts the previous generation, until that has closed.
	begun begunRequests
	// submits counts the requests that the runtime must answer before a handover.
	submits begunRequests
	deliver atomic.Pointer[Deliver] // of the latest Intake.Run
	sockets sync.Map                // address to *guardedListener

	supported atomic.Bool // the open function has called Listen or Predecessor
	reroutes  atomic.Bool // it has called Predecessor, so it moves open connections to its successor
	detached  atomic.Bool
	previous  atomic.Pointer[pushed] // nil once it has closed

	env     Env
	failure atomic.Pointer[error] // why the next generation did not open

	announced *latch
	// graceEnd and drainEnd are set before announced.
	graceEnd, drainEnd time.Time

	abandoned *latch
	decided   *latch // the next generation has opened, or the handover is abandoned
	replaced  *latch // the next generation runs, or there will be none
	next      atomic.Pointer[generation]
	closed    *latch
}

func newGeneration(session context.Context) *generation {
	return &generation{
		session: session, announced: newLatch(), abandoned: newLatch(),
		decided: newLatch(), replaced: newLatch(), closed: newLatch(),
	}
}

// latch is an event that happens once.
type latch struct {
	done chan struct{}
	set  func()
}

func newLatch() *latch {
	done := make(chan struct{})
	return &latch{done: done, set: sync.OnceFunc(func() { close(done) })}
}

func (l *latch) isSet() bool {
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

// await reports whether the event happens within the limit, and before ctx ends.
func (l *latch) await(ctx context.Context, limit time.Duration) bool {
	select {
	case <-l.done:
		return true
	case <-ctx.Done():
	case <-time.After(limit):
	}
	return false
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
	g.supported.Store(true)
	g.reroutes.Store(true)
	if previous := g.previous.Load(); previous != nil {
		return previous.src
	}
	return nil
}

// Superseded reports whether a change has outdated the settings of an intake's source. If so, it first
// waits for the handover. Call it before authenticating a request. After true, pass the request to the
// successor, or refuse it if there is none.
//
// Deprecated: For Fairlead's own use.
func Superseded(ctx context.Context, i *Intake) bool {
	g := i.run.Load()
	if g == nil || !g.announced.isSet() {
		return false
	}
	g.replaced.await(ctx, time.Until(g.drainEnd)+reopenTimeout)
	return true
}

func (g *generation) handingOver() bool { return g.announced.isSet() && !g.abandoned.isSet() }

// outdated reports whether the source's settings may no longer admit a request.
func (g *generation) outdated() bool { return g.announced.isSet() && time.Now().After(g.graceEnd) }

// finishRequests implements FinishRequests.
func (g *generation) finishRequests(reopens bool, timeout time.Duration, finished func()) {
	inUse := g.deliver.Load() != nil || g.previous.Load() != nil
	if !reopens || !inUse || !g.supported.Load() || g.abandoned.isSet() {
		g.abandon(finished)
		return
	}
	if !g.announced.isSet() {
		g.graceEnd = time.Now().Add(firstByteGrace)
		g.drainEnd = time.Now().Add(cmp.Or(timeout, readTimeout))
		g.announced.set()
	}
	g.submits.finish(finished)
}

// abandon rules out a handover. The source delivers the requests that have begun, and then calls finished.
func (g *generation) abandon(finished func()) {
	g.begun.finish(finished)
	g.submits.resume()
	g.abandoned.set()
	g.decided.set()
	g.replaced.set()
}

// drain refuses new requests, and reports whether the others end within the limit.
func (g *generation) drain(ctx context.Context, limit time.Duration) bool {
	idle := newLatch()
	g.begun.finish(idle.set)
	return idle.await(ctx, limit)
}

// replacePrevious ends the handover to this generation.
func (g *generation) replacePrevious() {
	if previous := g.previous.Load(); previous != nil {
		previous.generation.replaced.set()
	}
}

// submit delivers a request through the newest generation.
func (g *generation) submit(ctx context.Context, d Delivery) error {
	for !g.submits.add() {
		if !g.replaced.await(ctx, time.Until(d.request.deadline)) {
			return errClosed
		}
		if g.abandoned.isSet() {
			continue
		}
		if g = g.next.Load(); g == nil {
			return errClosed
		}
	}
	defer g.submits.remove()
	deliver := g.deliver.Load()
	if deliver == nil {
		return errPaused
	}
	_, err := (*deliver)(ctx, d)
	return err
}

// closePrevious cuts the requests of all earlier generations, and waits until those have closed.
func (g *generation) closePrevious() {
	if previous := g.previous.Swap(nil); previous != nil {
		previous.s.cancel(errClosed)
		previous.generation.closed.await(context.Background(), cleanupTimeout)
	}
}

// detach keeps a listener running after Close, if a handover was announced.
func (s *session) detach(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, ok := s.locations[name].(*pushed)
	if !ok || !l.generation.handingOver() || !s.spawn(func() { s.retire(l) }) {
		return
	}
	l.generation.detached.Store(true)
	delete(s.locations, name)
	delete(s.scopes, endpointID{name, true})
	s.detached.Store(name, l)
}

// detachedListener returns nil unless a listener with the name is detached and has no successor.
func (s *session) detachedListener(name string) *pushed {
	found, _ := s.detached.Load(name)
	if l, ok := found.(*pushed); ok && !l.generation.closed.isSet() {
		return l
	}
	return nil
}

// retire closes a detached listener once it is no longer needed.
func (s *session) retire(l *pushed) {
	g := l.generation
	ctx := l.s.ctx
	decided := g.decided.await(l.s.accepting, reopenTimeout)
	claimed := decided || !s.detached.CompareAndDelete(l.name, l)
	if claimed && g.decided.await(ctx, l.timeout(openEndpointTimeout)) {
		g.awaitLastRequest(ctx)
	}
	l.s.stop()
	s.closeEndpoint(l.name, l, nil)
	g.closed.set()
	s.detached.CompareAndDelete(l.name, l)
	if next := g.next.Swap(nil); next != nil { // a socket's context would keep the whole chain in memory
		next.previous.Store(nil)
		next.begun.remove()
	}
}

func (g *generation) awaitLastRequest(ctx context.Context) {
	end := g.drainEnd
	if !g.abandoned.isSet() {
		g.replaced.await(ctx, runTimeout)
		g.replaced.set()
		pause.For(ctx, time.Until(g.graceEnd))
		if g.reroutes.Load() { // other sources may count an idle connection as a request
			end = time.Now().Add(readTimeout)
		}
	}
	g.drain(ctx, time.Until(end))
}

// errFinishing makes the runtime open a location again soon.
var errFinishing = Unreached(errors.New("waiting for the uploads in progress"))

// finishingError explains why the next generation cannot open yet.
func (g *generation) finishingError() error {
	if failure := g.failure.Load(); failure != nil {
		return fmt.Errorf("%s; %w", errorText(*failure), errFinishing)
	}
	return errFinishing
}

// openSuccessor opens a pushed source beside the detached one with its name, if there is one. If the
// two cannot be open together, the old one first finishes its requests and closes.
func (s *session) openSuccessor(ctx context.Context, e *endpoint, open func(context.Context) (PushedSource, error)) (PushedSource, error) {
	g := e.generation
	ctx = context.WithValue(ctx, generationKey{}, g)
	previous := s.detachedListener(e.name)
	if previous == nil {
		return open(ctx)
	}
	old := previous.generation
	if old.abandoned.isSet() || !s.detached.CompareAndDelete(e.name, previous) {
		if !old.closed.await(ctx, closePatience) {
			return nil, old.finishingError()
		}
		return open(ctx)
	}
	g.previous.Store(previous)
	src, err := open(ctx)
	if checkOpened(err, src == nil) == nil {
		if g.supported.Load() {
			g.begun.add()
			old.next.Store(g)
			old.decided.set()
			return src, nil
		}
		_ = src.Close() // it has not run
	}
	if err != nil {
		old.failure.Store(&err)
	}
	if !old.drain(ctx, closePatience) { // the runtime takes no offers until Open has an answer
		s.detached.Store(e.name, previous)
		return nil, old.finishingError()
	}
	g.closePrevious()
	return open(ctx)
}
