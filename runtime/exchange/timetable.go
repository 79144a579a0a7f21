package exchange

import (
	"context"
	"fmt"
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

// runTimetable pauses and polls the location's handler at the right times.
func (r *receiver) runTimetable(ctx context.Context) {
	polls := pollTimes{next: r.loc.Timetable.Next}
	for {
		now := time.Now()
		open, change := r.loc.Timetable.open(now)
		stopped, fresh, failed := r.timetableState()
		due := polls.due(now, fresh, failed)
		r.applyTimetable(ctx, stopped || !open || polls.next != nil, polls.at)
		if open && !stopped && r.beginPoll(now, due, fresh) {
			r.say(ctx, r.pollNow())
		}
		r.savePoll(ctx)
		nap := longestSleep
		for _, t := range []time.Time{change, polls.at, polls.again} {
			if !t.IsZero() {
				nap = min(nap, max(time.Until(t), time.Millisecond))
			}
		}
		timer := time.NewTimer(nap)
		select {
		case <-timer.C:
		case <-r.wake:
		case <-ctx.Done():
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// beginPoll reports whether to poll now: a poll is due, or an interrupted one has to be repeated. For a
// fresh handler the repetition takes the place of a poll that seems to have been missed.
func (r *receiver) beginPoll(now time.Time, due, fresh bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if (fresh || !due) && r.link != nil && r.poll.repeat(now) {
		return true
	}
	if due {
		r.poll.request(now)
	}
	return due
}

// timetableState returns whether the location is stopped, whether its handler is new, and
// whether the last poll failed.
func (r *receiver) timetableState() (stopped, fresh, failed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.stopped || r.heldLocked() != "", r.link != nil && r.paused == nil, r.pollFailed
}

// applyTimetable pauses or continues the handler, unless it is in that state already.
func (r *receiver) applyTimetable(ctx context.Context, paused bool, poll time.Time) {
	r.mu.Lock()
	r.nextPoll = poll
	news := r.link != nil && (r.paused == nil || *r.paused != paused)
	if news {
		r.paused = &paused
		if paused && !r.pushed {
			// Items under way continue. So do a broker's offers, because the broker waits for
			// an answer.
			r.waiting.clear()
			r.left.forget() // their time counts from when the location is open again
		}
	}
	r.mu.Unlock()
	if news {
		r.say(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Pause{Pause: &adapterpb.Pause{Location: r.loc.Name, Paused: paused}}})
	}
}

func (r *receiver) pollNow() *adapterpb.ToAdapter {
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: r.loc.Name}}}
}

// say sends the handler a message that has no answer. If the handler has ended, the next one is
// told the same.
func (r *receiver) say(ctx context.Context, m *adapterpb.ToAdapter) {
	r.mu.Lock()
	link := r.link
	r.mu.Unlock()
	if link == nil {
		return
	}
	if err := link.Send(ctx, m); err != nil && ctx.Err() == nil {
		r.log.Warn("the handler could not be told", "what", fmt.Sprintf("%T", m.GetKind()), "error", err)
	}
}
