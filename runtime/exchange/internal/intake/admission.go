package intake

import (
	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// clearQueue removes all candidates. The stored items among them must be queued again, oldest first.
func (m *Machine) clearQueue() {
	m.records.dropWaiting()
	m.lanes.clear()
	clear(m.Store.queued)
	m.Store.backlogQueued = false
}

// admit starts deliveries while max_in_flight allows and items are waiting.
func (m *Machine) admit() {
	for m.lanes.mayHaveNext() || len(m.Queues.reloadable) > 0 {
		hasSlot := len(m.ahead.followers) == 0 && m.hasCapacity()
		if !hasSlot || !m.Holds.isOpenForResponses() {
			return
		}
		next, ok := m.nextCandidate()
		if !ok && m.Holds.draining {
			return
		}
		if !ok || m.awaitsTurn(&next) {
			continue
		}
		key := next.Key()
		delete(m.Store.queued, key)
		switch f := m.flights.byKey[key]; {
		case f != nil || m.Sharing.isLocking(key):
			if next.IsOffer() {
				// The broker gave up on the offer in flight and expects an answer to the new one.
				m.flights.reoffered[key] = next
			}
			if f != nil && next.Lane != f.Lane { // the delivery in flight frees only its own lane
				m.lanes.done(next.Lane)
			}
		case m.cfg.isShared():
			m.lock(next)
		default:
			m.begin(next)
		}
	}
}

// nextCandidate alternates between parked items and the lanes, so that neither backlog starves the other.
func (m *Machine) nextCandidate() (items.Candidate, bool) {
	if m.Holds.draining {
		return m.lanes.nextResponse()
	}
	if !m.Parking.wentLast {
		if c, ok := m.reloadParked(); ok {
			m.Parking.wentLast = true
			return c, true
		}
	}
	m.Parking.wentLast = false
	return m.lanes.next()
}

// hasCapacity reports whether another delivery may start.
func (m *Machine) hasCapacity() bool {
	idleLimit := maxIdle * m.cfg.MaxInFlight
	if m.window.widens {
		idleLimit = max(idleLimit, maxWindow)
	}
	idle := min(len(m.Queues.yielded), idleLimit)
	if !m.removing.isFull() {
		idle += len(m.removing.sizes)
	}
	return len(m.flights.byKey)+len(m.Sharing.locking)-idle < m.inFlightLimit()
}

// begin starts a candidate's delivery if it needs one now, and reports whether it did.
func (m *Machine) begin(c items.Candidate) bool {
	key := c.Key()
	job := items.Job{Candidate: c}
	if k := m.Fates.byKey[key]; k != nil {
		job.Fate = k.fate
		job.InDoubt = k.inDoubt
		job.RepeatNoticed = k.repeatNoticed
	} else {
		job.InDoubt = m.cfg.Store.Has(key) && !m.Store.unsent[key] // a previous owner's intent may have committed without a reply
		job.InGap = m.Gap.covers(c)
	}
	job.Action = m.NextAction(c, job.Fate)
	job.Resubmitted = isResubmitted(c, job.Fate)
	skipped := job.Action == items.NoAction || m.Reservations.byKey[key] || m.Parking.isParked(key)
	if skipped || m.Recalls.deferOffer(c) { // the item is listed or queued again later
		m.lanes.done(c.Lane)
		return false
	}
	originals := m.redeliveries.originalsOf(c)
	if m.deferRedelivery(job, originals) || m.resumeResubmitted(job) {
		m.lanes.done(c.Lane)
		return false
	}
	for _, original := range originals {
		job.Originals = append(job.Originals, m.Fates.ofAnyNode(original))
	}
	if job.Action == items.ReplaceItem {
		job.Reached = m.reachedBy(m.Fates.byKey[key])
	}
	newlyListed := job.Action == items.DeliverNew && c.Kind == items.Listed
	limited := newlyListed && !m.reads.has(key)
	if limited && !m.schedule.limit.take(c.Item.GetSize()) {
		m.schedule.limit.closed = m.cfg.Ordered
		m.lanes.done(c.Lane) // the next listing will have the item again
		return false
	}
	m.flights.byKey[key] = &flight{Candidate: c, originals: originals}
	m.pace.enter(&m.cfg, m.flights.byKey[key], &job)
	delete(m.Store.unsent, key)
	job.Attempts = m.Parking.unpark(key)
	job.Sequenced = m.ahead.isSequenced(job)
	if job.Sequenced {
		m.ahead.head = key
	}
	_, hasNext := m.lanes.peek(0)
	followed := job.Sequenced && hasNext
	job.SharesSlots = m.window.widens && m.cfg.SeveralPorts
	job.Backlog = len(m.flights.byKey) > 1 || m.lanes.mayHaveNext() || followed
	m.overtaken.passedBy(job)
	m.effects.emit(Start{job})
	return true
}

// NextAction chooses an item's next step.
func (m *Machine) NextAction(c items.Candidate, fate *pb.Fate) items.Action {
	switch forgetting := m.Expiries.forgetting[c.Key()]; {
	case forgetting && c.Kind == items.Awaited:
		return items.DeferItem
	case fate == nil && items.IsCorrection(c.Item):
		return items.NoAction
	case isResubmitted(c, fate) && m.Fates.isDiscarded(c.Key()):
		return items.ReplaceItem
	case isReplayed(fate, c.Replays):
		return items.DeliverAgain
	case c.Kind != items.Listed:
	case forgetting, m.Fates.skippedAs(c.Key()) != "": // it may have been queued during the hold
		return items.NoAction
	case c.Item.GetMutable() && m.Fates.hasLeft(c.Key()), m.Fates.replacementOf(c.Item, fate) != nil:
		return items.DeliverAgain
	case m.Removals.isPutBack(c.Item, fate):
		return items.DeliverAgain
	default:
		if r := m.Removals.of(c.Key()); r != nil && r.failed() {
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
	k := m.Fates.byKey[key]
	delete(m.flights.byKey, key)
	m.pace.setShare(f, share{})
	m.endRemoval(key)
	m.Backlog.broker.finished++
	if k != nil && k.unsent {
		k.unsent = !k.fate.HasUnconfirmedSend()
		m.Fates.counts.update(key, k)
	}
	if k != nil && o.RepeatNoticed {
		k.repeatNoticed = true
	}
	if f.Kind == items.Listed {
		m.Fates.rememberEntry(f.Item)
	}
	if o.Delivered {
		m.pace.record(&m.cfg)
		delete(m.Gap.backlog, key) // its fate may be gone already
	}
	awaited := f.Kind == items.Awaited
	refused := awaited && k == nil && !m.cfg.Store.Has(key)
	if o.Delivered || refused {
		m.Backlog.remove(key)
	} else if !o.Behind && !isDecided(k) && m.Removals.byKey[key] == nil {
		m.schedule.poll.failed = true
	}
	m.Parking.finished(f, o)
	if oncekey.Is(key) {
		m.redeliveries.finished(f, o)
	}
	m.endTurn(f, o)
	if _, reoffered := m.flights.reoffered[key]; o.Behind && !reoffered && !m.Parking.isParked(key) {
		waiting := f.Candidate
		waiting.BeforeTurn = false
		waiting.FreePorts = nil
		m.Enqueuer.Enqueue(waiting)
	}
	follower := m.ahead.leaveSequence(key, o)
	if !follower {
		m.lanes.done(f.Lane)
	}
	reoffered := m.flights.resumeOffer(key)
	senderLeft := awaited && !reoffered
	if senderLeft && m.cfg.Store.Has(key) {
		m.Store.enqueue(kept.Item{Item: f.Item})
		m.lanes.moveToFront(f.Lane, key)
	}
}
