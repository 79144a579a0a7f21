package intake

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A port is free for a version once every earlier version has passed it. The version is sent to its free
// ports before its turn, so that no port delays another. A delivery keeps the ports with which it has
// started. If it is waiting when another of its ports becomes free, it starts over.

// updateFree recomputes the free ports at a place in a line, and behind it for as long as they change.
func (r *records) updateFree(line []*version, from int) {
	if r.cfg.Ordered || r.cfg.AtLeastOnce || r.cfg.isShared() {
		return
	}
	for i := max(from, 1); i < len(line); i++ {
		previous := line[i-1]
		v := line[i]
		free := r.freeBehind(previous, v)
		if i > 1 {
			free = slices.DeleteFunc(free, func(port string) bool { return !slices.Contains(previous.free, port) })
		}
		if slices.Equal(free, v.free) {
			return
		}
		v.free = free
		r.requeue(v)
		r.review(v.key)
	}
}

// freeBehind returns the ports at which a version need not wait for the previous one.
func (r *records) freeBehind(previous, v *version) (free []string) {
	f := r.fates.Of(previous.key)
	if f.GetState() != pb.Fate_INTENDED {
		return nil
	}
	if len(f.GetDelivered()) > 0 {
		free = r.cfg.PassedPorts(f)
	}
	if items.IsCopy(previous.key, f) || items.IsCopy(v.key, r.fates.Of(v.key)) { // an operator may have chosen its port
		free = append(free, r.cfg.UnrelatedPorts(f)...)
	}
	return free
}

// updateAround follows a version that has joined its line, or whose fate has changed.
func (r *records) updateAround(v *version) {
	line := r.lines[v.record]
	at := slices.Index(line, v)
	r.updateFree(line, at)
	r.updateFree(line, at+1)
}

// maySendEarly reports whether a version has work to do before its turn. It must keep its key and its
// content until then.
func (r *records) maySendEarly(c items.Candidate, v *version) bool {
	if c.Kind == items.Pushed && (c.Content == nil || oncekey.Is(v.key)) {
		return false
	}
	if v.exhausted {
		return r.needsFreePort(v, v.granted)
	}
	return r.needsFreePort(v, nil)
}

// needsFreePort reports whether a version may need one of its free ports, apart from the given ones.
func (r *records) needsFreePort(v *version, except []string) bool {
	needed := r.fates.Of(v.key).GetPending()
	if len(needed) == 0 { // it has not been routed
		needed = v.free
	}
	return slices.ContainsFunc(needed, func(port string) bool {
		free := !r.isBehind(v.key) || slices.Contains(v.free, port)
		return free && !slices.Contains(except, port)
	})
}

// review has restartFreed check an item, if it has started before its turn.
func (r *records) review(key string) {
	if v := r.byKey[key]; v != nil && v.granted != nil {
		r.toReview[key] = true
	}
}

// restartFreed restarts the idle and parked versions that can use another port.
func (m *Machine) restartFreed() {
	r := m.records
	for key := range r.toReview {
		delete(r.toReview, key)
		v := r.byKey[key]
		if v == nil || !r.needsFreePort(v, v.granted) {
			continue
		}
		if item := m.Queues.loaded[key]; item != nil && item.idle && item.BeforeTurn {
			m.effects.emit(Park{key})
			m.Queues.resumeAll(item)
		} else if m.Parking.isParked(key) {
			m.requeueParked(key)
		}
	}
}
