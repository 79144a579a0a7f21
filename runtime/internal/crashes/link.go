package crashes

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// minWait is how long the isolation of a new suspect may delay a request. It is short, because most
	// suspects are innocent, and the request in the way may be slow or depend on the one that waits.
	minWait = 2 * time.Second
	// lastTryAfter is how long a process must have run before a suspect gets its last try. Other messages
	// move in that time, and a process that crashes by itself does so without the suspect.
	lastTryAfter = time.Second
)

// Process is a running adapter process.
type Process interface {
	Send(ctx context.Context, m *adapterpb.ToAdapter) error
	// Done is closed when the process has exited.
	Done() <-chan struct{}
}

// Link passes requests to one process, and knows which are in flight. Safe for concurrent use.
type Link struct {
	Process
	tracker *Tracker
	started time.Time
	// renewsMessages is set once the process offers a message without an ID. Such a message is new
	// after each exit, so refusing it does not end the exits.
	renewsMessages atomic.Bool

	inFlight map[requestID]subject
	isolated map[requestID]isolation // the suspects in flight
	waiting  []*waiter               // oldest first
	// unsettled has the refusal for each item that this process was not allowed to settle.
	unsettled map[subject]error
}

// isolation limits how long a suspect in flight delays other requests.
type isolation struct {
	maxWait  time.Duration // for each request
	deadline time.Time     // for all of them
}

// waiter is a request that is about to be sent.
type waiter struct {
	id      requestID
	about   subject
	since   time.Time
	maxWait time.Duration // 0 unless it is a suspect
	wakeCh  chan struct{} // capacity 1
}

// Link returns the link to a new process. Every message of the process must be passed to Observe.
func (t *Tracker) Link(p Process) *Link {
	return &Link{
		Process: p, tracker: t, started: time.Now(),
		inFlight: map[requestID]subject{}, isolated: map[requestID]isolation{}, unsettled: map[subject]error{},
	}
}

// Send sends m to the process, after any wait that isolates a suspect. After ErrNotSent or a
// *RefusedError, the process has not seen m.
func (l *Link) Send(ctx context.Context, m *adapterpb.ToAdapter) error {
	id, about := requestOf(m)
	if about.action == "" {
		return l.Process.Send(ctx, m)
	}
	if err := l.begin(ctx, id, about); err != nil {
		return err
	}
	err := l.Process.Send(ctx, m)
	if err != nil {
		l.end(id, false)
	}
	return err
}

// Observe ends the request that m answers, if any. It does not block.
func (l *Link) Observe(m *adapterpb.FromAdapter) {
	if oncekey.Is(m.GetOffer().GetItem().GetKey()) {
		l.renewsMessages.Store(true)
	}
	if id, failure, ok := answerOf(m); ok {
		kind := failure.GetKind()
		postponed := kind == adapterpb.Error_DISCONNECTED || kind == adapterpb.Error_BUSY
		l.end(id, !postponed)
	}
}

// Unsettled returns a warning for each location with an item that cannot be settled. Such an item is
// not suspended, so nothing else would alert an operator.
func (l *Link) Unsettled() map[string]string {
	l.tracker.mu.Lock()
	defer l.tracker.mu.Unlock()
	warnings := map[string]string{}
	for item, refusal := range l.unsettled {
		text := fmt.Sprintf("item %q remains at its source: %v; fix the adapter, or remove the item and then stop and start the host",
			item.message, refusal)
		warnings[item.endpoint] = max(warnings[item.endpoint], text) // the same example each time
	}
	return warnings
}

// begin waits for a request's turn, and records it as in flight.
func (l *Link) begin(ctx context.Context, id requestID, about subject) error {
	l.tracker.mu.Lock()
	defer l.tracker.mu.Unlock()
	if l.hasExited() {
		return ErrNotSent
	}
	// A broker would redeliver such an item immediately, and each copy would be sent as a new message.
	returnsAsNew := about.verdict == adapterpb.Verdict_VERDICT_RETRY && oncekey.Is(id.key)
	if returnsAsNew && l.unsettled[about.item()] != nil {
		return l.unsettled[about.item()]
	}
	s := l.tracker.suspectLocked(about)
	isolating := len(l.isolated) > 0 || len(l.waiting) > 0
	if s == nil && !isolating {
		l.inFlight[id] = about
		return nil
	}
	w := &waiter{id: id, about: about, wakeCh: make(chan struct{}, 1)}
	if s != nil {
		if s.alone >= maxAlone {
			refusal := l.tracker.refuseLocked(about, s)
			if about.action == settling {
				l.unsettled[about.item()] = refusal
			}
			return refusal
		}
		// The limit quadruples with each exit, so that even a slow suspect ends up alone.
		w.maxWait = pause.Doubling(minWait, forgetAfter, 2*(len(s.exits)-1))
		isLastTry := s.alone == maxAlone-1
		if isLastTry && !l.sleepLocked(ctx, w, lastTryAfter-time.Since(l.started)) {
			return ErrNotSent
		}
	}
	return l.queueLocked(ctx, w)
}

func (l *Link) queueLocked(ctx context.Context, w *waiter) error {
	w.since = time.Now()
	l.waiting = append(l.waiting, w)
	defer func() {
		l.waiting = slices.DeleteFunc(l.waiting, func(other *waiter) bool { return other == w })
		l.wakeLocked()
	}()
	for left := l.waitLeftLocked(w); left > 0; left = l.waitLeftLocked(w) {
		if !l.sleepLocked(ctx, w, left) {
			return ErrNotSent
		}
	}
	l.inFlight[w.id] = w.about
	if w.maxWait > 0 {
		l.isolated[w.id] = isolation{maxWait: w.maxWait, deadline: time.Now().Add(w.maxWait)}
	}
	return nil
}

// waitLeftLocked returns how much longer a request has to wait, unless it is woken.
func (l *Link) waitLeftLocked(w *waiter) time.Duration {
	if l.waiting[0] != w {
		return forgetAfter // it is woken when it is first
	}
	if len(l.inFlight) == 0 {
		return 0
	}
	limit := w.maxWait
	for _, other := range l.isolated {
		limit = max(limit, min(other.maxWait, other.deadline.Sub(w.since)))
	}
	return limit - time.Since(w.since)
}

// sleepLocked releases the lock until w is woken or d has passed. It reports whether w can still be sent.
func (l *Link) sleepLocked(ctx context.Context, w *waiter, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	l.tracker.mu.Unlock()
	select {
	case <-w.wakeCh:
	case <-timer.C:
	case <-ctx.Done():
	case <-l.Done():
	}
	l.tracker.mu.Lock()
	return ctx.Err() == nil && !l.hasExited()
}

func (l *Link) wakeLocked() {
	if len(l.waiting) > 0 && len(l.waiting[0].wakeCh) == 0 {
		l.waiting[0].wakeCh <- struct{}{}
	}
}

// end removes a request. survived means that the process has worked on it without crashing.
func (l *Link) end(id requestID, survived bool) {
	l.tracker.mu.Lock()
	defer l.tracker.mu.Unlock()
	if survived {
		about := l.inFlight[id]
		l.tracker.clearLocked(about)
		if about.verdict != adapterpb.Verdict_VERDICT_RETRY {
			delete(l.unsettled, about.item())
		}
	}
	delete(l.inFlight, id)
	delete(l.isolated, id)
	l.wakeLocked()
}

func (l *Link) hasExited() bool {
	select {
	case <-l.Done():
		return true
	default:
		return false
	}
}
