package ports

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// maxSuspects is the number of messages that must fail in a row for a port without a connection check
	// to count as down.
	maxSuspects = 5
	// maxBreakerWait is the longest that a message waits before it checks its port again.
	maxBreakerWait = time.Minute
	// minRefusals is the number of requests that a port must refuse in a row to be reported, and
	// refusalsFor how long that lasts. A refused request leaves no suspended message to raise an alert.
	minRefusals = 3
	refusalsFor = 24 * time.Hour
)

// ErrRemoved means that a deployment has removed the port that a message was waiting for.
var ErrRemoved = errors.New("the port was removed")

// ErrHalted ends the attempts of a delivery that is halted.
var ErrHalted = errors.New("halted")

// Breaker is the circuit breaker of a send port (Nygard, Release It!, 2007). While the port is down, one
// message at a time is sent as a trial, with exponential backoff, and the others wait.
//
// One rule tells an outage from a bad message: the port works if its connection check passes or a later
// message arrives. A message that keeps failing at a working port is bad, and uses its attempts.
type Breaker struct {
	policy func() *Policy
	backup atomic.Pointer[Port] // nil if the port has none

	mu      sync.Mutex
	removed bool // the port is no longer deployed
	// clock orders the sends. provenAt is when the latest successful one began.
	clock, provenAt uint64
	outage          outage
	suspects        int  // messages that have failed since the port last worked
	trial           bool // a trial is in flight
	checking        bool // a connection check is in flight
	refusals        int  // consecutive refused requests
	refusedAt       time.Time

	watchers  map[chan<- struct{}]bool
	wasPaused atomic.Bool // a message has found the port paused
	// reset closes and replaces changed, and RetryNow does that with retryNow.
	changed, retryNow chan struct{}
}

func newBreaker(policy func() *Policy) *Breaker {
	return &Breaker{policy: policy, watchers: map[chan<- struct{}]bool{}, changed: make(chan struct{}), retryNow: make(chan struct{})}
}

// Turn is a port's answer to a message that is ready to be sent. The zero value lets it go.
type Turn struct {
	// Wait is the time after which to ask again, unless the port changes earlier.
	Wait time.Duration
	// Trial means that the port is down, and takes only this message.
	Trial bool
	// Err is why the message must leave the port: ErrOutage or ErrRemoved.
	Err error
}

// Begin starts a send, unless the result has a wait or an error. The caller must then call Report or Cancel.
func (b *Breaker) Begin(a *Attempts, now time.Time) Turn {
	return b.unlessBackupIsClosed(b.begin(a, now), now)
}

func (b *Breaker) begin(a *Attempts, now time.Time) Turn {
	paused, until := b.checkPause(now)
	b.mu.Lock()
	defer b.mu.Unlock()
	turn := b.turnLocked(a, now, paused, until)
	if turn.Wait > 0 || turn.Err != nil {
		return turn
	}
	if turn.Trial {
		a.trial = true
		b.trial = true
		b.outage.trialAt = now
		b.notifyLocked() // the other messages may now be due for the backup port
	}
	if isClosed(a.changed) { // the earlier attempts used different settings
		*a = Attempts{Awaited: a.Awaited, trial: a.trial}
	}
	b.clock++
	a.began = b.clock
	if !a.HasFailed() {
		a.firstBegan = b.clock
		a.retryNow = b.retryNow
	}
	a.changed = b.changed
	a.due = time.Time{}
	return turn
}

// Peek returns what Begin would, without starting a send.
func (b *Breaker) Peek(a *Attempts, now time.Time) Turn {
	return b.unlessBackupIsClosed(b.peek(a, now), now)
}

func (b *Breaker) peek(a *Attempts, now time.Time) Turn {
	paused, until := b.checkPause(now)
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.turnLocked(a, now, paused, until)
}

func (b *Breaker) turnLocked(a *Attempts, now time.Time, paused bool, until time.Time) Turn {
	newRequest := a.Awaited && !a.HasFailed()
	switch {
	case b.removed:
		return Turn{Err: ErrRemoved}
	case paused && until.IsZero():
		return Turn{Wait: maxBreakerWait}
	case paused:
		return Turn{Wait: min(maxBreakerWait, max(until.Sub(now), time.Millisecond))}
	case !b.outage.isDown(), a.urgent:
		return Turn{}
	case newRequest && b.outage.cause == failed: // the server answers, and the sender cannot wait for a trial
		return Turn{}
	case b.trial:
		return b.waitOrDivertLocked(a, maxBreakerWait, now)
	}
	if wait := b.outage.nextTrial(a, b.policy()).Sub(now); wait > 0 {
		return b.waitOrDivertLocked(a, wait, now)
	}
	return Turn{Trial: true}
}

// Report records the result of a send that Begin has allowed, and decides how it continues.
func (b *Breaker) Report(a *Attempts, err error, now time.Time) Decision {
	b.mu.Lock()
	defer b.mu.Unlock()
	defer b.endTrialLocked(a)
	b.outage.inherited = false
	if err == nil {
		b.provenAt = max(b.provenAt, a.began)
		b.refusals = 0
		b.upLocked()
		return Decision{}
	}
	b.updateOutageLocked(a, err, now)
	own := b.isOwnFailureLocked(a, err)
	b.recordLocked(a, err, now)
	if own {
		a.own++
		if a.own > maxExcuses {
			return a.useAttempt(b.policy(), err, now)
		}
	}
	return a.decide(b.policy(), err, b.outage.isDown(), now)
}

// updateOutageLocked decides whether the port is down after a failure.
func (b *Breaker) updateOutageLocked(a *Attempts, err error, now time.Time) {
	r := resultOf(err)
	if r == refused && a.Awaited {
		b.refusals++
		b.refusedAt = now
	}
	switch down := b.outage.isDown(); {
	case down && !a.trial:
		// Sends that fail together count once; otherwise each would double the delay.
	case r == refused, r == busy, checkPassed(err):
		b.upLocked() // the destination has answered
	case r == unreachable, down:
		b.outage.extend(a, err, b.policy(), now)
	case b.provenAt > a.firstBegan:
		// A later message has arrived, so this one's failures are no evidence of an outage.
	case r == unavailable:
		b.outage.extend(a, err, b.policy(), now)
	case !a.HasFailed():
		b.suspects++
		if b.suspects >= maxSuspects {
			b.outage.extend(a, err, b.policy(), now)
		}
	}
}

// isOwnFailureLocked reports whether a failure looks like an outage, although the port has worked since
// the message's previous failure.
func (b *Breaker) isOwnFailureLocked(a *Attempts, err error) bool {
	if r := resultOf(err); r != unavailable && r != unanswered {
		return false
	}
	laterArrived := a.HasFailed() && b.provenAt > a.failedAt
	worked := laterArrived || checkPassed(err)
	return worked && !b.outage.isDown()
}

func checkPassed(err error) bool { return ToWire(err).GetCheck() == adapterpb.Error_CHECK_PASSED }

// recordLocked adds a failure to a message's history.
func (b *Breaker) recordLocked(a *Attempts, err error, now time.Time) {
	if b.outage.isDown() {
		a.failingSince = time.Time{}
	} else if a.failingSince.IsZero() {
		a.failingSince = now
	}
	a.failures++
	a.failedAt = b.clock
	a.lastError = err.Error()
	a.urgent = false
	a.retryNow = b.retryNow
}

// Postpone delays a message that could not be prepared for the port. It blames neither of them.
func (b *Breaker) Postpone(a *Attempts, cause error, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	a.due = now.Add(OutageDelay(a.failures))
	a.changed = b.changed
	b.recordLocked(a, cause, now)
}

func (b *Breaker) upLocked() {
	b.suspects = 0
	if b.outage.mayBeDown() {
		b.outage = outage{}
		b.notifyLocked()
	}
}

// Answered records that the destination has answered without getting a message.
func (b *Breaker) Answered() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.upLocked()
}

// Cancel is called instead of Report for a send that says nothing about the port.
func (b *Breaker) Cancel(a *Attempts) {
	if !a.trial {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.endTrialLocked(a)
}

func (b *Breaker) endTrialLocked(a *Attempts) {
	if a.trial {
		a.trial = false
		b.trial = false
		b.notifyLocked()
	}
}

// Outage returns since when the port is down, or the zero time. confirmed means that trying a different
// message cannot help.
func (b *Breaker) Outage() (since time.Time, confirmed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.outage.since, b.outage.cause == unreachable
}

func (b *Breaker) state(now time.Time) State {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := State{Down: b.outage.isDown(), DownSince: b.outage.since, RetryAt: b.outage.retryAt, Untested: b.outage.inherited}
	if s.Down && b.trial {
		s.Retrying = 1 // a trial has left its queue, and may hang for as long as the adapter's timeout
	}
	if b.refusals >= minRefusals && now.Sub(b.refusedAt) < refusalsFor {
		s.Refused = b.refusals
		s.RefusedAt = b.refusedAt
	}
	return s
}
