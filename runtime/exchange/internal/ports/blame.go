package ports

import (
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// This file tells a bad message from a port that is down. A failed dial or login and throttling are
// always outages. Any other error is weighed against two kinds of evidence: a connection check, and
// another message that has arrived since this one last failed.

const (
	// maxSuspects is the number of messages that must fail in a row, without any evidence, for the port to
	// count as down.
	maxSuspects = 5
	// maxOvertaken is how often other messages may arrive between the reported outages of one message
	// before it is blamed. An overloaded server also fails some sends and not others.
	maxOvertaken = 2
	// maxGlitch is how long a destination without a check may give no answer before attempts count. Each
	// repeat could be a duplicate, so there is a limit.
	maxGlitch = 30 * time.Second
)

// blame is what has caused a failed send.
type blame uint8

const (
	blameNothing        blame = iota // nothing has failed
	blameRefusal                     // the destination will never take the message
	blameBusy                        // the destination cannot take this message yet
	blameMessage                     // the port works, so the message uses up an attempt
	blameUnknown                     // the message uses up an attempt, but gets it back if the port turns out to work
	blameGlitch                      // probably a brief outage: the message tries again soon, for free
	blameReportedOutage              // the port is down unless another message arrives
	blameOutage                      // the port is down for every message
)

// Attempts is the history of one delivery at one port. The zero value is ready to use. It belongs to
// one goroutine, which passes it to the port's Breaker.
type Attempts struct {
	// Awaited means that a sender is waiting for the outcome.
	Awaited bool

	counted      int // failures that count against the retries
	failures     int
	lastError    string
	overtaken    int // failures before which another message had arrived
	glitches     int
	blamed       bool      // there is evidence against the message
	unansweredAt time.Time // of the first attempt that got no answer

	// began and failedAt are readings of the breaker's logical clock.
	began, failedAt uint64
	trial           bool
	// due is the time of the next attempt. Closing changed or recovered ends the wait and returns the
	// counted attempts.
	due                time.Time
	changed, recovered <-chan struct{}
}

// Counted returns the number of failures that count against the retries.
func (a *Attempts) Counted() int { return a.counted }

// HasFailed reports whether any attempt has failed.
func (a *Attempts) HasFailed() bool { return a.failures > 0 }

// Failures returns the number of failed attempts, counted or not.
func (a *Attempts) Failures() int { return a.failures }

// LastError returns the error of the latest failed attempt.
func (a *Attempts) LastError() string { return a.lastError }

// Due returns the earliest time for the next attempt, or the zero time.
func (a *Attempts) Due() time.Time {
	if isClosed(a.changed) || isClosed(a.recovered) {
		return time.Time{}
	}
	return a.due
}

// judge decides what has caused a failure. overtaken means that a send that began after this message's
// previous failure has succeeded.
func (a *Attempts) judge(p *Policy, err error, overtaken bool, now time.Time) blame {
	e := ToWire(err)
	switch kind := e.GetKind(); {
	case kind == adapterpb.Error_PERMANENT, kind == adapterpb.Error_GONE:
		return blameRefusal
	case kind == adapterpb.Error_BUSY:
		return blameBusy
	case isUnreached(err), isConnectFailure(e), e.GetThrottled(): // the message played no part
		return blameOutage
	case kind == adapterpb.Error_DISCONNECTED, e.GetCheck() == adapterpb.Error_CHECK_FAILED:
		if !overtaken {
			return blameReportedOutage
		}
		a.overtaken++
		if a.overtaken <= maxOvertaken {
			return blameGlitch
		}
		a.blamed = true
		return blameMessage
	}
	portWorks := overtaken || e.GetCheck() == adapterpb.Error_CHECK_PASSED
	if e.GetUnanswered() && a.excuseUnanswered(p, portWorks, now) {
		return blameGlitch
	}
	if portWorks || a.blamed {
		a.blamed = true
		return blameMessage
	}
	return blameUnknown
}

// excuseUnanswered records a send that got no answer, and reports whether it is repeated for free.
func (a *Attempts) excuseUnanswered(p *Policy, portWorks bool, now time.Time) bool {
	switch {
	case p.Attempts == 0: // the message may have arrived, and the user wants no repeats
		return false
	case a.unansweredAt.IsZero(): // the outage may have ended before the check
		a.unansweredAt = now
		return true
	case portWorks, p.Interval <= maxGlitch:
		return false
	}
	return now.Sub(a.unansweredAt) < maxGlitch
}

// isUnreached reports whether a send failed on its way to the destination.
func isUnreached(err error) bool {
	return errors.Is(err, ErrInterrupted) || ToWire(err).GetUnreached()
}

// isConnectFailure reports whether a dial, login or connection check failed before the message was sent.
func isConnectFailure(e *adapterpb.Error) bool {
	return e.GetKind() == adapterpb.Error_DISCONNECTED && e.GetCheck() == adapterpb.Error_CHECK_FAILED
}

// decide returns how a delivery continues after a failure.
func (a *Attempts) decide(p *Policy, cause blame, err error, down bool) Decision {
	switch cause {
	case blameRefusal:
		return Decision{Suspend: err.Error()}
	case blameOutage, blameReportedOutage:
		return Decision{} // the breaker schedules the next trial
	case blameBusy:
		return Decision{Wait: pause.Doubling(time.Second, max(p.Interval, time.Second), a.failures)}
	case blameGlitch:
		a.glitches++
		return Decision{Wait: min(p.Interval, OutageDelay(a.glitches))}
	}
	if a.counted >= p.Attempts {
		return Decision{Suspend: fmt.Sprintf("gave up after %d retries: %v", p.Attempts, err)}
	}
	suspectedOutage := cause == blameUnknown && down
	firstLongWait := a.failures == 1 && p.Interval > maxOutageDelay
	if suspectedOutage && firstLongWait {
		return Decision{} // it gets one free trial, or nothing would notice that the port is back
	}
	a.counted++
	return Decision{Wait: p.RetryDelay(a.counted - 1)}
}

// ProbeError converts a probe's error. Nothing was sent, so the message waits until it can be probed,
// unless the connection check shows that only this message's probe fails.
func ProbeError(err error) error {
	e := ToWire(err)
	probe := &adapterpb.Error{Text: "probe: " + err.Error(), Throttled: e.GetThrottled()}
	if e.GetCheck() == adapterpb.Error_CHECK_PASSED && !e.GetUnanswered() {
		probe.Check = adapterpb.Error_CHECK_PASSED
		return ErrorOf(probe)
	}
	probe.Kind = adapterpb.Error_DISCONNECTED
	probe.Unreached = isUnreached(err) || e.GetUnanswered()
	if isConnectFailure(e) {
		probe.Check = adapterpb.Error_CHECK_FAILED
	}
	return ErrorOf(probe)
}
