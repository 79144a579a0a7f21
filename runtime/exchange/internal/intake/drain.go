package intake

import "github.com/fairlead-io/fairlead/runtime/exchange/internal/items"

// A draining location takes nothing from its source, but first finishes the responses to what it has
// sent. A sender may be waiting for them, and they may exist only on this node's disk.

// Stop starts the drain. It is idempotent.
func (m *Machine) Stop() {
	if m.Holds.draining {
		return
	}
	m.Holds.draining = true
	m.effects.emit(Drain{ExceptResponses: true})
	m.Requests.refuseQueued(items.ErrDraining.Error(), func(items.Candidate) bool { return true })
	for _, c := range m.Sharing.locking { // Locked will not start them
		if c.Kind == items.Awaited {
			m.Requests.refuse(c, items.ErrDraining.Error())
		}
	}
}

// StopResponses leaves the remaining responses to the next owner. It follows Stop, and is idempotent.
func (m *Machine) StopResponses() {
	if !m.Holds.responsesStopped {
		m.Holds.responsesStopped = true
		m.effects.emit(Drain{})
	}
}

// CountSenders adjusts the number of senders that wait for a chain of calls.
func (m *Machine) CountSenders(by int) { m.senders += by }

// advanceDrain must follow admit, which starts the responses that are ready.
func (m *Machine) advanceDrain() {
	if !m.Holds.draining || m.drained {
		return
	}
	if m.cfg.Canceled() || !m.hasWorkToFinish() {
		m.StopResponses()
	}
	if m.Holds.responsesStopped && len(m.flights.byKey) == 0 {
		m.drained = true
		m.effects.emit(Drained{})
	}
}

// hasWorkToFinish reports whether a sender is waiting, or a delivery is doing more than waiting for a port.
func (m *Machine) hasWorkToFinish() bool {
	if m.senders > 0 {
		return true
	}
	for _, c := range m.Sharing.locking {
		if c.IsResponse() {
			return true
		}
	}
	for key := range m.flights.byKey {
		if !m.Queues.isBlocked(key) {
			return true
		}
	}
	return false
}

// isBlocked reports whether an item is idle, and not because of a slow send.
func (s *queues) isBlocked(key string) bool {
	item := s.loaded[key]
	if item == nil {
		return false
	}
	for e := range item.waiting {
		if e.slow {
			return false
		}
	}
	return item.idle
}
