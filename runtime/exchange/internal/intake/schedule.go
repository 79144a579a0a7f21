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

func newSchedule(cfg *Config, saved *pb.Poll) schedule {
	return schedule{
		times: pollTimes{next: cfg.Timetable.Next}, poll: fixedPoll{interrupted: saved.GetUnfinished()},
		limit: pollLimit{items: cfg.PollItems, bytes: cfg.PollBytes, begun: int(saved.GetItems()), taken: saved.GetBytes()},
	}
}

// restart prepares for a new handler.
func (s *schedule) restart(unfinished bool) {
	s.poll.interrupted, s.told, s.paused, s.pollFailed = unfinished, false, false, false
}

// listed records a complete listing and resets the poll limit.
func (s *schedule) listed() {
	s.pollFailed = false
	s.limit = s.poll.listed(s.limit, pollLimit{items: s.limit.items, bytes: s.limit.bytes})
}

// Schedule returns the pause and poll requests that are due, which must be sent in order, and the time
// until its next call.
func (m *Machine) Schedule() (requests []*adapterpb.ToAdapter, next time.Duration) {
	s, now := &m.schedule, m.cfg.Now()
	open, change := m.cfg.Timetable.IsOpen(now)
	open = open && !m.holds.stopped && m.heldFor() == ""
	fresh := m.source.attached && !s.told
	due := s.times.due(now, fresh, s.pollFailed)
	m.reviewOutage()
	port, watch := m.outage.pausedFor(&m.queues)
	if paused := !open || port != "" || m.sharing.reclaimed || s.times.next != nil; fresh || s.told && s.paused != paused {
		requests = append(requests, m.setPaused(paused))
	}
	if m.needsWiden() {
		requests = append(requests, m.widen())
	}
	switch {
	case !open:
	case (fresh || !due) && m.source.attached && s.poll.repeat(now): // it replaces a poll that seems missed
		requests = append(requests, items.Poll(m.cfg.Name))
	case due:
		s.poll.request(now)
		requests = append(requests, items.Poll(m.cfg.Name))
	}
	if next = maxSchedulerSleep; watch {
		next = outageCheckInterval
	}
	for _, t := range []time.Time{change, s.times.at, s.times.again} {
		if !t.IsZero() {
			next = min(next, max(t.Sub(now), time.Millisecond))
		}
	}
	return requests, next
}

func (m *Machine) setPaused(paused bool) *adapterpb.ToAdapter {
	m.schedule.told, m.schedule.paused = true, paused
	if paused && !m.source.pushed {
		// Items in flight continue. So do a broker's offers, because the broker is waiting for an answer.
		m.clearQueue()
		m.backlog.forget() // waiting times restart when the location reopens
	}
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Pause{Pause: &adapterpb.Pause{Location: m.cfg.Name, Paused: paused}}}
}

// PollRequested records an operator's poll. It returns false if the location has no handler.
func (m *Machine) PollRequested() bool {
	if m.source.attached {
		m.schedule.poll.request(m.cfg.Now())
		m.emit(Reschedule{})
	}
	return m.source.attached
}

func (m *Machine) isPollUnfinished() bool {
	if m.cfg.Timetable.Next == nil || m.source.pushed {
		return false
	}
	busy := len(m.flights.byKey)+len(m.parking.parked) > 0 || !m.waiting.isEmpty()
	return m.schedule.poll.unfinished(busy, m.backlog.reported, m.cfg.Now())
}

// PollProgress returns what the ledger should record about the latest poll.
func (m *Machine) PollProgress() *pb.Poll {
	s, p := &m.schedule, &pb.Poll{Unfinished: m.isPollUnfinished()}
	if p.Unfinished && (s.limit.items > 0 || s.limit.bytes > 0) && (!s.poll.listing || s.poll.continues) {
		p.Items, p.Bytes = int64(s.limit.begun), s.limit.taken
	}
	return p
}
