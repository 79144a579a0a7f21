package intake

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// status is the part of a location's state that exists only to be shown to operators.
type status struct {
	endpointState string // as the handler reported it
	lastError     string
	note          string // the adapter's notice about a working source
	lastItem      string
	received      uint64
	blockedSince  time.Time // since when waiting messages keep other ports from their turn
	pollStarted   bool
	pollCompleted bool
	listedAll     bool           // the latest listing had every item
	sourceError   reasons.Reason // as the handler reported it
}

// stateChanged handles the handler's report about its source.
func (m *Machine) stateChanged(s *adapterpb.EndpointState) {
	state := "idle"
	connected := cmp.Or(m.Source.connected, m.cfg.Now())
	switch s.GetState() {
	case adapterpb.EndpointState_POLLING:
		state = "polling"
		m.Progress.pollStarted = true
	case adapterpb.EndpointState_BACKING_OFF:
		state = "backing-off"
		connected = time.Time{}
		if m.outage.sourceFailed() {
			m.outage.review()
			m.Sharing.reclaimed = len(m.Sharing.blocked) > 0
			m.effects.emit(Reschedule{})
		}
	case adapterpb.EndpointState_STOPPED, adapterpb.EndpointState_REJECTED:
		state = "stopped"
		connected = time.Time{}
	}
	if m.Source.pushed && connected.IsZero() {
		m.redeliveries.expectAll()
	}
	m.Progress.endpointState = state
	m.Progress.lastError = s.GetError().GetText()
	m.Progress.sourceError = reasons.OfFailure(s.GetError().GetCode(), "", s.GetError().GetText())
	if state == "idle" { // only this state carries notes, so the others leave the note in place
		m.Progress.note = m.Progress.lastError
		m.Progress.lastError = ""
	}
	m.Source.connected = connected
	pollFailed := m.cfg.Timetable.Next != nil && m.Progress.lastError != ""
	if pollFailed && !m.schedule.pollFailed {
		m.schedule.pollFailed = true
		m.effects.emit(Reschedule{})
	}
}

// HasPolled reports whether the handler has ever started to list its source.
func (s *status) HasPolled() bool { return s.pollStarted || s.pollCompleted }

// lacksListing reports whether the source is failing, or its first poll is unfinished.
func (s *status) lacksListing() bool {
	return s.endpointState == "backing-off" || s.pollStarted && !s.pollCompleted
}

// SetError shows an error in the location's status.
func (s *status) SetError(err error) { s.lastError = err.Error() }

// Note records that the named item was received, or has failed with err.
func (s *status) Note(name string, err error) {
	s.lastItem = name
	if err != nil {
		s.SetError(err)
	} else {
		s.received++
	}
}

// noteWaiting records that an item waits for a port. A broker's message that has not failed
// counts only while it is in flight, because another consumer may get it afterward.
func (m *Machine) noteWaiting(c items.Candidate, port string) {
	if c.Kind != items.Awaited && !isDecided(m.Fates.byKey[c.Key()]) {
		m.Backlog.setReason(m.Backlog.add(c.Key(), c.Item), reasons.Reason{Code: reasons.Port, Subject: port, Text: "waiting for send port " + port})
	}
}

// NoteUndelivered records why an item in flight has failed.
func (m *Machine) NoteUndelivered(item *adapterpb.Item, why reasons.Reason) {
	if !isDecided(m.Fates.byKey[item.GetKey()]) {
		i := m.Backlog.add(item.GetKey(), item)
		i.failed = m.cfg.Now()
		m.Backlog.setReason(i, why)
	}
}

// Status returns the location's status. Its cost does not depend on the size of the backlog.
func (m *Machine) Status() apitypes.LocationStatus {
	t := m.Progress
	now := m.cfg.Now()
	open, _ := m.cfg.Timetable.IsOpen(now)
	s := apitypes.LocationStatus{
		Name: m.cfg.Name, State: t.endpointState, Received: t.received, InFlight: len(m.flights.byKey),
		Held:     m.lanes.held(m.Fates.isSuspended),
		LastItem: t.lastItem, LastError: t.lastError, NextPoll: apitypes.Time(m.schedule.times.at), NotRemoved: m.Removals.summary(),
		Suspended: m.Fates.Suspended(), InDoubt: m.Fates.counts.of[countedInDoubt], Settling: m.settling(),
	}
	s.Pushed = m.Source.pushed
	polls := t.pollStarted || m.cfg.Timetable.Next != nil
	s.NotPolled = polls && !t.pollCompleted && !m.Source.pushed
	for key := range m.Fates.counts.kept {
		if k := m.Fates.byKey[key]; !k.spare {
			s.KeptOn = CountKept(s.KeptOn, k.fate, now)
		}
	}
	if !m.Holds.stopped && open {
		s.Left = m.Backlog.summary()
		s.Broker = m.Backlog.broker.summary()
	}
	s.BacklogUnknown = !m.knowsBacklog()
	s.PickedUp, s.WaitingFor = m.countPickedUp()
	coded := t.sourceError
	if t.endpointState != "idle" && coded.Text != "" { // the errors of items follow from the source's
		s.LastError = coded.Text
	}
	if reason := m.blockedReason(); reason != "" {
		s.State = "backing-off"
		s.LastError = reason
	}
	if state, why, paused := m.outage.describe(); paused {
		s.State = state
		s.LastError = why.Text
		coded = why
	}
	note := t.note
	switch held := m.Holds.reason(); {
	case m.Holds.IsRestored():
		s.State, s.LastError = m.describeHold()
	case held == kept.Loading:
		s.State = "stopped"
		s.LastError = ""
		note = held
	case held == kept.StillLoading:
		s.State = "stopped"
		s.LastError = held
		coded = reasons.Reason{Code: reasons.Loading, Text: held}
	case held != "":
		s.State = "stopped"
		s.LastError = held
	case !m.Source.attached || m.Holds.stopped:
		s.State = "stopped"
	case !open:
		s.State = "outside-window"
	case m.Parking.spooling > 0:
		s.State = "waiting-for-spool"
	case m.schedule.pollFailed && s.LastError != "":
		s.State = "backing-off" // between its scheduled polls, the handler is paused and reports "stopped"
	case m.cfg.Timetable.Next != nil && s.State == "stopped":
		s.State = "idle" // waiting for its next scheduled poll
	}
	if s.LastError != coded.Text { // another error has taken its place
		coded = reasons.Reason{}
	}
	if s.LastError != "" {
		s.ErrorCode = cmp.Or(coded.Code, reasons.Other)
		s.ErrorSubject = coded.Subject
		s.LastError += m.removalHold()
	} else {
		s.Note = note
		if s.State != "stopped" { // a stopped location with an error counts as blocked
			s.LastError = note
		}
	}
	return s
}

// knowsBacklog reports whether the source has told how many items wait there now.
func (m *Machine) knowsBacklog() bool {
	switch {
	case m.cfg.Listens:
		return m.cfg.Store.Unavailable() == ""
	case !m.Holds.IsReceiving(), m.Progress.endpointState == "backing-off", m.schedule.pollFailed:
		return false
	case m.Backlog.broker.report != nil:
		return !m.schedule.paused
	}
	return m.Progress.listedAll
}

// countPickedUp counts the undelivered items whose ports are known, in total and by port.
func (m *Machine) countPickedUp() (total int, byPort map[string]int) {
	byPort = map[string]int{}
	for port, q := range m.Queues.byPort {
		if q.parkedItems > 0 {
			byPort[port] = q.parkedItems
		}
	}
	total = len(m.Parking.parked)
	for key := range m.flights.byKey {
		var ports []string
		if f := m.Fates.Of(key); f.GetState() == pb.Fate_INTENDED {
			ports = slices.Clone(f.AwaitedPorts())
		}
		if item := m.Queues.loaded[key]; item != nil { // a delivery may skip the ledger
			for ticket := range item.entries {
				ports = append(ports, ticket.Port)
			}
		}
		slices.Sort(ports)
		for _, port := range slices.Compact(ports) {
			byPort[port]++
		}
		total += min(len(ports), 1)
	}
	return total, byPort
}

// describeHold returns the state and the error of a location that is held in the ledger.
func (m *Machine) describeHold() (state, lastError string) {
	h := m.Holds
	problem := cmp.Or(h.skipRefusal, m.Progress.lastError)
	switch {
	case !h.isSkipping() && problem != "":
		return "stopped", problem + "; " + h.restored
	case !h.isSkipping():
		return "stopped", h.restored
	case !m.Source.attached || h.stopped:
		return "stopped", problem
	case problem != "":
		deadline := h.skipUntil.UTC().Format(time.RFC3339)
		return "backing-off", problem + "; start: new skips the existing items if this is fixed by " + deadline
	}
	return "polling", "start: new is recording the existing items"
}

// settling returns the number of delivered items that the source has yet to remove.
func (m *Machine) settling() (n int) {
	if m.Listing.removes || m.Source.pushed {
		return m.Fates.counts.of[countedDone]
	}
	for key := range m.flights.byKey { // the source keeps all other delivered items
		if k := m.Fates.byKey[key]; k != nil && k.counted == countedDone {
			n++
		}
	}
	return n
}
