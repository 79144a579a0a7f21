package intake

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// blockedAfter is how long waiting messages may take up all slots before the status reports it.
const blockedAfter = 10 * time.Second

// Retrying counts, by port, the messages that wait for a retry or for a closed port.
func (s *queues) Retrying() map[string]int {
	counts := map[string]int{}
	for port, q := range s.byPort {
		counts[port] = q.delayed.Len()
		if q.len() > 0 && s.cfg.Port(port).Closed {
			counts[port] = q.len()
		}
	}
	return counts
}

// RetryErrors returns, by port, the last error of the message that is retried next.
func (s *queues) RetryErrors() map[string]string {
	failures := map[string]string{}
	for port, q := range s.byPort {
		if e, ok := q.delayed.Min(); ok {
			failures[port] = e.Attempts.LastError()
		}
	}
	return failures
}

// waitsOf explains what an item waits for at each port.
func (p *parking) waitsOf(key string) (waits []apitypes.Wait) {
	var all []*entry
	if item := p.queues.loaded[key]; item != nil {
		all = item.firstPerPort()
	} else if p.isParked(key) {
		all = p.parked[key].entries
	}
	for _, e := range all {
		if e.slow {
			continue
		}
		wait := e.explain(p.cfg.Port(e.Port), p.cfg.Now())
		if e.Delivery == nil && !p.holds.isOpen() { // a parked item cannot be read
			reason := cmp.Or(p.holds.reason(), "location "+p.cfg.Name+" is stopped")
			wait = apitypes.Wait{Port: e.Port, Cause: apitypes.WaitPaused, Reason: reason}
		}
		waits = append(waits, wait)
	}
	for _, name := range p.fates.Of(key).AwaitedPorts() {
		queued := slices.ContainsFunc(waits, func(w apitypes.Wait) bool { return w.Port == name })
		switch port := p.cfg.Port(name); {
		case queued:
		case !port.DownSince.IsZero(): // a trial has left its queue, and may hang until it times out
			waits = append(waits, apitypes.Wait{Port: name, Cause: apitypes.WaitDown, Reason: port.Reason, Since: apitypes.Time(port.DownSince)})
		case port.HasRate: // locations share the rate, so the port enforces it after this queue
			waits = append(waits, apitypes.Wait{Port: name, Cause: apitypes.WaitRate})
		}
	}
	return waits
}

func (e *entry) explain(port PortView, now time.Time) apitypes.Wait {
	wait := apitypes.Wait{Port: e.Port, Cause: apitypes.WaitBusy, Reason: port.Reason}
	next := port.Next
	switch {
	case port.Paused:
		wait.Cause = apitypes.WaitPaused
		if next.IsZero() {
			return wait // until an operator starts it
		}
	case port.Closed:
		wait.Cause = apitypes.WaitDown
		wait.Since = apitypes.Time(port.DownSince)
	case e.due.After(now):
		wait.Cause = apitypes.WaitRetry
		wait.Reason = e.Attempts.LastError()
	default:
		return wait
	}
	if e.due.After(next) {
		next = e.due
	}
	wait.NextAttempt = apitypes.Time(next)
	return wait
}

// isBlocked reports whether items that cannot be parked keep other messages from their turn.
func (m *Machine) isBlocked() bool {
	idle := len(m.Queues.yielded)
	oneLane := m.cfg.Ordered && m.cfg.Lane == nil
	switch {
	case idle == 0, oneLane, !m.cfg.hasOpenPort():
		return false
	case m.Source.pushed && !m.cfg.StoresFirst:
		return m.window.isFull()
	}
	return idle >= maxIdle*m.cfg.MaxInFlight+m.inFlightLimit() && m.lanes.mayHaveNext()
}

// blockedReason explains why no port gets its turn, or returns "".
func (m *Machine) blockedReason() string {
	since := m.Progress.blockedSince
	lasting := !since.IsZero() && m.cfg.Now().Sub(since) >= blockedAfter
	if !lasting || !m.isBlocked() {
		return ""
	}
	var names []string
	for port, q := range m.Queues.byPort {
		if q.len()+len(q.sending) > 0 {
			names = append(names, port)
		}
	}
	slices.Sort(names)
	remedy := "raise max_in_flight, or route"
	if m.window.widens {
		remedy = "route"
	}
	if m.window.unsafeToRedeliver() > 0 {
		remedy = "have the sender set message IDs, or route"
	}
	return fmt.Sprintf("not receiving for any port, because %d messages are waiting for send port %s; %s these messages through a queue of their own",
		len(m.Queues.yielded)+len(m.Parking.parked)+m.records.offers, strings.Join(names, ", "), remedy)
}
