package intake

import (
	"cmp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// flights tracks the items that are being worked on.
type flights struct {
	byKey      map[string]*flight
	reoffered  map[string]items.Candidate // offers of items in flight, to be answered after the delivery
	storing    map[string]bool            // requests that are being written to the shared store
	reserved   map[string]bool            // items that operators are inspecting or suspending
	inspecting string                     // the key of the item that is being inspected
}

type flight struct {
	items.Candidate
	originals []string // nil once the item has replaced one of them
}

func (f *flights) has(key string) bool { return f.byKey[key] != nil }

// Enqueue queues a candidate in its lane.
func (m *Machine) Enqueue(c items.Candidate) {
	storedRequest := m.cfg.StoresFirst && c.Kind == items.Accepted
	if m.cfg.Ordered && m.cfg.Lane != nil {
		lane, err := m.cfg.Lane(items.Properties(m.cfg.Name, c.Item))
		if err != nil {
			// Items whose lane is unknown share one lane, so that they keep their order.
			m.status.lastError = "order_by: " + err.Error()
		}
		c.Lane = lane
	} else if storedRequest && !m.cfg.Ordered {
		c.Lane = c.Item.GetRequest().GetFeed() // a sender that waits for the ports keeps its own order
	}
	if m.isShared() && c.Seen.IsZero() {
		c.Seen = m.cfg.Now()
	}
	if i := m.backlog.items[c.Key()]; i != nil {
		m.explainHold(i, m.waiting.holderOf(c.Lane, c.Key()))
	}
	m.waiting.add(c)
}

// explainHold shows in the status which item holds back another. holder is empty if none does.
func (m *Machine) explainHold(i *backlogItem, holder string) {
	const prefix = "held behind "
	if holder == "" {
		if strings.HasPrefix(i.why, prefix) {
			m.backlog.setReason(i, "")
		}
		return
	}
	name := cmp.Or(m.fates.of(holder).GetName(), holder)
	switch p := m.parking.parked[holder]; {
	case p != nil && p.entries == nil:
		m.backlog.setReason(i, "") // the holder is about to start
	case p != nil:
		m.backlog.setReason(i, prefix+"a message that is waiting for send port "+p.entries[0].Port)
	case m.isSuspended(holder):
		m.backlog.setReason(i, prefix+name+", which is suspended")
	default:
		m.backlog.setReason(i, prefix+name+", which was resumed and is not delivered yet")
	}
}

func (m *Machine) isSuspended(key string) bool {
	return m.fates.of(key).GetState() == pb.Fate_SUSPENDED
}

// clearQueue removes all candidates. The stored items among them must be queued again, oldest first.
func (m *Machine) clearQueue() {
	m.waiting.clear()
	clear(m.stored.queued)
	m.stored.backlogQueued = false
}

// admit starts deliveries while max_in_flight allows and items are waiting.
func (m *Machine) admit() {
	for m.waiting.mayHaveNext() || len(m.queues.reloadable) > 0 {
		hasSlot := len(m.ahead.followers) == 0 && m.hasCapacity()
		if !hasSlot || !m.isOpen() {
			return
		}
		next, ok := m.nextCandidate()
		if !ok {
			continue
		}
		key := next.Key()
		delete(m.stored.queued, key)
		switch f := m.flights.byKey[key]; {
		case f != nil || m.sharing.isLocking(key):
			if next.IsOffer() {
				// The broker gave up on the offer in flight and expects an answer to the new one.
				m.flights.reoffered[key] = next
			}
			if f != nil && next.Lane != f.Lane { // the delivery in flight frees only its own lane
				m.waiting.done(next.Lane)
			}
		case m.isShared():
			m.lock(next)
		default:
			m.begin(next)
		}
	}
}

// nextCandidate alternates between parked items and the lanes, so that neither backlog starves the other.
func (m *Machine) nextCandidate() (items.Candidate, bool) {
	if !m.parking.wentLast {
		if c, ok := m.reloadParked(); ok {
			m.parking.wentLast = true
			return c, true
		}
	}
	m.parking.wentLast = false
	return m.waiting.next()
}

// hasCapacity reports whether another delivery may start.
func (m *Machine) hasCapacity() bool {
	idle := len(m.queues.yielded)
	if !m.window.widens { // otherwise the window is the limit
		idle = min(idle, maxIdle*m.cfg.MaxInFlight)
	}
	return len(m.flights.byKey)+len(m.sharing.locking)-idle < m.cfg.MaxInFlight
}

// isOpen reports whether the location may start deliveries.
func (m *Machine) isOpen() bool {
	// A stopped location can still have a queue, from a cron poll or a listing that was in progress.
	// Offers continue, because their sender waits for an answer.
	stopped := m.holds.stopped && !m.source.pushed
	if stopped || m.holds.draining {
		return false
	}
	return !m.cfg.HoldsClaims && m.heldFor() == "" && !m.cfg.Canceled()
}

// begin starts a candidate's delivery if it needs one now, and reports whether it did.
func (m *Machine) begin(c items.Candidate) bool {
	key := c.Key()
	job := items.Job{Candidate: c}
	if k := m.fates.byKey[key]; k != nil {
		job.Fate = k.fate
		job.InDoubt = k.inDoubt
	} else {
		job.InDoubt = m.cfg.Store.Has(key) && !m.stored.unsent[key] // a previous owner's intent may have committed without a reply
	}
	job.Action = m.NextAction(c, job.Fate)
	skipped := job.Action == items.NoAction || m.flights.reserved[key] || m.isParked(key)
	if skipped || m.deferOffer(c) { // the item is listed or queued again later
		m.waiting.done(c.Lane)
		return false
	}
	originals := m.originalsOf(c)
	if m.deferRedelivery(c, originals) {
		m.waiting.done(c.Lane)
		return false
	}
	for _, original := range originals {
		job.Originals = append(job.Originals, m.anyFate(original))
	}
	newlyListed := job.Action == items.DeliverNew && c.Kind == items.Listed
	limited := newlyListed && !m.reads.has(key)
	if limited && !m.schedule.limit.take(c.Item.GetSize()) {
		m.schedule.limit.closed = m.cfg.Ordered
		m.waiting.done(c.Lane) // the next listing will have the item again
		return false
	}
	m.flights.byKey[key] = &flight{Candidate: c, originals: originals}
	delete(m.stored.unsent, key)
	job.Attempts = m.unpark(key)
	job.Sequenced = m.isSequenced(job)
	if job.Sequenced {
		m.ahead.head = key
	}
	_, hasNext := m.waiting.peek(0)
	followed := job.Sequenced && hasNext
	job.Backlog = len(m.flights.byKey) > 1 || m.waiting.mayHaveNext() || followed
	m.emit(Start{job})
	return true
}

// NextAction chooses an item's next step.
func (m *Machine) NextAction(c items.Candidate, fate *pb.Fate) items.Action {
	switch forgetting := m.expiries.forgetting[c.Key()]; {
	case forgetting && c.Kind == items.Awaited:
		return items.DeferItem
	case c.Kind != items.Listed:
	case forgetting:
		return items.NoAction
	case c.Item.GetMutable() && m.hasLeft(c.Key()):
		return items.DeliverAgain
	default:
		if r := m.removalOf(c.Key()); r != nil && r.failed() {
			return items.NoAction
		} else if r != nil {
			return items.CheckRemoval
		}
	}
	return items.ActionFor(fate, c.Item.GetKept(), c.IsOffer())
}

// Finished removes a delivery that has ended.
func (m *Machine) Finished(key string, o items.Outcome) {
	f := m.flights.byKey[key]
	k := m.fates.byKey[key]
	delete(m.flights.byKey, key)
	if k != nil && k.unsent {
		k.unsent = k.fate.IsUnsent()
		m.fates.counts.update(key, k)
	}
	awaited := f.Kind == items.Awaited
	refused := awaited && k == nil && !m.cfg.Store.Has(key)
	if o.Delivered || refused {
		m.backlog.remove(key)
	} else if !isDecided(k) && m.removals.byKey[key] == nil {
		m.schedule.poll.failed = true
	}
	m.endWaiting(f, o)
	if oncekey.Is(key) {
		m.finishedWithoutID(f, o)
	}
	decided := o.Delivered || isDecided(k)
	if decided && !m.holds.stopped {
		if c, ok := m.listing.versions.next(key); ok {
			m.Enqueue(c)
		}
	}
	follower := m.leaveSequence(key, o)
	if !follower {
		m.waiting.done(f.Lane)
	}
	reoffered := m.resumeOffer(key)
	senderLeft := awaited && !reoffered
	if senderLeft && m.cfg.Store.Has(key) {
		m.enqueueStored(kept.Item{Item: f.Item})
		m.waiting.moveToFront(f.Lane, key)
	}
	if m.holds.draining && len(m.flights.byKey) == 0 {
		m.emit(Drained{})
	}
}

// Stop prevents new deliveries from starting, and drains those in flight. It is idempotent.
func (m *Machine) Stop() {
	if m.holds.draining {
		return
	}
	m.holds.draining = true
	m.emit(Drain{})
	m.refuseWaiting(items.ErrDraining.Error(), func(items.Candidate) bool { return true })
	for _, c := range m.sharing.locking { // Locked will not start them
		if c.Kind == items.Awaited {
			m.refuse(c, items.ErrDraining.Error())
		}
	}
	if len(m.flights.byKey) == 0 {
		m.emit(Drained{})
	}
}
