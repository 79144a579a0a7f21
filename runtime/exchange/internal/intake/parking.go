package intake

import (
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Parking limits the memory and spool space of waiting messages. A parked item's delivery ends as in a
// drain. The item stays in its ports' queues and in its lane, and is read again when its turn comes.

const (
	// maxIdle limits the items that wait with their content and without a slot, as a multiple of
	// max_in_flight.
	maxIdle = 4
	// maxParked limits the parked items, because each has a fate in the ledger.
	maxParked = 100_000
)

// parking decides which idle items give up their content, and tracks them until they start again.
type parking struct {
	cfg    *Config
	emit   func(Effect)
	lanes  *lanes
	fates  *fateTable
	holds  *holds
	ahead  *lookahead
	queues *queues

	parked   map[string]*parkedItem
	changed  bool // an item may have become ready to park
	wentLast bool // the latest candidate was a parked item
	spooling int  // deliveries that wait for space in the spool
	// Some sources drop an item when it is read, without saying so, and parking it would lose it.
	// rereadable means that listings have shown otherwise. extraPolls counts the polls made to find out.
	rereadable bool
	extraPolls int
}

type parkedItem struct {
	items.Candidate
	entries     []*entry // nil once its turn has come
	attempts    items.AttemptsBySend
	suspensions uint32
}

// isCurrent reports whether no operator or other node has decided about the item since it was parked.
func (p *parkedItem) isCurrent(f *pb.Fate) bool {
	return f.GetState() == pb.Fate_INTENDED && f.GetSuspensions() == p.suspensions
}

// listed learns from a listing whether the source still has the items that were read.
func (p *parking) listed(has func(key string) bool, candidates []items.Candidate) {
	missing := map[items.RecordID][]*loadedItem{}
	for key, item := range p.queues.yielded {
		if item.Kind != items.Listed {
			continue
		}
		item.listings++
		switch {
		case !has(key) && item.Record != 0:
			missing[item.Record] = append(missing[item.Record], item)
		case has(key) && item.listings >= ConfirmingListings: // the first may have begun before the read
			p.rereadable = true
			p.changed = true
		}
	}
	if len(missing) == 0 {
		return
	}
	for _, c := range candidates {
		for _, item := range missing[items.RecordOf(c)] {
			item.overwritten = true
		}
	}
}

// canReread reports whether a listed item can be parked and read later. A stored copy alone is not enough,
// or an outage would move all items of a read-once source to this node's disk.
func (p *parking) canReread(item *loadedItem) bool {
	return p.rereadable || item.overwritten && p.cfg.Store.Has(item.Key())
}

// parkIdle parks the items whose memory, spool space or senders' connections are needed.
func (p *parking) parkIdle() {
	if !p.changed || p.holds.draining {
		return
	}
	p.changed = false
	for key, item := range p.queues.yielded {
		if !p.shouldPark(item) {
			continue
		}
		for _, e := range item.firstPerPort() {
			ticket := &items.Ticket{Key: key, Port: e.Port, Attempts: e.Attempts, Limited: e.Limited}
			item.parkedAs = append(item.parkedAs, &entry{Ticket: ticket})
		}
		p.emit(Park{key})
		p.queues.resumeAll(item)
	}
}

func (p *parking) shouldPark(item *loadedItem) bool {
	if item.Kind == items.Awaited {
		return p.queues.shouldAnswerEarly(item)
	}
	switch {
	case p.ahead.has(item.Key()): // a follower would hold its lane against the items before it
		return false
	case item.Kind == items.Pushed: // returning it would count against the broker's delivery limit
		return false
	case item.waitsForSteps(): // every parked item would be read again for each of its tries
		return false
	case item.Kind == items.Listed && !p.canReread(item):
		return false
	case len(p.parked) >= maxParked:
		return false
	}
	if p.queues.wouldOvertake(item) {
		return true
	}
	_, large := item.delivery.Content()
	needed := p.queues.holdsTooMany()
	if large && !needed {
		needed = p.spooling > 0 || p.queues.isLasting(item.firstPerPort()[0].Port)
	}
	return needed && item.isDispensable()
}

func (item *loadedItem) waitsForSteps() bool {
	for e := range item.waiting {
		if e.ForSteps {
			return true
		}
	}
	return false
}

// wouldOvertake reports whether an item waits only at full ports that have older parked items. Loaded
// entries go first, so a steady supply of new items would starve those unless it is parked behind them.
func (s *queues) wouldOvertake(item *loadedItem) bool {
	if item.Reloaded {
		return false
	}
	for e := range item.waiting {
		q := s.byPort[e.Port]
		if e.in != q.loaded || !q.isFull() {
			return false
		}
		if next, ok := q.parked.Min(); !ok || e.serial < next.serial {
			return false
		}
	}
	return true
}

// isDispensable reports whether other items wait wherever this one does. The last item of a queue
// retains its content, or it would be read again for every trial.
func (item *loadedItem) isDispensable() bool {
	own := map[*entries]int{}
	for e := range item.waiting {
		own[e.in]++
		if e.slow || own[e.in] == e.in.Len() {
			return false
		}
	}
	return true
}

func (s *queues) holdsTooMany() bool {
	if s.yieldedBytes >= paceBytes {
		return len(s.yielded) > maxIdle*s.cfg.slowInFlight()
	}
	return len(s.yielded) > maxIdle*s.cfg.MaxInFlight
}

// isLasting reports whether the wait for a port is unlikely to end soon.
func (s *queues) isLasting(port string) bool {
	return s.cfg.Port(port).Lasting || s.byPort[port].isFull()
}

// shouldAnswerEarly reports whether a sender's connection is better used by another. At most half
// of max_in_flight may wait for a send that will not happen in time.
func (s *queues) shouldAnswerEarly(item *loadedItem) bool {
	if len(s.yielded) <= max(1, s.cfg.MaxInFlight/2) {
		return false
	}
	for _, e := range item.firstPerPort() {
		blocksOtherRoutes := s.cfg.Routed && s.cfg.Port(e.Port).Lasting
		if blocksOtherRoutes || e.due.After(item.Deadline) {
			return true
		}
	}
	return false
}

// finished handles the end of a delivery, and queues its item if it was parked.
func (p *parking) finished(f *flight, o items.Outcome) {
	key := f.Key()
	parkedAs := p.queues.unload(key)
	fate := p.fates.Of(key)
	if fate.GetState() != pb.Fate_INTENDED {
		return
	}
	item := &parkedItem{
		Candidate: items.Candidate{Item: f.Item, Kind: f.Kind, Lane: f.Lane},
		attempts:  o.Attempts, suspensions: fate.GetSuspensions(),
	}
	if f.Kind == items.Awaited {
		// A request continues from the store, which must not bring its next attempt forward.
		if len(o.Attempts) > 0 && p.cfg.Store.Has(key) {
			p.parked[key] = item
		}
		return
	}
	if parkedAs == nil {
		if o.Behind && len(o.Attempts) > 0 { // starting over must not bring a retry forward either
			p.parked[key] = item
		}
		return
	}
	item.entries = parkedAs
	p.parked[key] = item
	for _, e := range parkedAs {
		p.cfg.Watch(e.Port)
		p.queues.change(e.Port).add(e, p.cfg.Now())
	}
	if p.lanes.isLane(item.Lane) {
		p.lanes.hold(item.Lane, key, true)
	}
}

// isParked reports whether an item must not start yet.
func (p *parking) isParked(key string) bool {
	item := p.parked[key]
	if item == nil || item.entries == nil {
		return false
	}
	return item.isCurrent(p.fates.ofAnyNode(key))
}

// reloadParked returns a parked item whose turn has come. Items leave their queues only as they start, so
// that the others stay unread if the port closes again.
func (m *Machine) reloadParked() (items.Candidate, bool) {
	key, ok := m.Queues.nextParked()
	if !ok {
		return items.Candidate{}, false
	}
	lane := m.Parking.parked[key].Lane
	m.requeueParked(key)
	c, ok := m.lanes.take(lane, key)
	c.Reloaded = true
	return c, ok
}

// requeueParked moves a parked item from its ports' queues to its lane.
func (m *Machine) requeueParked(key string) {
	item := m.Parking.parked[key]
	fate := m.Fates.ofAnyNode(key)
	m.Queues.removeParked(item)
	switch {
	case !item.isCurrent(fate):
		m.Parking.unpark(key)
	case item.Kind == items.Listed:
		m.Enqueuer.Enqueue(item.Candidate)
	default:
		m.Store.enqueue(kept.Item{Item: item.Item, Message: fate.GetMessageId()})
	}
}

func (s *queues) removeParked(item *parkedItem) {
	for _, e := range item.entries {
		s.byPort[e.Port].remove(e)
	}
	item.entries = nil
}

// unpark forgets that an item was parked, and returns the attempts that still count.
func (p *parking) unpark(key string) items.AttemptsBySend {
	item := p.parked[key]
	if item == nil {
		return nil
	}
	delete(p.parked, key)
	p.queues.removeParked(item)
	if p.lanes.isLane(item.Lane) {
		p.lanes.hold(item.Lane, key, false)
		p.lanes.holdSuspended(key, p.fates.Of(key), true)
	}
	if !item.isCurrent(p.fates.ofAnyNode(key)) {
		return nil
	}
	return item.attempts
}

// tickParking handles the changes to parked items that no event reports.
func (m *Machine) tickParking() {
	p := m.Parking
	now := m.cfg.Now()
	for key, item := range p.parked {
		if !item.isCurrent(m.Fates.ofAnyNode(key)) {
			p.unpark(key)
		}
		for _, e := range item.entries {
			m.Queues.byPort[e.Port].endDelay(e, now)
		}
	}
	for _, q := range m.Queues.byPort {
		if !m.flights.has(q.reloading) { // it has ended, or a listing has dropped it
			q.reloading = ""
		}
	}
	p.changed = true

	if len(m.Queues.yielded) == 0 {
		p.extraPolls = 0
		return
	}
	mustPark := m.Queues.holdsTooMany() || p.spooling > 0
	needsListing := !p.rereadable && !m.Source.pushed
	if !mustPark || !needsListing {
		return
	}
	if p.extraPolls < ConfirmingListings && !m.schedule.poll.listing {
		// The next poll may be a day away. A repeated one has the limits of the last.
		p.extraPolls++
		m.schedule.poll.interrupted = true
		m.effects.emit(Reschedule{})
	}
}

// WaitingForSpool adjusts the number of deliveries that wait for space in the spool.
func (p *parking) WaitingForSpool(by int) {
	if by > 0 {
		p.ahead.parkFollowers() // they may hold the space that an item before them needs
	}
	p.spooling += by
	p.changed = true
}
