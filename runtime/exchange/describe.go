package exchange

import "github.com/fairlead-io/fairlead/runtime/api/apitypes"

// Describe returns the name, size and properties of an item that is in flight or waiting at its
// source. For an item that is only listed, just the name is known. ok is false for other items.
func (e *Exchange) Describe(location, key string) (m apitypes.Message, ok bool) {
	r := e.receivers.get(location)
	if r == nil {
		return m, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if d := r.deliveries.inFlight[key]; d != nil {
		return apitypes.Message{Name: d.name(), Size: max(d.item.GetSize(), 0), Context: r.properties(d.item)}, true
	}
	if i := r.status.backlog.items[key]; i != nil {
		return apitypes.Message{Name: i.name}, true
	}
	return m, false
}

// Runs reports whether the location belongs to this exchange.
func (e *Exchange) Runs(location string) bool { return e.receivers.get(location) != nil }
