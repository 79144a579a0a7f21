package sdk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// This file opens and closes the sources of a handover.

const (
	// reopenTimeout is how long a detached source waits for the next one to open.
	reopenTimeout = 30 * time.Second
	// closePatience is how long opening waits for an old source that must close first.
	closePatience = time.Second
)

// errFinishing makes the runtime open a location again soon.
var errFinishing = Unreached(errors.New("waiting for the requests in progress"))

// handoverOf returns nil unless a listener has had the name.
func (s *session) handoverOf(name string) *handover {
	found, _ := s.handovers.Load(name)
	h, _ := found.(*handover)
	return h
}

func (s *session) finishRequests(m *adapterpb.FinishRequests) {
	reply := func() {
		finished := &adapterpb.RequestsFinished{Location: m.GetLocation()}
		s.out.putUrgent(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_RequestsFinished{RequestsFinished: finished}})
	}
	if h := s.handoverOf(m.GetLocation()); h != nil {
		h.finishRequests(m, reply)
	} else {
		reply()
	}
}

// holder returns the location that has an item, or nil. A replaced listener keeps those that it has offered.
func (s *session) holder(name, key string) location {
	if h := s.handoverOf(name); h != nil {
		if l := h.holder(key); l != nil {
			return l
		}
	}
	return s.location(name)
}

// openPushed opens a source beside the detached one with its name, if there is one. If the two cannot
// be open together, the old one first finishes its requests and closes.
func (s *session) openPushed(ctx context.Context, e *endpoint, ec *adapterpb.Endpoint, env Env) (*pushed, error) {
	k := s.adapter.Receive.receiver()
	h := newHandover()
	if k.listens {
		s.handovers.LoadOrStore(e.name, h)
		h = s.handoverOf(e.name)
	}
	open := func() (l *pushed, err error) {
		g := newGeneration(s.ctx, h, env)
		err = e.recoverPanic("open", func() error {
			src, err := k.openPushed(context.WithValue(ctx, generationKey{}, g), ec.GetProperties(), env)
			l = newPushed(e, g, src, ec)
			return checkOpened(err, src == nil)
		})
		if err == nil && !g.opened(l) {
			_ = e.recoverPanic("close", l.src.Close) // it has not run
			err = errFinishing
		}
		return l, err
	}
	failure := errFinishing
	if h.fire(eventOpen) {
		l, err := open()
		if err == nil {
			return l, nil
		}
		h.fire(eventFailed)
		if !errors.Is(err, errFinishing) {
			failure = fmt.Errorf("%s; %w", errorText(err), errFinishing)
		}
	}
	if !h.awaitVacancy(ctx) {
		return nil, failure
	}
	return open()
}

// awaitVacancy waits only briefly for requests, because their offers may wait for the answer to Open.
func (h *handover) awaitVacancy(ctx context.Context) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.awaitLocked(ctx, deadlineIn(closePatience), func() bool { return !h.lacksSuccessorLocked() }) &&
		h.awaitLocked(ctx, deadlineIn(cleanupTimeout), func() bool { return h.phase == phaseVacant })
}

// opened makes a source the newest. It returns false if the source cannot take over from an open one.
func (g *generation) opened(l *pushed) bool {
	h := g.h
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.phase == phaseOpening {
		if !g.supported {
			return false
		}
		g.holdEnd = time.Now().Add(holdLimit) // until it runs
	}
	g.location = l
	for _, s := range g.sockets {
		s.owner = g
	}
	h.generations = append(h.generations, g)
	h.current = g
	h.fireLocked(eventOpened)
	return true
}

// detach keeps a listener running after Close, if a handover was announced.
func (s *session) detach(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, ok := s.locations[name].(*pushed)
	if !ok || !l.generation.h.fire(eventDetach) {
		return
	}
	retire := func() {
		l.generation.awaitLastRequest(l.s.ctx)
		l.s.stop()
		s.closeEndpoint(name, l, nil)
	}
	if s.spawn(retire) { // otherwise the session is ending, and closes the location
		l.detached.Store(true)
		delete(s.locations, name)
		delete(s.scopes, endpointID{name, true})
	}
}

// awaitLastRequest returns when a detached source is no longer needed. Uploads have a deadline, but a
// submitted request is never cut.
func (g *generation) awaitLastRequest(ctx context.Context) {
	h := g.h
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.awaitLocked(ctx, deadlineIn(reopenTimeout), func() bool { return g != h.current || h.phase != phaseDetached }) {
		h.fireLocked(eventTimeout)
	}
	h.awaitLocked(ctx, func() time.Time { return g.graceEnd }, g.graceIsCut)
	h.awaitLocked(ctx, g.uploadDeadline, g.isIdle)
	g.expired = true
	h.awaitLocked(ctx, noDeadline, func() bool { return g.calls == 0 })
	h.awaitLocked(ctx, deadlineIn(answerGrace), g.isIdle) // the source may be writing the last answer
	h.awaitLocked(ctx, noDeadline, g.isUnused)
	if g == h.current { // under the same lock, so that no successor inherits from it
		h.fireLocked(eventClose)
	}
}

func (g *generation) isIdle() bool { return g.begun == 0 }

func (g *generation) graceIsCut() bool { return g.graceEnd.IsZero() }

func (g *generation) uploadDeadline() time.Time {
	switch {
	case g.h.lacksSuccessorLocked(): // the next source may be waiting for all to close
		return g.h.current.drainEnd
	case g.reroutes: // other sources may count an idle connection as a request
		return g.drainEnd.Add(readTimeout)
	}
	return g.drainEnd
}

// isUnused is false for the newest source while it has something to pass on, or offers for older ones.
func (g *generation) isUnused() bool {
	isLast := g.h.lacksSuccessorLocked() && len(g.h.generations) == 1
	return g.calls == 0 && (g != g.h.current || isLast)
}

// closing precedes the source's Close method. The newest source first cuts the requests of the older ones.
func (g *generation) closing() {
	h := g.h
	h.mu.Lock()
	defer h.mu.Unlock()
	g.expired = true
	if g != h.current {
		return
	}
	h.fireLocked(eventClose)
	for _, older := range h.generations[:len(h.generations)-1] {
		older.location.s.cancel(errClosed)
	}
	h.awaitLocked(context.Background(), deadlineIn(cleanupTimeout), func() bool { return len(h.generations) == 1 })
}

func (g *generation) closed() {
	h := g.h
	h.mu.Lock()
	defer h.mu.Unlock()
	h.generations = slices.DeleteFunc(h.generations, func(other *generation) bool { return other == g })
	if g == h.current {
		h.current = nil
		h.fireLocked(eventClosed)
	}
	h.notifyLocked()
}
