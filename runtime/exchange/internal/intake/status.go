package intake

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// status is the part of a location's state that exists only to be shown to operators.
type status struct {
	endpointState string // as the handler reported it
	lastError     string
	lastItem      string
	received      uint64
	spooling      int       // deliveries that wait for space in the spool
	blockedSince  time.Time // since when waiting messages keep other ports from their turn
	pollStarted   bool
	pollCompleted bool
}

// stateChanged handles the handler's report about its source.
func (m *Machine) stateChanged(s *adapterpb.EndpointState) {
	state := "idle"
	connected := cmp.Or(m.source.connected, m.cfg.Now())
	switch s.GetState() {
	case adapterpb.EndpointState_POLLING:
		state = "polling"
		m.status.pollStarted = true
	case adapterpb.EndpointState_BACKING_OFF:
		state = "backing-off"
		connected = time.Time{}
		if m.outage.sourceFailed(&m.queues) {
			m.reviewOutage()
			m.sharing.reclaimed = len(m.sharing.blocked) > 0
			m.emit(Reschedule{})
		}
	case adapterpb.EndpointState_STOPPED, adapterpb.EndpointState_REJECTED:
		state = "stopped"
		connected = time.Time{}
	}
	if m.source.pushed && connected.IsZero() {
		m.expectRedeliveries()
	}
	m.status.endpointState = state
	m.status.lastError = s.GetError().GetText()
	m.source.connected = connected
	pollFailed := m.cfg.Timetable.Next != nil && m.status.lastError != ""
	if pollFailed && !m.schedule.pollFailed {
		m.schedule.pollFailed = true
		m.emit(Reschedule{})
	}
}

// SetError shows an error in the location's status.
func (m *Machine) SetError(err error) { m.status.lastError = err.Error() }

// Note records that the named item was received, or has failed with err.
func (m *Machine) Note(name string, err error) {
	m.status.lastItem = name
	if err != nil {
		m.SetError(err)
	} else {
		m.status.received++
	}
}

// NoteUndelivered records why an item in flight has not been delivered yet. A broker's message is
// tracked only after its first failure.
func (m *Machine) NoteUndelivered(item *adapterpb.Item, why string) {
	if !isDecided(m.fates.byKey[item.GetKey()]) {
		i := m.backlog.add(item.GetKey(), item)
		i.failed = m.cfg.Now()
		m.backlog.setReason(i, why)
	}
}

// WaitingForSpool adjusts the number of deliveries that wait for space in the spool.
func (m *Machine) WaitingForSpool(by int) {
	m.status.spooling += by
	m.parking.changed = true
}

// WaitingSince returns since when and why an item waits at its source, or the zero time.
func (m *Machine) WaitingSince(key string) (since time.Time, why string) {
	if i := m.backlog.items[key]; i != nil {
		return i.since, i.why
	}
	return time.Time{}, ""
}

// Waiting returns the oldest entries that have waited at the source since before the given time.
func (m *Machine) Waiting(before time.Time) []Waiting { return m.backlog.oldest(before) }

// Status returns the location's status. Its cost does not depend on the size of the backlog.
func (m *Machine) Status() apitypes.LocationStatus {
	t := &m.status
	now := m.cfg.Now()
	open, _ := m.cfg.Timetable.IsOpen(now)
	s := apitypes.LocationStatus{
		Name: m.cfg.Name, State: t.endpointState, Received: t.received, InFlight: len(m.flights.byKey),
		Held:     m.waiting.held(m.isSuspended),
		LastItem: t.lastItem, LastError: t.lastError, NextPoll: apitypes.Time(m.schedule.times.at), NotRemoved: m.removals.summary(),
		Suspended: m.Suspended(), InDoubt: m.fates.counts.of[countedInDoubt], Settling: m.settling(),
	}
	polls := t.pollStarted || m.cfg.Timetable.Next != nil
	s.NotPolled = polls && !t.pollCompleted && !m.source.pushed
	for key := range m.fates.counts.kept {
		s.KeptOn = CountKept(s.KeptOn, m.fates.of(key), now)
	}
	if !m.holds.stopped && open {
		s.Left = m.backlog.summary()
	}
	if reason := m.blockedReason(); reason != "" {
		s.State = "backing-off"
		s.LastError = reason
	}
	if state, lastError, paused := m.outage.describe(&m.queues, m.hasOtherPorts(), m.sharing.reclaimed); paused {
		s.State = state
		s.LastError = lastError
	}
	switch held := m.heldFor(); {
	case held != "":
		s.State = "stopped"
		s.LastError = held
	case !m.source.attached || m.holds.stopped:
		s.State = "stopped"
	case !open:
		s.State = "outside-window"
	case t.spooling > 0:
		s.State = "waiting-for-spool"
	case m.cfg.Timetable.Next != nil && s.State == "stopped":
		s.State = "idle" // waiting for its next scheduled poll
	}
	return s
}

// settling returns the number of delivered items that the source has yet to remove.
func (m *Machine) settling() (n int) {
	if m.listing.removes || m.source.pushed {
		return m.fates.counts.of[countedDone]
	}
	for key := range m.flights.byKey { // the source keeps all other delivered items
		if k := m.fates.byKey[key]; k != nil && k.counted == countedDone {
			n++
		}
	}
	return n
}
