package intake

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// RetryNow ends an item's waits for its retries and for ports that are down. It fails if there are none.
func (m *Machine) RetryNow(key string) error {
	var waiting []*entry
	if item := m.Queues.loaded[key]; item != nil {
		waiting = slices.Collect(maps.Keys(item.waiting))
	} else if m.Parking.isParked(key) {
		waiting = m.Parking.parked[key].entries
		for _, attempts := range m.Parking.parked[key].attempts { // not every part has an entry
			attempts.RetryNow()
		}
	}
	refusal := errors.New("it is not waiting for a retry; it is being sent, or waiting for its turn")
	retried := false
	for _, e := range waiting {
		switch port := m.cfg.Port(e.Port); {
		case e.slow:
		case port.Paused:
			refusal = fmt.Errorf("send port %s is not sending (%s); to redirect the message, name another port with --to", e.Port, port.Reason)
		default:
			q := m.Queues.change(e.Port)
			q.remove(e)
			e.Attempts.RetryNow()
			q.add(e, m.cfg.Now())
			retried = true
		}
	}
	if !retried {
		return refusal
	}
	if m.Parking.isParked(key) { // it needs a slot, and items that wait for the port may hold them all
		m.Queues.yieldIdle()
		m.Parking.changed = true
	}
	return nil
}
