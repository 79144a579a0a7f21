package intake

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// schedule tracks when a location's handler is paused and polled.
type schedule struct {
	times pollTimes
	poll  fixedPoll
	limit pollLimit // the remaining quota for the last listing
	// told means that the current handler has been told whether it is paused.
	told, paused bool
	// pollFailed means that the last scheduled poll failed.
	pollFailed bool
}

func newSchedule(cfg *Config, saved *pb.Poll) *schedule {
	return &schedule{
		times: pollTimes{next: cfg.Timetable.Next}, poll: fixedPoll{interrupted: saved.GetUnfinished()},
		limit: pollLimit{items: cfg.PollItems, bytes: cfg.PollBytes, begun: int(saved.GetItems()), taken: saved.GetBytes()},
	}
}

// restart prepares for a new handler.
func (s *schedule) restart(unfinished bool) {
	s.poll.interrupted = unfinished
	s.told = false
	s.paused = false
	s.pollFailed = false
}

// listed records a complete listing and resets the poll limit.
func (s *schedule) listed() {
	s.pollFailed = false
	fresh := pollLimit{items: s.limit.items, bytes: s.limit.bytes}
	if s.times.next != nil && !s.poll.listing {
		fresh = s.limit // the adapter repeats the listing of a cron poll until its files are stable
	}
	s.limit = s.poll.listed(s.limit, fresh)
}

// Schedule returns the pause and poll requests that are due, which must be sent in order, and the time
// until its next call.
func (m *Machine) Schedule() (requests []*adapterpb.ToAdapter, next time.Duration) {
	s := m.schedule
	now := m.cfg.Now()
	open, change := m.cfg.Timetable.IsOpen(now)
	open = open && !m.Holds.isStoppedOrHeld()
	fresh := m.Source.attached && !s.told
	due := s.times.due(now, fresh, s.pollFailed)
	m.outage.review()
	port, watch := m.outage.pausedFor()
	reclaiming := port != "" || m.Sharing.reclaimed
	paused := !open || reclaiming || s.times.next != nil
	changed := s.told && s.paused != paused
	if fresh || changed {
		requests = append(requests, m.setPaused(paused))
	}
	if m.window.needsWiden() {
		requests = append(requests, m.window.widen())
	}
	mayRepeat := m.Source.attached && (fresh || !due) // a repeat replaces a poll that seems missed
	switch {
	case !open:
	case mayRepeat && s.poll.repeat(now):
		requests = append(requests, items.Poll(m.cfg.Name))
	case due:
		s.poll.request(now)
		requests = append(requests, items.Poll(m.cfg.Name))
	}
	confirm, confirmAt := m.requestConfirmation(now)
	if confirm != nil {
		requests = append(requests, confirm)
	}
	next = maxSchedulerSleep
	if watch {
		next = outageCheckInterval
	}
	for _, t := range []time.Time{change, s.times.at, s.times.again, confirmAt} {
		if !t.IsZero() {
			next = min(next, max(t.Sub(now), time.Millisecond))
		}
	}
	return requests, next
}

func (m *Machine) setPaused(paused bool) *adapterpb.ToAdapter {
	m.schedule.told = true
	m.schedule.paused = paused
	if paused && !m.Source.pushed {
		// Items in flight continue. So do a broker's offers, because the broker is waiting for an answer.
		m.clearQueue()
		m.Backlog.forget() // waiting times restart when the location reopens
	}
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Pause{Pause: &adapterpb.Pause{Location: m.cfg.Name, Paused: paused}}}
}

// PollRequested records an operator's poll. It returns false if the location has no handler.
func (m *Machine) PollRequested() bool {
	if m.Source.attached {
		m.schedule.poll.request(m.cfg.Now())
		m.effects.emit(Reschedule{})
	}
	return m.Source.attached
}

func (m *Machine) isPollUnfinished() bool {
	if m.cfg.Timetable.Next == nil || m.Source.pushed {
		return false
	}
	busy := len(m.flights.byKey)+len(m.Parking.parked) > 0 || !m.lanes.isEmpty()
	return m.schedule.poll.unfinished(busy, m.Backlog.reported, m.cfg.Now())
}

// PollProgress returns what the ledger should record about the latest poll.
func (m *Machine) PollProgress() *pb.Poll {
	s := m.schedule
	p := &pb.Poll{Unfinished: m.isPollUnfinished()}
	limited := s.limit.items > 0 || s.limit.bytes > 0
	listed := !s.poll.listing || s.poll.continues
	if p.Unfinished && limited && listed {
		p.Items = int64(s.limit.begun)
		p.Bytes = s.limit.taken
	}
	return p
}
