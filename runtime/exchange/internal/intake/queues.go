package intake

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A message that cannot be sent now is an entry in its port's queue, whatever the cause: a retry that is
// not due, or a port that is down, paused or busy. Its send blocks until the queue resumes it.
//
// An item is idle while all its sends wait. It then gives its slot to the next item, if that one could fare
// better. Idle items still hold their content, so their number is limited: parking.go leaves further ones
// at their source, and window.go limits those of a broker.

// queues has a location's portQueues, and tracks the items that have entries in them.
type queues struct {
	cfg     *Config
	emit    func(Effect)
	flights *flights

	byPort map[string]*portQueue
	// changed has the queues that may have a loaded entry to resume, and reloadable those that may
	// have a parked one.
	changed, reloadable map[string]*portQueue
	wakeAt              time.Time // when Wake is due, or zero

	loaded map[string]*loadedItem // by key
	// yielded has the idle items that have given up their slots, and yieldedBytes their size.
	yielded      map[string]*loadedItem
	yieldedBytes int64
	// redirected has the undelivered items that an operator has sent to another port.
	redirected map[string]bool
}

// loadedItem is an item in flight whose sends have used a queue.
type loadedItem struct {
	items.Candidate
	delivery items.Activity
	entries  map[*items.Ticket]*entry
	waiting  map[*entry]bool // the entries that wait or are slow
	idle     bool
	wasIdle  bool
	bytes    int64 // its share of queues.yieldedBytes
	listings int   // since it first yielded
	// overwritten means that the source lists a newer version instead.
	overwritten bool
	// parkedAs is set once the delivery has been told to park, to the entries that replace its own.
	parkedAs []*entry
}

// change returns a port's queue, and has it served after the current event.
func (s *queues) change(port string) *portQueue {
	q := s.byPort[port]
	if q == nil {
		cfg := s.cfg
		q = newPortQueue(cfg.MaxInFlight, func(a *ports.Attempts) ports.Turn { return cfg.Turn(port, a) })
		q.slowLimit = cfg.slowInFlight()
		s.byPort[port] = q
	}
	s.changed[port] = q
	return q
}

// entryOf returns a ticket's entry and item, and creates them if necessary.
func (s *queues) entryOf(t *items.Ticket) (*entry, *loadedItem) {
	item := s.loaded[t.Key]
	if item == nil {
		c := s.flights.byKey[t.Key].Candidate
		item = &loadedItem{Candidate: c, delivery: t.Delivery, entries: map[*items.Ticket]*entry{}, waiting: map[*entry]bool{}}
		s.loaded[t.Key] = item
	}
	if item.entries[t] == nil {
		item.entries[t] = &entry{Ticket: t}
	}
	return item.entries[t], item
}

// BeginSend reports whether a port has room for a limited send. Wait or EndSend must follow.
func (s *queues) BeginSend(t *items.Ticket) bool {
	e, _ := s.entryOf(t)
	q := s.change(t.Port)
	if !q.hasRoom(e) {
		return false
	}
	q.beginSend(e)
	return true
}

// Wait queues a send until its Resume effect. Another Wait, or EndSend, must follow that. EndSend also
// cancels the wait.
func (m *Machine) Wait(t *items.Ticket) {
	e, item := m.Queues.entryOf(t)
	m.cfg.Watch(t.Port)
	q := m.Queues.change(t.Port)
	q.remove(e)
	q.add(e, m.cfg.Now())
	item.waiting[e] = true
	m.Review(t.Key)
}

// SendIsSlow lets a limited send count as waiting, so that a port that hangs cannot take all slots.
func (m *Machine) SendIsSlow(t *items.Ticket) {
	item := m.Queues.loaded[t.Key]
	if item == nil {
		return // the delivery has just ended
	}
	if e := item.entries[t]; e != nil && e.sending && !e.slow {
		m.Queues.byPort[t.Port].slow++
		e.slow = true
		item.waiting[e] = true
		m.Review(t.Key)
	}
}

// EndSend records that a send makes no further attempt.
func (s *queues) EndSend(t *items.Ticket) {
	item := s.loaded[t.Key]
	if item == nil || item.entries[t] == nil {
		return // the send failed just before its first wait
	}
	e := item.entries[t]
	s.change(t.Port).remove(e)
	delete(item.entries, t)
	s.endWait(item, e)
}

// unload removes an item whose delivery has ended, and returns its parkedAs. A resumed send that ended
// before its attempt still has its turn, which would block the port's other messages.
func (s *queues) unload(key string) []*entry {
	item := s.loaded[key]
	if item == nil {
		return nil
	}
	for ticket := range item.entries {
		s.EndSend(ticket)
	}
	delete(s.loaded, key)
	return item.parkedAs
}

// Review handles a change in the items.Activity of a delivery, which may have ended since.
func (m *Machine) Review(key string) {
	item := m.Queues.loaded[key]
	if item == nil {
		return
	}
	if item.delivery.IsHalted() {
		m.Queues.resumeAll(item)
	}
	if !m.Queues.updateIdle(item) {
		return
	}
	m.ahead.parkFollowers()
	m.records.review(key)
	m.Parking.changed = true
	if first := item.firstPerPort()[0]; first.failures == 0 {
		m.noteWaiting(item.Candidate, first.Port)
	}
}

// IsPortFull reports whether another item's limited send would have to wait.
func (s *queues) IsPortFull(port string) bool {
	q := s.byPort[port]
	return q != nil && q.isFull()
}

// serve resumes the sends whose turn has come.
func (s *queues) serve() {
	for port, q := range s.changed {
		delete(s.changed, port)
		now := s.cfg.Now()
		q.advance(now)
		for e := q.nextLoaded(now); e != nil; e = q.nextLoaded(now) {
			s.resume(s.loaded[e.Key], e)
		}
		if q.reclaims > 0 && !q.needsPort() {
			q.reclaims = 0
			s.emit(Reschedule{}) // the source may be paused for this port
		}
		if q.parked.Len() > 0 {
			s.reloadable[port] = q
		}
		s.schedule(q)
	}
}

// nextParked returns the key of a parked item whose turn has come. The caller must remove its entries.
func (s *queues) nextParked() (key string, ok bool) {
	for port, q := range s.reloadable {
		if e := q.nextParked(s.cfg.Now(), s.cfg.Port(port).Unconfirmed); e != nil {
			return e.Key, true
		}
		delete(s.reloadable, port)
		s.schedule(q)
	}
	return "", false
}

// schedule makes sure that Wake runs when a queue needs it.
func (s *queues) schedule(q *portQueue) {
	if at := earlier(s.wakeAt, q.wakeAt); !at.Equal(s.wakeAt) {
		s.wakeAt = at
		s.emit(WakeAt{at})
	}
}

// Wake handles a WakeAt. Its cost does not depend on the number of entries.
func (s *queues) Wake() {
	s.wakeAt = time.Time{}
	for port, q := range s.byPort {
		if q.len() > 0 {
			s.cfg.Watch(port)
			s.changed[port] = q
		}
	}
}

// Recheck handles a change of a watched port.
func (s *queues) Recheck() {
	s.Wake()
	// A port that recovers, or gets other settings, brings retries forward. Parked items are too many
	// for this, and follow at the next tick.
	now := s.cfg.Now()
	for _, item := range s.loaded {
		for e := range item.waiting {
			s.byPort[e.Port].endDelay(e, now)
		}
	}
}

// resumeAll ends the waits of a delivery that is halted.
func (s *queues) resumeAll(item *loadedItem) {
	for e := range item.waiting {
		if !e.slow {
			s.change(e.Port).remove(e)
			s.resume(item, e)
		}
	}
}

func (s *queues) resume(item *loadedItem, e *entry) {
	s.endWait(item, e)
	s.emit(Resume{e.Ticket})
}

func (s *queues) endWait(item *loadedItem, e *entry) {
	delete(item.waiting, e)
	s.updateIdle(item)
}

// updateIdle frees or takes an item's slot. It reports whether the item has just become idle.
func (s *queues) updateIdle(item *loadedItem) bool {
	idle := len(item.waiting) > 0 && len(item.waiting) == item.delivery.Tasks()
	if idle == item.idle {
		return false
	}
	item.idle = idle
	if !idle {
		s.emit(CountActive{1})
		delete(s.yielded, item.Key())
		s.yieldedBytes -= item.bytes
		item.bytes = 0
		return false
	}
	s.emit(CountActive{-1})
	item.wasIdle = true
	if s.couldOthersFareBetter(item) {
		s.yield(item)
	}
	return true
}

// yield gives up an idle item's slot.
func (s *queues) yield(item *loadedItem) {
	size, large := item.delivery.Content()
	if large {
		size = max(size, minLargeBytes)
	}
	item.bytes = size
	s.yieldedBytes += size
	s.yielded[item.Key()] = item
}

// yieldIdle frees the slots of all idle items.
func (s *queues) yieldIdle() {
	for key, item := range s.loaded {
		if item.idle && s.yielded[key] == nil {
			s.yield(item)
		}
	}
}

// trackRedirect follows an item's fate. A redirect gives a location with one port a second one, so the
// items that wait for the first must make room.
func (s *queues) trackRedirect(key string, f *pb.Fate) {
	resumed := f.GetState() == pb.Fate_INTENDED && f.GetSuspensions() > 0
	if !resumed || f.Details().GetBeforeRedirect() == nil {
		delete(s.redirected, key)
		return
	}
	if len(s.redirected) == 0 {
		s.yieldIdle()
	}
	s.redirected[key] = true
}

// couldOthersFareBetter is false if every further item would only wait for the same port.
func (s *queues) couldOthersFareBetter(item *loadedItem) bool {
	otherPorts := s.cfg.SeveralPorts || len(s.redirected) > 0
	if item.waitsForSteps() {
		_, large := item.delivery.Content() // these are never parked, so more of them could fill the spool
		return otherPorts && !large
	}
	if otherPorts {
		return true
	}
	for e := range item.waiting {
		if !slices.Contains(s.cfg.Ports, e.Port) { // a backup or failed_to port, for example
			return true
		}
		delayed := e.in == s.byPort[e.Port].delayed
		suspect := e.failures > 0 && s.cfg.Port(e.Port).Unconfirmed
		if delayed || suspect {
			return true
		}
	}
	return false
}

// firstPerPort returns each port's waiting entry that is due first, ordered by port.
func (item *loadedItem) firstPerPort() []*entry {
	all := slices.SortedFunc(maps.Keys(item.waiting), func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.Port, b.Port), a.due.Compare(b.due), cmp.Compare(a.serial, b.serial))
	})
	return slices.CompactFunc(all, func(a, b *entry) bool { return a.Port == b.Port })
}

// isAnyWaiting reports whether an item in flight has had to wait.
func (s *queues) isAnyWaiting() bool {
	for _, item := range s.loaded {
		if item.wasIdle || len(item.waiting) > 0 {
			return true
		}
	}
	return false
}

// wasIdle reports whether an item in flight has been idle.
func (s *queues) wasIdle(key string) bool { return s.loaded[key] != nil && s.loaded[key].wasIdle }
