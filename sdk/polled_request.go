package sdk

import "slices"

// pollRequest is the latest poll that the runtime has requested. During a pause, as between the times
// of a cron schedule, its listing is repeated until the items are stable. A steady supply of new
// files must not keep it going forever.
type pollRequest struct {
	duringPause bool
	// names has the items of the poll's first listing. It is nil before that listing.
	names map[string]bool
}

// withoutLateArrivals removes the items that must wait for the next poll.
func (r *pollRequest) withoutLateArrivals(items []Item) []Item {
	if !r.duringPause {
		return items
	}
	if r.names != nil {
		isLate := func(it Item) bool { return it.WaitsAlone && !r.names[commonName(it)] }
		return slices.DeleteFunc(slices.Clone(items), isLate)
	}
	r.names = make(map[string]bool, len(items))
	for _, it := range items {
		r.names[commonName(it)] = true
	}
	return items
}
