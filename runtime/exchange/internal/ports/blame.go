package ports

import (
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// This file has the one rule that tells a bad message from a port that is down. The kind of an adapter's
// error is a guess. Two things are evidence: a connection check, and another message that has arrived
// since this one last failed.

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
	blameNothing        blame = iota // the send has succeeded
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

// judge decides what has caused err. overtaken means that a send that began after this message's previous
// failure has succeeded.
func (a *Attempts) judge(err error, overtaken bool, now time.Time) blame {
	e := ToWire(err)
	switch kind := e.GetKind(); {
	case err == nil:
		return blameNothing
	case kind == adapterpb.Error_PERMANENT, kind == adapterpb.Error_GONE:
		return blameRefusal
	case kind == adapterpb.Error_BUSY:
		return blameBusy
	case errors.Is(err, ErrInterrupted), e.GetUnreached(), e.GetThrottled(),
		kind == adapterpb.Error_DISCONNECTED && e.GetCheck() == adapterpb.Error_CHECK_FAILED: // the message played no part
		return blameOutage
	case kind == adapterpb.Error_DISCONNECTED, e.GetCheck() == adapterpb.Error_CHECK_FAILED:
		if !overtaken {
			return blameReportedOutage
		}
		if a.overtaken++; a.overtaken <= maxOvertaken {
			return blameGlitch
		}
	case e.GetUnanswered() && a.unansweredAt.IsZero(): // the outage may have ended before the check
		a.unansweredAt = now
		return blameGlitch
	case e.GetUnanswered() && e.GetCheck() == adapterpb.Error_CHECK_NONE && !overtaken && now.Sub(a.unansweredAt) < maxGlitch:
		return blameGlitch
	case e.GetCheck() != adapterpb.Error_CHECK_PASSED && !overtaken && !a.blamed:
		return blameUnknown
	}
	a.blamed = true
	return blameMessage
}

// decide returns how a delivery continues after a failure.
func (a *Attempts) decide(p *Policy, cause blame, err error, down bool) Decision {
	if cause == blameGlitch && (p.Attempts == 0 || a.glitches > 0 && p.Interval <= maxGlitch) && KindOf(err) == adapterpb.Error_RETRYABLE {
		cause = blameUnknown // the message may have arrived, and the user wants no repeats or has chosen quick ones
	}
	switch cause {
	case blameRefusal:
		return Decision{Suspend: err.Error()}
	case blameBusy:
		return Decision{Wait: pause.Doubling(time.Second, max(p.Interval, time.Second), a.failures)}
	case blameGlitch:
		a.glitches++
		return Decision{Wait: min(p.Interval, OutageDelay(a.glitches))}
	case blameMessage, blameUnknown:
		if a.counted >= p.Attempts {
			return Decision{Suspend: fmt.Sprintf("gave up after %d retries: %v", p.Attempts, err)}
		}
		if cause == blameUnknown && down && a.failures == 1 && p.Interval > maxOutageDelay {
			return Decision{} // it gets one free trial, or nothing would notice that the port is back
		}
		a.counted++
		return Decision{Wait: p.RetryDelay(a.counted - 1)}
	}
	return Decision{}
}

// ProbeError converts a probe's error. Nothing was sent, so the message waits until it can be probed,
// unless the connection check shows that only this message's probe fails.
func ProbeError(err error) error {
	e := ToWire(err)
	if e.GetCheck() == adapterpb.Error_CHECK_PASSED && !e.GetUnanswered() {
		return ErrorOf(&adapterpb.Error{Text: "probe: " + err.Error(), Check: e.GetCheck(), Throttled: e.GetThrottled()})
	}
	unreached := e.GetUnreached() || e.GetUnanswered() || errors.Is(err, ErrInterrupted)
	return ErrorOf(&adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Text: "probe: " + err.Error(), Unreached: unreached, Throttled: e.GetThrottled()})
}
