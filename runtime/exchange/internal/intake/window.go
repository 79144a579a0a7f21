package intake

import adapterpb "github.com/fairlead-io/fairlead/sdk/proto"

// A broker's message cannot be parked, so it stays outstanding while it waits. A source that supports
// it may make one more offer for each idle delivery, and for each message that the broker redelivered
// here while it waits on another node.

const (
	// maxWindow limits the outstanding offers of a widened source.
	maxWindow = 1000
	// maxIdleBytes is the size of the idle deliveries at which the window returns to max_in_flight.
	maxIdleBytes = 32 << 20
	// minLargeBytes is the minimum that a delivery with spool space or parts counts toward
	// maxIdleBytes, because its parts cost more than their content.
	minLargeBytes = 512 << 10
)

// offerWindow is the flow control state of the current handler.
type offerWindow struct {
	widens bool // the handler supports Widen
	full   bool // the source has reached a limit of its own
	extra  int  // as last sent
}

// waitingOffers returns the number of outstanding offers that only wait.
func (m *Machine) waitingOffers() int {
	if !m.window.widens {
		return len(m.queues.yielded)
	}
	return len(m.queues.yielded) + len(m.sharing.blocked)
}

// extraOffers returns how many offers the source may have outstanding beyond max_in_flight.
func (m *Machine) extraOffers() int {
	if !m.window.widens || m.queues.yieldedBytes >= maxIdleBytes {
		return 0
	}
	return max(0, min(m.waitingOffers(), maxWindow-m.cfg.MaxInFlight))
}

func (m *Machine) needsWiden() bool { return !m.holds.draining && m.extraOffers() != m.window.extra }

// widen is called from Schedule, which keeps the requests in order and merges rapid changes.
func (m *Machine) widen() *adapterpb.ToAdapter {
	m.window.extra = m.extraOffers()
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Widen{Widen: &adapterpb.Widen{Location: m.cfg.Name, Extra: int32(m.window.extra)}}}
}

// isWindowFull reports whether idle deliveries keep a pushed source from making another offer.
func (m *Machine) isWindowFull() bool {
	idle := len(m.queues.yielded)
	allIdle := idle > 0 && idle == len(m.flights.byKey)
	atSourceLimit := m.window.full && allIdle
	return atSourceLimit || m.waitingOffers() >= m.cfg.MaxInFlight+m.extraOffers()
}
