package intake

import (
	"cmp"
	"math"
	"time"

	"github.com/google/btree"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// portQueue holds a location's messages that wait for one port, and decides which of them goes next.
type portQueue struct {
	limit int // of the items in sending
	turn  func(*ports.Attempts) ports.Turn

	// An entry is in delayed until its retry is due. It then waits for the port: in loaded if its
	// content is on this node, and in parked if that must be read again.
	delayed, loaded, parked *entries
	serial                  uint64
	wakeAt                  time.Time // when time alone may let an entry go, or zero

	parkedItems int // the entries without content, delayed or not

	// sending counts the limited sends in progress, by item key.
	sending map[string]int
	// slow counts the slow ones among them. While there are any, slowLimit replaces limit.
	slow, slowLimit int
	// While the port is down, trial is the entry that was resumed to try it, and reloading the key of
	// the parked item that is being read for that purpose.
	trial     *entry
	reloading string
	trials    int
	// reclaims is how often a broker has taken its messages back while they waited for the port.
	reclaims int
}

type entries = btree.BTreeG[*entry]

// entry is one message in a portQueue.
type entry struct {
	*items.Ticket
	in *entries // nil unless the message waits
	// These order the entry, and do not change while it waits.
	due      time.Time
	rank     int // the attempts that it has used, or the maximum if an operator wants it sent
	failures int
	serial   uint64
	// sending means that portQueue.sending counts it, and slow that its attempt is taking long.
	sending, slow bool
}

func newPortQueue(limit int, turn func(*ports.Attempts) ports.Turn) *portQueue {
	const degree = 16
	soonestFirst := func(a, b *entry) bool {
		return cmp.Or(a.due.Compare(b.due), cmp.Compare(a.serial, b.serial)) < 0
	}
	retriesFirst := func(a, b *entry) bool {
		return cmp.Or(cmp.Compare(b.rank, a.rank), cmp.Compare(b.failures, a.failures), cmp.Compare(a.serial, b.serial)) < 0
	}
	return &portQueue{
		limit: limit, slowLimit: limit, turn: turn, sending: map[string]int{},
		delayed: btree.NewG(degree, soonestFirst),
		loaded:  btree.NewG(degree, retriesFirst),
		parked:  btree.NewG(degree, retriesFirst),
	}
}

// add makes an entry wait. It must not be in the queue.
func (q *portQueue) add(e *entry, now time.Time) {
	q.serial++
	e.serial = q.serial
	e.due = e.Attempts.Due()
	e.failures = e.Attempts.Failures()
	e.rank = e.Attempts.Counted()
	if e.Attempts.IsUrgent() {
		e.rank = math.MaxInt
	}
	switch {
	case e.due.After(now):
		e.in = q.delayed
	case e.Delivery == nil:
		e.in = q.parked
	default:
		e.in = q.loaded
	}
	e.in.ReplaceOrInsert(e)
	if e.Delivery == nil {
		q.parkedItems++
	}
	if q.reloading == e.Key {
		q.reloading = ""
	}
}

// remove ends an entry's wait or its turn.
func (q *portQueue) remove(e *entry) {
	if e.in != nil {
		e.in.Delete(e)
		e.in = nil
		if e.Delivery == nil {
			q.parkedItems--
		}
	}
	if e.sending {
		q.sending[e.Key]--
		if q.sending[e.Key] == 0 {
			delete(q.sending, e.Key)
		}
	}
	if e.slow {
		q.slow--
	}
	e.sending = false
	e.slow = false
	if q.trial == e {
		q.trial = nil
	}
}

// hasRoom reports whether the location's share of the port allows a send. An item's parts count as one.
func (q *portQueue) hasRoom(e *entry) bool {
	counted := q.sending[e.Key] > 0
	exempt := counted || !e.Limited
	return exempt || !q.isFull()
}

func (q *portQueue) isFull() bool {
	if q.slow > 0 {
		return len(q.sending) >= q.slowLimit
	}
	return len(q.sending) >= q.limit
}

func (q *portQueue) beginSend(e *entry) {
	if e.Limited && !e.sending {
		e.sending = true
		q.sending[e.Key]++
	}
}

// endDelay lets an entry wait for the port if its retry is due, and reports whether it did.
func (q *portQueue) endDelay(e *entry, now time.Time) bool {
	if e.in != q.delayed || e.Attempts.Due().After(now) {
		return false
	}
	q.remove(e)
	q.add(e, now)
	return true
}

// advance ends the delays that are over, and resets wakeAt.
func (q *portQueue) advance(now time.Time) {
	q.wakeAt = time.Time{}
	for q.delayed.Len() > 0 {
		e, _ := q.delayed.Min()
		if !q.endDelay(e, now) {
			q.wakeAt = e.due
			return
		}
	}
}

// nextLoaded removes and returns an entry that has its content and may continue, or nil.
func (q *portQueue) nextLoaded(now time.Time) *entry {
	e, trial := q.choose(q.loaded, now)
	if e == nil {
		return nil
	}
	if trial && q.trial != nil {
		return nil
	}
	q.remove(e)
	q.beginSend(e)
	if trial {
		q.trial = e
		q.trials++
	}
	return e
}

// nextParked returns an entry whose item is worth reading again, or nil. unconfirmed means that the
// port is down, but might take a different message.
func (q *portQueue) nextParked(now time.Time, unconfirmed bool) *entry {
	e, trial := q.choose(q.parked, now)
	if !trial {
		return e
	}
	if q.reloading != "" || q.trial != nil {
		return nil
	}
	if rival, ok := q.loaded.Max(); ok {
		betterTrial := unconfirmed && e.failures < rival.failures
		if !betterTrial {
			return nil
		}
	}
	q.reloading = e.Key
	q.trials++
	return e
}

// choose returns the entry whose turn has come, or nil. trial means that the port is down.
func (q *portQueue) choose(from *entries, now time.Time) (_ *entry, trial bool) {
	e, ok := from.Min()
	if !ok {
		return nil, false
	}
	turn := q.ask(e, now)
	if turn.Wait > 0 || turn.Trial {
		e = q.bestTrial(from)
		turn = q.ask(e, now)
	}
	if turn.Wait > 0 {
		return nil, false
	}
	if turn.Err == nil && !q.hasRoom(e) {
		return nil, false
	}
	return e, turn.Trial
}

// ask returns an entry's turn at the port, and notes when to ask again.
func (q *portQueue) ask(e *entry, now time.Time) ports.Turn {
	turn := q.turn(e.Attempts)
	if turn.Wait > 0 {
		q.wakeAt = earlier(q.wakeAt, now.Add(turn.Wait))
	}
	return turn
}

// bestTrial prefers the messages that have failed least, so that bad ones cannot keep a port down. The
// newest and the oldest of them take turns, because bad messages tend to come together.
func (q *portQueue) bestTrial(from *entries) *entry {
	best, _ := from.Max()
	if q.trials%2 == 1 {
		from.AscendGreaterOrEqual(&entry{rank: best.rank, failures: best.failures}, func(oldest *entry) bool {
			best = oldest
			return false
		})
	}
	return best
}

// needsPort reports whether a message with content waits for nothing but the port.
func (q *portQueue) needsPort() bool { return q.loaded.Len() > 0 || q.trial != nil }

func (q *portQueue) len() int { return q.delayed.Len() + q.loaded.Len() + q.parked.Len() }

// earlier returns the earlier of two times. The zero time means never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || b.IsZero() {
		return cmp.Or(a, b)
	}
	if b.Before(a) {
		return b
	}
	return a
}
