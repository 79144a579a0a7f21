package intake

import (
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
)

// flights tracks the items that are being worked on.
type flights struct {
	lanes *lanes

	byKey     map[string]*flight
	reoffered map[string]items.Candidate // offers of items in flight, to be answered after the delivery
}

type flight struct {
	items.Candidate
	originals []string // nil once the item has replaced one of them
	share     share
}

func (f *flights) has(key string) bool { return f.byKey[key] != nil }

// resumeOffer queues the offer that has waited for a delivery or a recall, and reports whether there
// was one.
func (f *flights) resumeOffer(key string) bool {
	c, ok := f.reoffered[key]
	if !ok || f.has(key) {
		return false
	}
	delete(f.reoffered, key)
	f.lanes.add(c)
	return true
}
