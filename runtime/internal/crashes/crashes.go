// Package crashes finds the message that crashes an adapter process.
//
// The rule is that of processing steps: the requests in flight at an exit are suspects, and each is
// retried alone. A suspect that gets an answer is cleared. One that keeps crashing the process is
// refused with a [RefusedError]. Unlike a step, an endpoint cannot be open in a second process, so a
// [Link] isolates a suspect by delaying the other requests.
//
// The package never retries anything, and keeps its findings in memory. The exchange decides what a
// refusal means for a message, and package host what an unexplained exit means for the host.
package crashes

import (
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"
)

const (
	// maxAlone is how often a suspect may crash the process alone. A step gets one try, but an adapter
	// also has work of its own, such as listings, so one exit proves less.
	maxAlone = 2
	// forgetAfter is how long a suspect is remembered after its last crash.
	forgetAfter = time.Hour
	// maxFruitless is how many exits in a row are excused although they bring no suspect closer to its refusal.
	maxFruitless = 30
	// maxUnexplained limits the unexplained exits that the host has yet to count.
	maxUnexplained = 64
)

// ErrNotSent means that a request was still waiting when its process exited or its caller gave up.
var ErrNotSent = errors.New("the request was waiting for the adapter to recover from a crash")

// RefusedError means that a request was not sent because it crashes the process.
type RefusedError struct {
	action action
	exits  int
	last   error
}

func (e *RefusedError) Error() string {
	return fmt.Sprintf("the adapter's process exited %d times while %s this message, even with no other message in flight; last exit: %v",
		e.exits, e.action, e.last)
}

// Tracker follows the suspects of one handler from process to process. Safe for concurrent use.
type Tracker struct {
	unexplainedCh chan error // never closed

	mu       sync.Mutex // also guards the links
	suspects map[subject]*suspect
	// fruitless counts toward maxFruitless.
	fruitless int
}

type suspect struct {
	exits  []*exit // at which it was in flight
	alone  int     // how many of them happened while it was isolated
	lastAt time.Time
}

type exit struct {
	cause     error
	uncleared int // suspects
	excused   bool
}

// NewTracker returns a Tracker without suspects.
func NewTracker() *Tracker {
	return &Tracker{unexplainedCh: make(chan error, maxUnexplained), suspects: map[subject]*suspect{}}
}

// Unexplained delivers the cause of an excused exit once all its suspects are cleared.
func (t *Tracker) Unexplained() <-chan error { return t.unexplainedCh }

// Charge makes suspects of the requests in flight at a process's exit, and reports whether they excuse it.
func (t *Tracker) Charge(l *Link, cause error) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := &exit{cause: cause, uncleared: len(l.inFlight)}
	t.fruitless++
	for _, about := range l.inFlight {
		s := t.suspects[about]
		if s == nil {
			s = &suspect{}
			t.suspects[about] = s
		} else if len(l.inFlight) == 1 {
			s.alone++
			if !l.renewsMessages.Load() {
				t.fruitless = 0
			}
		}
		s.exits = append(s.exits, e)
		s.lastAt = time.Now()
	}
	maps.DeleteFunc(t.suspects, func(_ subject, s *suspect) bool { return s.isExpired() })
	e.excused = e.uncleared > 0 && t.fruitless <= maxFruitless
	return e.excused
}

// Recovered records that a process has run long enough to end a series of exits.
func (t *Tracker) Recovered() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.fruitless = 0
}

func (s *suspect) isExpired() bool { return time.Since(s.lastAt) > forgetAfter }

// suspectLocked returns the record of a subject, or nil.
func (t *Tracker) suspectLocked(about subject) *suspect {
	s := t.suspects[about]
	if s != nil && s.isExpired() {
		delete(t.suspects, about)
		return nil
	}
	return s
}

// refuseLocked returns the error for a suspect that has used up its tries.
func (t *Tracker) refuseLocked(about subject, s *suspect) error {
	if about.action.failsMessage() { // the next request follows a resume, and starts over
		delete(t.suspects, about)
	}
	return &RefusedError{action: about.action, exits: len(s.exits), last: s.exits[len(s.exits)-1].cause}
}

func (t *Tracker) clearLocked(about subject) {
	s := t.suspects[about]
	if s == nil {
		return
	}
	delete(t.suspects, about)
	for _, e := range s.exits {
		e.uncleared--
		if e.uncleared > 0 || !e.excused {
			continue
		}
		select {
		case t.unexplainedCh <- e.cause:
		default:
		}
	}
}
