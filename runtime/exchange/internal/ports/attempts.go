package ports

import (
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// result is how a send has ended: in one of four ways, some of which have variants.
type result uint8

const (
	delivered result = iota

	// Not sent: the message waits, and uses no attempt.
	unreachable // no connection or login, throttling, or the adapter has exited
	unavailable // such as HTTP 503, which a bad message can cause too
	busy        // only this message must wait, as for a locked file

	// Refused for good: there is no retry.
	refused

	// Failed, or unknown: the message uses an attempt, and the next follows the retry policy.
	failed
	unanswered // the message is probed soon, because a repeat may be harmless
)

// maxExcuses is how often a message may fail at a working port as if the port were down. An overloaded
// server also fails some sends and not others.
const maxExcuses = 2

// quickDelays are the waits after failures that use no attempt, while the port is up.
var quickDelays = [...]time.Duration{time.Second, 5 * time.Second, 25 * time.Second}

// resultOf classifies the error of a send.
func resultOf(err error) result {
	e := ToWire(err)
	switch kind := e.GetKind(); {
	case kind == adapterpb.Error_PERMANENT, kind == adapterpb.Error_GONE:
		return refused
	case kind == adapterpb.Error_BUSY:
		return busy
	case isUnreached(err), isConnectFailure(e), e.GetThrottled():
		return unreachable
	case kind == adapterpb.Error_DISCONNECTED, e.GetCheck() == adapterpb.Error_CHECK_FAILED:
		return unavailable
	case e.GetUnanswered():
		return unanswered
	}
	return failed
}

// Attempts is the history of one delivery at one port. The zero value is ready to use. It belongs to
// one goroutine, which passes it to the port's Breaker.
type Attempts struct {
	// Awaited means that a sender is waiting for the outcome.
	Awaited bool

	failures     int
	counted      int // failures that have used an attempt
	own          int // failures while the port worked
	quickRetries int
	failingSince time.Time // the first failure since the port was last down
	lastError    string
	// uncounted is the error of a send that may have arrived and has used no attempt; see CountRepeat.
	uncounted   error
	uncountedAt time.Time

	// These are readings of the breaker's logical clock.
	firstBegan, began, failedAt uint64

	trial  bool
	urgent bool // an operator has asked for the next attempt
	// due is the time of the next attempt. Closing changed or retryNow ends the wait.
	due               time.Time
	changed, retryNow <-chan struct{}
}

// decide returns how a delivery continues after a failure. down means that the port is down.
func (a *Attempts) decide(p *Policy, err error, down bool, now time.Time) Decision {
	switch resultOf(err) {
	case refused:
		return Decision{Suspend: err.Error()}
	case failed:
		return a.useAttempt(p, err, now)
	case busy:
		return a.wait(pause.Doubling(time.Second, max(p.Interval, time.Second), a.failures), now)
	case unanswered:
		exhausted := !down && a.quickRetries >= len(quickDelays)
		if exhausted || p.Attempts == 0 {
			return a.useAttempt(p, err, now)
		}
	case unavailable:
		overdue := !down && now.Sub(a.failingSince) >= p.BackupAfter
		if overdue && p.divertsOutages() {
			return Decision{Suspend: fmt.Sprintf("unavailable for longer than backup_after (%v): %v", p.BackupAfter, err)}
		}
	}
	a.Excuse(err, now)
	if down {
		return Decision{} // the breaker schedules the next trial
	}
	delay := quickDelays[min(a.quickRetries, len(quickDelays)-1)]
	a.quickRetries++
	return a.wait(min(delay, max(p.Interval, minOutageDelay)), now)
}

// useAttempt counts a failure, and schedules the retry if one is left.
func (a *Attempts) useAttempt(p *Policy, err error, failedAt time.Time) Decision {
	a.uncounted = nil
	if a.counted >= p.Attempts {
		return Decision{Suspend: fmt.Sprintf("gave up after %d retries: %v", p.Attempts, err)}
	}
	a.counted++
	return a.wait(p.RetryDelay(a.counted-1), failedAt)
}

// isLast reports whether one more failure may end the attempts.
func (a *Attempts) isLast(p *Policy) bool {
	if a.uncounted != nil {
		return a.counted+1 >= p.Attempts
	}
	return a.counted >= p.Attempts
}

func (a *Attempts) wait(d time.Duration, from time.Time) Decision {
	a.due = from.Add(d)
	return Decision{Wait: d}
}

// Excuse records a failure that uses no attempt, provided that repeating the send is harmless. An
// interrupted send uses none in any case, as after a failover.
func (a *Attempts) Excuse(err error, now time.Time) {
	switch e := ToWire(err); {
	case errors.Is(err, ErrInterrupted), e.GetInterrupted():
		a.uncounted = nil
	case e.GetKind() == adapterpb.Error_RETRYABLE && !e.GetNotSent():
		a.uncounted = err
		a.uncountedAt = now
	}
}

// CountRepeat must precede a send that could duplicate an earlier one. That one now uses an attempt, if
// it was excused. The zero Decision lets the send continue.
func (a *Attempts) CountRepeat(p *Policy, now time.Time) Decision {
	if a.uncounted == nil {
		return Decision{}
	}
	next := a.useAttempt(p, a.uncounted, a.uncountedAt)
	next.Wait = max(a.Due().Sub(now), 0)
	return next
}

// RetryNow makes the next attempt due, even if the port is down.
func (a *Attempts) RetryNow() { a.urgent = true }

// IsUrgent reports whether the attempt that RetryNow has asked for is still to come.
func (a *Attempts) IsUrgent() bool { return a.urgent }

// Due returns the earliest time for the next attempt, or the zero time.
func (a *Attempts) Due() time.Time {
	if a.urgent || isClosed(a.changed) || isClosed(a.retryNow) {
		return time.Time{}
	}
	return a.due
}

// Counted returns the number of failures that count against the retries.
func (a *Attempts) Counted() int { return a.counted }

// HasFailed reports whether any attempt has failed.
func (a *Attempts) HasFailed() bool { return a.failures > 0 }

// Failures returns the number of failed attempts, counted or not.
func (a *Attempts) Failures() int { return a.failures }

// LastError returns the error of the latest failed attempt.
func (a *Attempts) LastError() string { return a.lastError }
