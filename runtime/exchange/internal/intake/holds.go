package intake

import "cmp"

// holds has the reasons why a location may not pick up items.
type holds struct {
	stopped  bool // by an operator
	draining bool
	heldFor  string
	restored string
}

// heldFor returns why the location is held, or "". A stop by an operator is not a hold.
func (m *Machine) heldFor() string {
	return cmp.Or(m.holds.restored, m.holds.heldFor, m.cfg.Store.Unavailable())
}

// Hold holds the location, or releases it if reason is empty.
func (m *Machine) Hold(reason string) {
	m.holds.heldFor = reason
	m.emit(Reschedule{})
}

// SetRestored is Hold for a restore from backup. Listings then cause a Surveyed effect.
func (m *Machine) SetRestored(reason string) {
	m.holds.restored = reason
	m.emit(Reschedule{})
}

// SetStopped stops or starts the location at an operator's request.
func (m *Machine) SetStopped(stopped bool) {
	m.holds.stopped = stopped
	m.emit(Reschedule{})
}

// IsRestored reports whether the location is held by SetRestored.
func (m *Machine) IsRestored() bool { return m.holds.restored != "" }

// IsReceiving reports whether the location takes new items.
func (m *Machine) IsReceiving() bool {
	open, _ := m.cfg.Timetable.IsOpen(m.cfg.Now())
	return open && m.isRunning() && !m.isStoppedOrHeld()
}

// isRunning reports whether the location has a handler and is not draining.
func (m *Machine) isRunning() bool { return m.source.attached && !m.holds.draining }

func (m *Machine) isStoppedOrHeld() bool { return m.holds.stopped || m.heldFor() != "" }
