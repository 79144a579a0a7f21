package intake

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// Timetable controls when a location polls for items. With the zero value, the location is
// always open and its handler polls at its own interval.
type Timetable struct {
	// Open reports whether items may be picked up at the given time, and when that next changes
	// (zero if never). If Open is nil, the location is always open.
	Open func(time.Time) (open bool, change time.Time)
	// Next returns the first scheduled poll after the given time. If Next is nil, the location
	// is polled at an interval.
	Next func(time.Time) time.Time
	// Text is a human-readable description of when the location is open.
	Text string
}

// IsOpen is like Open, which may be nil.
func (t Timetable) IsOpen(now time.Time) (open bool, change time.Time) {
	if t.Open == nil {
		return true, time.Time{}
	}
	return t.Open(now)
}

const (
	// maxSchedulerSleep limits the wait for the next change, because the system clock may be
	// adjusted.
	maxSchedulerSleep = time.Minute
	// missedWithin is how far back a new handler catches up on a scheduled poll. The location
	// may have had no owner when the poll was due.
	missedWithin = time.Hour
	// A failed scheduled poll is retried with exponential backoff.
	MinPollRetryDelay = 30 * time.Second
	maxPollRetryDelay = 10 * time.Minute
)

// pollTimes schedules the polls of a location that is polled at fixed times.
type pollTimes struct {
	next  func(time.Time) time.Time // see Timetable.Next
	at    time.Time                 // the next poll
	again time.Time                 // the next retry of a failed poll, or zero
	tries int
}

// due reports whether to poll now. fresh means that a new handler has just started, failed
// that the last poll failed.
func (a *pollTimes) due(now time.Time, fresh, failed bool) bool {
	if a.next == nil {
		return false
	}
	due := fresh && !a.next(now.Add(-missedWithin)).After(now)
	if !a.at.IsZero() && !now.Before(a.at) {
		due = true
	}
	if due || a.at.IsZero() {
		a.at = a.next(now)
		a.again = time.Time{}
		a.tries = 0
	}
	switch {
	case due:
	case !failed:
		a.again = time.Time{}
		a.tries = 0
	case a.again.IsZero():
		a.again = now.Add(MinPollRetryDelay)
	case !now.Before(a.again):
		a.tries++
		a.again = now.Add(pause.Doubling(MinPollRetryDelay, maxPollRetryDelay, a.tries))
		due = true
	}
	return due
}
