package sdk

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// The runtime changes a location by closing it and opening it again. A listener hides that from its
// senders with a handover:
//
//  1. FinishRequests announces it. The source keeps receiving, but Submit waits.
//  2. Close only detaches the source from the runtime.
//  3. The next source opens, and inherits the sockets.
//  4. Once it runs, it gets the new connections, and delivers the requests of the old source.
//  5. The old source closes after its last request.

const (
	// reopenTimeout is how long a detached source waits for the next one to open.
	reopenTimeout = 30 * time.Second
	// runTimeout is how long requests wait for a source that has opened, but is paused.
	runTimeout = 5 * time.Second
	// firstByteGrace is how long the connections of a replaced source may still begin requests.
	firstByteGrace = 2 * time.Second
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
	announced atomic.Bool
	detached  atomic.Bool
	previous  atomic.Pointer[pushed] // nil once it has closed

	opened   *latch // the next generation has opened
	replaced *latch // the next generation runs, or there will be none
	next     atomic.Pointer[generation]
	closed   *latch
}

func newGeneration(session context.Context) *generation {
	return &generation{session: session, opened: newLatch(), replaced: newLatch(), closed: newLatch()}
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
// for a listener that shares its server with other locations.
//
// Deprecated: For Fairlead's own use.
func Predecessor(ctx context.Context) PushedSource {
	g, ok := ctx.Value(generationKey{}).(*generation)
	if !ok {
		return nil
	}
	g.supported.Store(true)
	if previous := g.previous.Load(); previous != nil {
		return previous.src
	}
	return nil
}

// finishRequests implements FinishRequests.
func (g *generation) finishRequests(reopens bool, finished func()) {
	inUse := g.deliver.Load() != nil || g.previous.Load() != nil
	if reopens && inUse && g.supported.Load() {
		g.announced.Store(true)
		g.submits.finish(finished)
		return
	}
	if g.announced.Swap(false) {
		g.replaced.set()
	}
	g.begun.finish(finished)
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
	if !ok || !l.generation.announced.Load() || !s.spawn(func() { s.retire(l) }) {
		return
	}
	l.generation.detached.Store(true)
	delete(s.locations, name)
	delete(s.scopes, endpointID{name, true})
	s.detached.Store(name, l)
}

// retire closes a detached listener once it is no longer needed.
func (s *session) retire(l *pushed) {
	g := l.generation
	ctx := l.s.ctx
	g.opened.await(l.s.accepting, reopenTimeout)
	claimed := !s.detached.CompareAndDelete(l.name, l)
	if claimed && g.opened.await(ctx, l.timeout(openEndpointTimeout)) {
		g.replaced.await(ctx, runTimeout)
		g.replaced.set()
		pause.For(ctx, firstByteGrace)
		idle := newLatch()
		g.begun.finish(idle.set)
		idle.await(ctx, readTimeout)
	}
	l.s.stop()
	s.closeEndpoint(l.name, l, nil)
	g.closed.set()
	if next := g.next.Swap(nil); next != nil { // a socket's context would keep the whole chain in memory
		next.previous.Store(nil)
		next.begun.remove()
	}
}

// openSuccessor opens a pushed source beside the detached one with its name, if there is one. If the
// two cannot be open together, it closes the old one first.
func (s *session) openSuccessor(ctx context.Context, e *endpoint, open func(context.Context) (PushedSource, error)) (PushedSource, error) {
	g := e.generation
	ctx = context.WithValue(ctx, generationKey{}, g)
	detached, found := s.detached.LoadAndDelete(e.name)
	if !found {
		return open(ctx)
	}
	previous := detached.(*pushed)
	g.previous.Store(previous)
	src, err := open(ctx)
	if checkOpened(err, src == nil) == nil {
		if g.supported.Load() {
			g.begun.add()
			previous.generation.next.Store(g)
			previous.generation.opened.set()
			return src, nil
		}
		_ = src.Close() // it has not run
	}
	g.closePrevious()
	return open(ctx)
}
