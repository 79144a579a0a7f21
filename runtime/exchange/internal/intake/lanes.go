package intake

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// lanes queues candidates in source order. Each lane has at most one
// item in flight. While a lane is held, only the items that hold it may proceed.
type lanes struct {
	cfg *Config

	unordered []items.Candidate // the candidates without a lane
	byKey     map[string]*lane
	holding   map[string]*lane // lanes that are held
	ready     []*lane          // lanes whose next candidate may be taken
}

type lane struct {
	key        string
	candidates []items.Candidate
	busy       bool
	holders    map[string]bool // keys of the items that hold the lane
	queued     bool
}

// isReady reports whether the lane's next candidate may be taken.
func (l *lane) isReady() bool {
	if l.busy || len(l.candidates) == 0 {
		return false
	}
	return len(l.holders) == 0 || l.holders[l.candidates[0].Key()]
}

// pop removes the lane's next candidate, which occupies the lane until it is done.
func (l *lane) pop() items.Candidate {
	c := l.candidates[0]
	l.candidates = l.candidates[1:]
	l.busy = true
	return c
}

// isLane reports whether the candidates with this key stay in order.
func (q *lanes) isLane(key string) bool { return q.cfg.Ordered || key != "" }

func (q *lanes) add(c items.Candidate) {
	if !q.isLane(c.Lane) {
		q.unordered = append(q.unordered, c)
		return
	}
	l := q.lane(c.Lane)
	if l.holders[c.Key()] {
		l.candidates = slices.Insert(l.candidates, 0, c)
	} else {
		l.candidates = append(l.candidates, c)
	}
	q.enqueue(l)
}

// putBack returns a candidate that next has taken, and frees its lane. A broker's message gets its old
// position, because newer ones could fill every slot with acknowledgments that wait for it.
func (q *lanes) putBack(c items.Candidate) {
	if c.Kind != items.Pushed || q.isLane(c.Lane) {
		q.add(c)
		q.moveToFront(c.Lane, c.Key())
		q.done(c.Lane)
		return
	}
	at := slices.IndexFunc(q.unordered, func(other items.Candidate) bool { return other.Serial == 0 || other.Serial > c.Serial })
	if at < 0 {
		at = len(q.unordered)
	}
	q.unordered = slices.Insert(q.unordered, at, c)
}

// moveToFront moves a lane's last candidate to its front, if it is the given item.
func (q *lanes) moveToFront(lane, key string) {
	if l := q.byKey[lane]; l != nil {
		if last := len(l.candidates) - 1; last > 0 && l.candidates[last].Key() == key {
			l.candidates = slices.Concat(l.candidates[last:], l.candidates[:last])
		}
	}
}

// mayHaveNext is a quick test that is false only if next would find nothing.
func (q *lanes) mayHaveNext() bool { return len(q.unordered)+len(q.ready) > 0 }

// next removes and returns the first candidate that may proceed.
func (q *lanes) next() (c items.Candidate, ok bool) {
	if len(q.unordered) > 0 {
		c = q.unordered[0]
		q.unordered[0] = items.Candidate{}
		if len(q.unordered) == 1 {
			q.unordered = q.unordered[:0] // a broker's offers pass one by one, so keep the space
		} else {
			q.unordered = q.unordered[1:]
		}
		return c, true
	}
	for len(q.ready) > 0 {
		l := q.ready[0]
		q.ready = q.ready[1:]
		l.queued = false
		if l.isReady() {
			return l.pop(), true
		}
	}
	return c, false
}

// nextResponse is next for a drain. Responses pass the other candidates, which stay queued.
func (q *lanes) nextResponse() (c items.Candidate, ok bool) {
	if c, ok = cutResponse(&q.unordered); ok {
		return c, true
	}
	for _, l := range q.ready {
		if l.busy || len(l.holders) > 0 {
			continue
		}
		if c, ok = cutResponse(&l.candidates); ok {
			l.busy = true
			return c, true
		}
	}
	return c, false
}

// cutResponse removes and returns the first response of a queue.
func cutResponse(queue *[]items.Candidate) (items.Candidate, bool) {
	for i, c := range *queue {
		if c.IsResponse() {
			*queue = slices.Delete(*queue, i, i+1)
			return c, true
		}
	}
	return items.Candidate{}, false
}

// take is next for a candidate that has just been added. It passes all others except those of its lane.
func (q *lanes) take(lane, key string) (c items.Candidate, ok bool) {
	if last := len(q.unordered) - 1; last >= 0 && q.unordered[last].Key() == key {
		c = q.unordered[last]
		q.unordered = slices.Delete(q.unordered, last, last+1)
		return c, true
	}
	if l := q.byKey[lane]; l != nil && l.isReady() {
		return l.pop(), true
	}
	return c, false
}

// peek returns the candidate at a position in the only lane, unless that is held.
func (q *lanes) peek(i int) (c items.Candidate, ok bool) {
	l := q.byKey[""]
	open := l != nil && len(l.holders) == 0
	if open && i < len(l.candidates) {
		return l.candidates[i], true
	}
	return c, false
}

// done frees the lane for its next candidate.
func (q *lanes) done(key string) {
	if !q.isLane(key) {
		return
	}
	l := q.lane(key)
	l.busy = false
	q.enqueue(l)
}

// hold adds an item to a lane's holders, or removes it if on is false.
func (q *lanes) hold(lane, key string, on bool) {
	l := q.lane(lane)
	if on {
		l.holders[key] = true
	} else {
		delete(l.holders, key)
	}
	if len(l.holders) > 0 {
		q.holding[lane] = l
	} else {
		delete(q.holding, lane)
	}
	q.enqueue(l)
}

// holderOf returns the key of an item that blocks the given item in its lane, or "".
func (q *lanes) holderOf(lane, key string) (holder string) {
	if l := q.byKey[lane]; l != nil && !l.holders[key] {
		for other := range l.holders {
			if holder == "" || other < holder {
				holder = other
			}
		}
	}
	return holder
}

// held returns the number of candidates that wait behind a holder that counts.
func (q *lanes) held(counts func(key string) bool) (n int) {
	for _, l := range q.holding {
		for key := range l.holders {
			if counts(key) {
				n += len(l.candidates)
				break
			}
		}
	}
	return n
}

// isEmpty reports whether no candidate is queued.
func (q *lanes) isEmpty() bool {
	for _, l := range q.byKey {
		if len(l.candidates) > 0 {
			return false
		}
	}
	return len(q.unordered) == 0
}

// keys returns the keys of the queued candidates.
func (q *lanes) keys() map[string]bool {
	keys := map[string]bool{}
	for _, c := range q.unordered {
		keys[c.Key()] = true
	}
	for _, l := range q.byKey {
		for _, c := range l.candidates {
			keys[c.Key()] = true
		}
	}
	return keys
}

// remove removes the candidates that match.
func (q *lanes) remove(match func(items.Candidate) bool) {
	q.unordered = slices.DeleteFunc(q.unordered, match)
	for _, l := range q.byKey {
		l.candidates = slices.DeleteFunc(l.candidates, match)
		q.enqueue(l)
	}
}

// clear removes all candidates, because the source has sent a new listing.
func (q *lanes) clear() {
	q.unordered = nil
	q.ready = nil
	for key, l := range q.byKey {
		l.candidates = nil
		l.queued = false
		q.drop(key, l)
	}
}

func (q *lanes) lane(key string) *lane {
	l := q.byKey[key]
	if l == nil {
		l = &lane{key: key, holders: map[string]bool{}}
		q.byKey[key] = l
	}
	return l
}

func (q *lanes) enqueue(l *lane) {
	if l.isReady() && !l.queued {
		l.queued = true
		q.ready = append(q.ready, l)
	}
	q.drop(l.key, l)
}

// drop removes an empty lane.
func (q *lanes) drop(key string, l *lane) {
	inUse := l.busy || l.queued
	empty := len(l.holders) == 0 && len(l.candidates) == 0
	if empty && !inUse {
		delete(q.byKey, key)
	}
}

// holdSuspended makes an item block its lane from its suspension until it is resumed and delivered. If on
// is false, it unblocks the lane.
func (q *lanes) holdSuspended(key string, f *pb.Fate, on bool) {
	if !q.cfg.Ordered {
		return
	}
	resumed := f.GetState() == pb.Fate_INTENDED && f.GetRecall()
	failed := resumed || f.GetState() == pb.Fate_SUSPENDED
	if failed && (q.cfg.Hold || items.AwaitsAny(f, q.cfg.HoldFor)) {
		lane, _ := items.OrderOf(f)
		q.hold(lane, key, on)
	}
}
