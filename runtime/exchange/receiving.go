package exchange

import "time"

// Receiving reports whether a location takes new items: it has a handler, and is neither stopped,
// draining nor outside its window. Unlike States, it does not count the location's items.
func (e *Exchange) Receiving(location string) bool {
	r := e.receivers.get(location)
	if r == nil {
		return false
	}
	open, _ := r.loc.Timetable.open(time.Now())
	r.mu.Lock()
	defer r.mu.Unlock()
	return open && r.handler.link != nil && !r.holds.stopped && r.holds.reasonLocked() == "" && !r.deliveries.stopping
}
