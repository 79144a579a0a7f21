package intake

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
)

// A location with a single lane starts the next files before their turn; see delivery/ordering.go. These
// followers stay in the lane's queue, so the queue alone decides the order. A follower gets its turn only
// if it is next in the queue and the item before it had no trouble. Otherwise all followers are parked,
// and start again when the queue reaches them.

const (
	// maxFollowers covers the round trips of staging a file while the previous ones are published.
	maxFollowers = 6
	// maxFollowerSize limits the work that parking wastes. Round trips matter little for larger files.
	maxFollowerSize = 16 << 20
)

type lookahead struct {
	cfg   *Config
	emit  func(Effect)
	lanes *lanes
	fates *fateTable
	holds *holds

	// smooth means that the last item was delivered without trouble and was still at its source afterward.
	// If reading removed items, parking a follower would lose it.
	smooth    bool
	head      string // the item that has the turn, if others may follow it
	followers []string
	parking   bool // the followers have been told to park

	inheritedHead string // see interrupted.go
}

func (a *lookahead) has(key string) bool { return slices.Contains(a.followers, key) }

func (a *lookahead) hasActiveFollowers() bool { return len(a.followers) > 0 && !a.parking }

// isSequenced reports whether a job can have followers or be one.
func (a *lookahead) isSequenced(job items.Job) bool {
	if !a.cfg.ReadsAhead {
		return false
	}
	isNew := job.Action == items.DeliverNew && job.Fate == nil && !job.InGap
	if !isNew || job.Kind != items.Listed {
		return false
	}
	if job.Item.GetKept() || job.Item.GetMutable() {
		return false
	}
	return items.PathHash(job.Item.GetContext()) != 0 && !a.cfg.Store.Has(job.Key())
}

// passTurn gives a free lane to the first follower, or parks them all.
func (a *lookahead) passTurn() {
	if !a.hasActiveFollowers() || a.head != "" {
		return
	}
	next, ok := a.lanes.peek(0)
	isNext := ok && next.Key() == a.followers[0]
	if !isNext || !a.holds.isOpen() {
		a.parkFollowers()
		return
	}
	a.lanes.next()
	a.head = a.followers[0]
	a.followers = a.followers[1:]
	a.emit(Proceed{a.head})
}

func (m *Machine) startFollowers() {
	a := m.ahead
	mayFollow := a.smooth && a.head != "" && !a.parking
	for mayFollow && len(a.followers) < maxFollowers && m.Holds.isOpen() {
		c, ok := m.lanes.peek(len(a.followers))
		if !ok {
			return
		}
		key := c.Key()
		size := c.Item.GetSize()
		job := items.Job{Candidate: c, Fate: m.Fates.Of(key), Backlog: true, Sequenced: true, After: a.head}
		job.Action = m.NextAction(c, job.Fate)
		job.InGap = m.Gap.covers(c)
		small := size >= 0 && size <= maxFollowerSize
		if !small || !a.isSequenced(job) {
			return
		}
		if m.flights.has(key) || m.Reservations.byKey[key] {
			return
		}
		if n := len(a.followers); n > 0 {
			job.After = a.followers[n-1]
		}
		m.flights.byKey[key] = &flight{Candidate: c}
		a.followers = append(a.followers, key)
		m.overtaken.passedBy(job)
		m.effects.emit(Start{job})
	}
}

func (a *lookahead) parkFollowers() {
	a.smooth = false
	if !a.hasActiveFollowers() {
		return
	}
	a.parking = true
	for _, key := range a.followers {
		a.emit(Park{key})
	}
}

// leaveSequence handles the end of a delivery, and reports whether it was a follower.
func (a *lookahead) leaveSequence(key string, o items.Outcome) (follower bool) {
	follower = a.has(key)
	if follower {
		a.followers = slices.DeleteFunc(a.followers, func(other string) bool { return other == key })
		a.parking = a.parking && len(a.followers) > 0
	} else {
		a.head = ""
	}
	a.smooth = o.Smooth && !follower
	if !a.smooth {
		a.parkFollowers()
	}
	return follower
}
