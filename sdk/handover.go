package sdk

import (
	"cmp"
	"context"
	"sync"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The runtime changes a location by closing it and opening it again. A listener hides that from its
// senders with a handover: the old source stays open beside the next one, which inherits its sockets.
// The old one finishes its uploads, and closes when its last request has an answer.

// phase is the state of a location's newest source.
type phase string

const (
	phaseVacant    phase = "vacant"    // there is no source
	phaseServing   phase = "serving"   // it takes new requests
	phaseFinishing phase = "finishing" // it refuses new requests, and the runtime will close it
	phaseAnnounced phase = "announced" // new requests wait for its successor
	phaseDetached  phase = "detached"  // the runtime regards it as closed
	phaseOpening   phase = "opening"   // its successor is opening
	phaseRejected  phase = "rejected"  // its successor has failed to open
	phaseOrphaned  phase = "orphaned"  // no successor is expected, so it offers its last uploads itself
	phaseClosing   phase = "closing"
)

type handoverEvent string

const (
	eventAnnounce handoverEvent = "announce" // FinishRequests with reopens
	eventFinish   handoverEvent = "finish"   // FinishRequests without
	eventDetach   handoverEvent = "detach"   // Close
	eventOpen     handoverEvent = "open"
	eventOpened   handoverEvent = "opened"
	eventFailed   handoverEvent = "failed"
	eventTimeout  handoverEvent = "timeout"
	eventClose    handoverEvent = "close" // the source's Close method is about to be called
	eventClosed   handoverEvent = "closed"
)

// transitions has the next phase for each phase and event. Other events are ignored.
var transitions = map[phase]map[handoverEvent]phase{
	phaseVacant:    {eventOpened: phaseServing},
	phaseServing:   {eventAnnounce: phaseAnnounced, eventFinish: phaseFinishing, eventClose: phaseClosing},
	phaseFinishing: {eventClose: phaseClosing},
	phaseAnnounced: {eventDetach: phaseDetached, eventFinish: phaseFinishing, eventClose: phaseClosing},
	phaseDetached:  {eventOpen: phaseOpening, eventFinish: phaseOrphaned, eventTimeout: phaseOrphaned, eventClose: phaseClosing},
	phaseOpening:   {eventOpened: phaseServing, eventFailed: phaseRejected, eventClose: phaseClosing},
	phaseRejected:  {eventOpen: phaseOpening, eventFinish: phaseOrphaned, eventClose: phaseClosing},
	phaseOrphaned:  {eventOpen: phaseOpening, eventClose: phaseClosing},
	phaseClosing:   {eventClosed: phaseVacant, eventOpened: phaseServing},
}

const (
	// holdLimit is how long a request waits for a handover. It is below the usual timeouts of senders,
	// who would otherwise give up and repeat a request that may still be accepted.
	holdLimit = 5 * time.Second
	// firstByteGrace is how long after the announcement an open connection may still begin a request.
	// Without it, a sender that has just connected would be refused.
	firstByteGrace = time.Second
)

// handover is the state of one location across its sources.
type handover struct {
	// mu also guards the generations, and the owners of their sockets.
	mu          sync.Mutex
	phase       phase
	generations []*generation // the open sources, oldest first
	current     *generation   // the newest; nil in phaseVacant
	// offers has the generation through which each unanswered request was offered, by key.
	offers map[string]*generation
	// keepsOffers means that the runtime takes and answers offers throughout the handover.
	keepsOffers bool
	finished    func()        // answers FinishRequests; nil if no answer is due
	changed     chan struct{} // closed at the next change; nil until somebody waits
}

func newHandover() *handover {
	return &handover{phase: phaseVacant, offers: map[string]*generation{}}
}

// fireLocked reports whether the event has caused a transition.
func (h *handover) fireLocked(event handoverEvent) bool {
	next, ok := transitions[h.phase][event]
	if !ok {
		return false
	}
	h.phase = next
	if next == phaseFinishing || next == phaseClosing || h.lacksSuccessorLocked() {
		for _, g := range h.generations { // there is nothing to wait for
			g.graceEnd = time.Time{}
			g.holdEnd = time.Time{}
		}
	}
	h.notifyLocked()
	return true
}

func (h *handover) fire(event handoverEvent) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.fireLocked(event)
}

func (h *handover) lacksSuccessorLocked() bool {
	return h.phase == phaseRejected || h.phase == phaseOrphaned
}

// mayOfferLocked reports whether the runtime would get an offer now.
func (h *handover) mayOfferLocked() bool {
	if h.current == nil || h.current.deliver == nil {
		return false
	}
	switch h.phase {
	case phaseAnnounced, phaseDetached, phaseOpening, phaseRejected:
		return h.keepsOffers
	default:
		return true
	}
}

// isAnnounced reports whether the runtime is about to replace the newest source.
func (h *handover) isAnnounced() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.phase == phaseAnnounced
}

// finishRequests implements FinishRequests. finished must not block.
func (h *handover) finishRequests(m *adapterpb.FinishRequests, finished func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	g := h.current
	if !m.GetReopens() || g == nil || !g.supported {
		h.fireLocked(eventFinish)
	} else if h.fireLocked(eventAnnounce) {
		now := time.Now()
		g.outdated = true
		g.graceEnd = now.Add(firstByteGrace)
		g.holdEnd = now.Add(holdLimit)
		g.drainEnd = now.Add(cmp.Or(time.Duration(m.GetTimeoutMs())*time.Millisecond, readTimeout))
	}
	h.keepsOffers = m.GetKeepsOffers()
	h.finished = finished
	h.notifyLocked()
}

// hasFinishedLocked reports whether the runtime may close the location.
func (h *handover) hasFinishedLocked() bool {
	if h.phase == phaseAnnounced {
		return h.keepsOffers || len(h.offers) == 0
	}
	for _, g := range h.generations {
		if h.phase == phaseFinishing && g.begun > 0 {
			return false
		}
	}
	return true
}

// holder returns the source that has offered the request with a key, or nil.
func (h *handover) holder(key string) *pushed {
	h.mu.Lock()
	defer h.mu.Unlock()
	if g := h.offers[key]; g != nil {
		return g.location
	}
	return nil
}

// notifyLocked must follow each change that somebody may be waiting for.
func (h *handover) notifyLocked() {
	if h.changed != nil {
		close(h.changed)
		h.changed = nil
	}
	if h.finished != nil && h.hasFinishedLocked() {
		h.finished()
		h.finished = nil
	}
}

// requestEndedLocked is notifyLocked, but does not wake Accept for every ordinary request.
func (h *handover) requestEndedLocked() {
	if h.phase != phaseServing || len(h.generations) > 1 {
		h.notifyLocked()
	}
}

func (h *handover) nextChangeLocked() <-chan struct{} {
	if h.changed == nil {
		h.changed = make(chan struct{})
	}
	return h.changed
}

// awaitLocked reports whether done becomes true before the deadline, and before ctx ends. It releases
// the lock while it waits, and calls both functions again after every change.
func (h *handover) awaitLocked(ctx context.Context, deadline func() time.Time, done func() bool) bool {
	for !done() {
		left := time.Until(deadline())
		if left <= 0 || ctx.Err() != nil {
			return false
		}
		changed := h.nextChangeLocked()
		h.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		case <-time.After(left):
		}
		h.mu.Lock()
	}
	return true
}

// deadlineIn returns a fixed deadline for awaitLocked.
func deadlineIn(limit time.Duration) func() time.Time {
	end := time.Now().Add(limit)
	return func() time.Time { return end }
}

// noDeadline is for a wait that its context or its condition bounds.
func noDeadline() time.Time { return time.Now().Add(time.Hour) }
