package exchange

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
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

func (t Timetable) open(now time.Time) (open bool, change time.Time) {
	if t.Open == nil {
		return true, time.Time{}
	}
	return t.Open(now)
}

// Paused reports whether the location's handler must start paused. A paused handler polls only
// on request.
func (l Location) Paused(now time.Time) bool {
	open, _ := l.Timetable.open(now)
	return l.Stopped || l.Restored != "" || !open || l.Timetable.Next != nil
}

const (
	// maxSchedulerSleep limits the wait for the next change, because the system clock may be
	// adjusted.
	maxSchedulerSleep = time.Minute
	// missedWithin is how far back a new handler catches up on a scheduled poll. The location
	// may have had no owner when the poll was due.
	missedWithin = time.Hour
	// A failed scheduled poll is retried with exponential backoff.
	minPollRetryDelay = 30 * time.Second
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
		a.at, a.again, a.tries = a.next(now), time.Time{}, 0
	}
	switch {
	case due:
	case !failed:
		a.again, a.tries = time.Time{}, 0
	case a.again.IsZero():
		a.again = now.Add(minPollRetryDelay)
	case !now.Before(a.again):
		a.tries++
		a.again = now.Add(pause.Doubling(minPollRetryDelay, maxPollRetryDelay, a.tries))
		due = true
	}
	return due
}

// scheduler pauses and polls a location's handler according to its Timetable.
type scheduler struct {
	*receiver
	paused   *bool // the last state sent to the current handler; nil if none
	nextPoll time.Time
	// pollFailed means that the last scheduled poll failed.
	pollFailed bool
	poll       *fixedPoll
	wake       chan struct{} // wakes run after a change; capacity 1
}

// restartLocked prepares for a new handler.
func (s *scheduler) restartLocked() {
	s.poll.interrupted = s.pollUnfinishedLocked()
	s.paused, s.pollFailed = nil, false
	s.nudge()
}

// listedLocked records a complete listing and resets the poll limit.
func (s *scheduler) listedLocked() {
	s.pollFailed = false
	s.deliveries.pollLimit = s.poll.listed(s.deliveries.pollLimit, pollLimit{items: s.loc.PollItems, bytes: s.loc.PollBytes})
	if s.loc.Timetable.Next != nil {
		s.nudge() // to record the poll
	}
}

// run pauses and polls the location's handler at the right times.
func (s *scheduler) run(ctx context.Context) {
	polls := pollTimes{next: s.loc.Timetable.Next}
	for {
		now := time.Now()
		open, change := s.loc.Timetable.open(now)
		stopped, fresh, failed := s.state()
		due := polls.due(now, fresh, failed)
		outage, recheck := s.outage.state(now)
		s.apply(ctx, stopped || outage || !open || polls.next != nil, polls.at)
		if open && !stopped && s.beginPoll(now, due, fresh) {
			s.handler.notify(ctx, s.handler.pollRequest())
		}
		s.savePoll(ctx)
		nap := maxSchedulerSleep
		for _, t := range []time.Time{change, polls.at, polls.again, recheck} {
			if !t.IsZero() {
				nap = min(nap, max(time.Until(t), time.Millisecond))
			}
		}
		timer := time.NewTimer(nap)
		select {
		case <-timer.C:
		case <-s.wake:
		case <-ctx.Done():
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// beginPoll reports whether to poll now, because a poll is due or an interrupted poll must be
// repeated. For a fresh handler, the repeat replaces a poll that appears to have been missed.
func (s *scheduler) beginPoll(now time.Time, due, fresh bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if (fresh || !due) && s.handler.link != nil && s.poll.repeat(now) {
		return true
	}
	if due {
		s.poll.request(now)
	}
	return due
}

// state returns whether the location is stopped, whether its handler is new, and
// whether the last poll failed.
func (s *scheduler) state() (stopped, fresh, failed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.holds.stopped || s.holds.reasonLocked() != "", s.handler.link != nil && s.paused == nil, s.pollFailed
}

// apply pauses or resumes the handler, unless it is already in that state.
func (s *scheduler) apply(ctx context.Context, paused bool, poll time.Time) {
	s.mu.Lock()
	s.nextPoll = poll
	changed := s.handler.link != nil && (s.paused == nil || *s.paused != paused)
	if changed {
		s.paused = &paused
		if paused && !s.handler.pushed {
			// Items in flight continue. So do a broker's offers, because the broker is waiting
			// for an answer.
			s.deliveries.waiting.clear()
			s.status.backlog.forget() // waiting times restart when the location reopens
		}
	}
	s.mu.Unlock()
	if changed {
		s.handler.notify(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Pause{Pause: &adapterpb.Pause{Location: s.loc.Name, Paused: paused}}})
	}
}

// nudge wakes run.
func (s *scheduler) nudge() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}
