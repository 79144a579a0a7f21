package exchange

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Timetable says when a location looks for items. The zero value means always, at the interval
// that the location's handler knows.
type Timetable struct {
	// Open reports whether items may be taken up at a time, and when that changes next (zero:
	// never). Nil: always.
	Open func(time.Time) (open bool, change time.Time)
	// Next returns the next poll after the given time, if the location is polled at fixed times.
	// Nil: the location is polled at an interval.
	Next func(time.Time) time.Time
	// Text describes in words when the location is open.
	Text string
}

func (t Timetable) open(now time.Time) (open bool, change time.Time) {
	if t.Open == nil {
		return true, time.Time{}
	}
	return t.Open(now)
}

// Paused reports whether the location's handler must start paused, that is, without looking for
// items by itself.
func (l Location) Paused(now time.Time) bool {
	open, _ := l.Timetable.open(now)
	return l.Stopped || l.Restored != "" || !open || l.Timetable.Next != nil
}

const (
	// longestSleep bounds the wait for the next change, because the clock may be set.
	longestSleep = time.Minute
	// missedWithin is how long ago a poll may have been due for a new handler to make up for it:
	// the location may have had no owner at that time.
	missedWithin = time.Hour
	// A failed poll at a fixed time is repeated after growing waits.
	firstPollAgain   = 30 * time.Second
	longestPollAgain = 10 * time.Minute
)

// pollTimes schedules the polls of a location that is polled at fixed times.
type pollTimes struct {
	next  func(time.Time) time.Time // see Timetable.Next
	at    time.Time                 // the next poll
	again time.Time                 // the next repetition of a failed poll; zero: none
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
		a.again = now.Add(firstPollAgain)
	case !now.Before(a.again):
		a.tries++
		a.again = now.Add(pause.Doubling(firstPollAgain, longestPollAgain, a.tries))
		due = true
	}
	return due
}

// scheduler pauses and polls a location's handler according to its Timetable.
type scheduler struct {
	*receiver
	paused   *bool // what the present handler was told last; nil: nothing yet
	nextPoll time.Time
	// pollFailed means that the last poll at a fixed time failed.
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

// listedLocked notes a complete listing, and renews the limit for its items.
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
		s.apply(ctx, stopped || !open || polls.next != nil, polls.at)
		if open && !stopped && s.beginPoll(now, due, fresh) {
			s.handler.say(ctx, s.handler.pollRequest())
		}
		s.savePoll(ctx)
		nap := longestSleep
		for _, t := range []time.Time{change, polls.at, polls.again} {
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

// beginPoll reports whether to poll now: a poll is due, or an interrupted one has to be repeated. For a
// fresh handler the repetition takes the place of a poll that seems to have been missed.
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

// apply pauses or continues the handler, unless it is in that state already.
func (s *scheduler) apply(ctx context.Context, paused bool, poll time.Time) {
	s.mu.Lock()
	s.nextPoll = poll
	news := s.handler.link != nil && (s.paused == nil || *s.paused != paused)
	if news {
		s.paused = &paused
		if paused && !s.handler.pushed {
			// Items under way continue. So do a broker's offers, because the broker waits for
			// an answer.
			s.deliveries.waiting.clear()
			s.status.left.forget() // their time counts from when the location is open again
		}
	}
	s.mu.Unlock()
	if news {
		s.handler.say(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Pause{Pause: &adapterpb.Pause{Location: s.loc.Name, Paused: paused}}})
	}
}

// nudge wakes run.
func (s *scheduler) nudge() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}
