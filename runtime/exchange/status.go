package exchange

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// locationStatus is the state of a location that is shown to operators.
type locationStatus struct {
	*receiver
	endpointState string // as the handler reported it
	lastError     string
	lastItem      string
	received      uint64
	spooling      int // deliveries that wait for space in the spool
	backlog       backlog
}

// setLastError shows an error in the location's status.
func (t *locationStatus) setLastError(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastError = err.Error()
}

// noteUndelivered records why an item in flight has not been delivered yet. A broker's message
// is tracked only after its first failure.
func (t *locationStatus) noteUndelivered(item *adapterpb.Item, why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if k := t.fates.byKey[item.GetKey()]; !isDecided(k) {
		i := t.backlog.add(item.GetKey(), item)
		i.failed = time.Now()
		t.backlog.setReason(i, why)
	}
}

// forgetUndelivered drops items that a broker has not offered for a long time. Either the broker
// has dropped them or another consumer has received them.
func (t *locationStatus) forgetUndelivered(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.handler.pushed {
		t.backlog.keepOnly(func(key string) bool {
			return t.deliveries.inFlight[key] != nil || now.Sub(t.backlog.items[key].failed) < pushedGrace
		})
	}
}

func (t *locationStatus) updateLocked(s *adapterpb.EndpointState) {
	switch s.GetState() {
	case adapterpb.EndpointState_POLLING:
		t.endpointState = "polling"
	case adapterpb.EndpointState_BACKING_OFF:
		t.endpointState = "backing-off"
	case adapterpb.EndpointState_STOPPED, adapterpb.EndpointState_REJECTED:
		t.endpointState = "stopped"
	default:
		t.endpointState = "idle"
	}
	if s.GetState() == adapterpb.EndpointState_BACKING_OFF || t.endpointState == "stopped" {
		t.handler.connected = time.Time{}
	} else if t.handler.connected.IsZero() {
		t.handler.connected = time.Now()
	}
	t.lastError = s.GetError().GetText()
	if t.loc.Timetable.Next != nil && t.lastError != "" && !t.schedule.pollFailed {
		t.schedule.pollFailed = true
		t.schedule.nudge()
	}
}

func (t *locationStatus) note(item string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastItem = item
	if err != nil {
		t.lastError = err.Error()
		return
	}
	t.received++
}

// waitingForSpool adjusts the number of deliveries that wait for space in the spool.
func (t *locationStatus) waitingForSpool(n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.spooling += n
}

func (t *locationStatus) snapshot(now time.Time) apitypes.LocationStatus {
	open, _ := t.loc.Timetable.open(now)
	t.mu.Lock()
	defer t.mu.Unlock()
	s := apitypes.LocationStatus{
		Name: t.loc.Name, State: t.endpointState, Received: t.received, InFlight: len(t.deliveries.inFlight), Held: t.deliveries.waiting.held(),
		LastItem: t.lastItem, LastError: t.lastError, NextPoll: apitypes.Time(t.schedule.nextPoll),
	}
	s.NotRemoved = t.removals.summaryLocked()
	if !t.holds.stopped && open {
		s.Left = t.backlog.summary()
	}
	if state, lastError, paused := t.outage.describeLocked(now); paused {
		s.State, s.LastError = state, lastError
	}
	switch {
	case t.holds.reasonLocked() != "":
		s.State, s.LastError = "stopped", t.holds.reasonLocked()
	case t.handler.link == nil || t.holds.stopped:
		s.State = "stopped"
	case !open:
		s.State = "outside-window"
	case t.spooling > 0:
		s.State = "waiting-for-spool"
	case t.loc.Timetable.Next != nil && s.State == "stopped":
		s.State = "idle" // waiting for its next scheduled poll
	}
	t.fates.addCountsLocked(&s, now)
	return s
}
