package intake

import (
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A broker's message without an ID gets a new key with every delivery; see package oncekey. Equal
// content does not prove that two messages are the same, so a redelivery is always delivered as a new
// item. Two rules keep it from being a silent duplicate:
//
//   - An item that the broker has reclaimed is not sent to any further port.
//   - The earlier items that a redelivery may repeat are its originals. It waits until they have ended,
//     and is a possible duplicate at each port that they may have reached.
//
// An original is never offered again, so its fate is only evidence. It is forgotten if no port has the
// message, if a redelivery has taken its place, or if none has come for a long time.

// redeliveryWait is how long a location must have been receiving normally before it stops expecting
// the redelivery of an item that is older than PushedGrace.
const redeliveryWait = time.Hour

// redeliveries tracks the items without an ID that may come back under another key.
type redeliveries struct {
	// expected has the keys of these items, by fingerprint.
	expected map[string]map[string]bool
	// replaced has the originals whose place a redelivery has taken.
	replaced map[string]bool
}

// expect records that an item may be redelivered. It ignores items with a stable key.
func (r *redeliveries) expect(key string) {
	fingerprint, ok := oncekey.Parse(key)
	if !ok {
		return
	}
	if r.expected[fingerprint] == nil {
		r.expected[fingerprint] = map[string]bool{}
	}
	r.expected[fingerprint][key] = true
}

// forget reverses expect.
func (r *redeliveries) forget(key string) {
	fingerprint, ok := oncekey.Parse(key)
	if !ok {
		return
	}
	delete(r.expected[fingerprint], key)
	if len(r.expected[fingerprint]) == 0 {
		delete(r.expected, fingerprint)
	}
}

// expectRedeliveries handles the end of a connection. It includes settled items, because a broker that
// crashes loses its latest acknowledgments.
func (m *Machine) expectRedeliveries() {
	for key := range m.fates.byKey {
		m.redeliveries.expect(key)
	}
	for key := range m.flights.byKey {
		m.redeliveries.expect(key)
	}
}

// reclaimed handles an item without an ID that its broker has taken back.
func (m *Machine) reclaimed(key string) {
	m.waiting.remove(func(c items.Candidate) bool { return c.Key() == key })
	delete(m.flights.reoffered, key)
	m.backlog.remove(key)
	// A blocked offer stays, because it pauses the location; see outageHold.
	for _, offers := range []map[string]items.Candidate{m.sharing.locking, m.sharing.blocked} {
		if c, ok := offers[key]; ok {
			c.Reclaimed = true
			offers[key] = c
		}
	}
	if f := m.flights.byKey[key]; f != nil {
		f.Reclaimed = true
		m.redeliveries.expect(key)
		m.emit(Reclaim{key})
	}
}

// reclaimAll handles the end of a handler, whose messages have returned to the broker.
func (m *Machine) reclaimAll() {
	for key, f := range m.flights.byKey {
		if oncekey.Is(key) && !f.Recalled {
			m.reclaimed(key)
		}
	}
	m.expectRedeliveries()
}

// SetLookalikes gives an offer that is being locked the keys of the replica's fates that have its
// fingerprint. Other nodes may keep them.
func (m *Machine) SetLookalikes(key string, lookalikes []string) {
	c := m.sharing.locking[key]
	c.Lookalikes = lookalikes
	m.sharing.locking[key] = c
}

// originalsOf returns the keys of the items that an offer may repeat, oldest first.
func (m *Machine) originalsOf(c items.Candidate) (keys []string) {
	if !c.MayRepeat {
		return nil
	}
	fingerprint, _ := oncekey.Parse(c.Key())
	keys = slices.AppendSeq(keys, maps.Keys(m.redeliveries.expected[fingerprint]))
	for key := range m.redeliveries.expected[""] { // an older adapter's item may have had any content
		if state := m.fates.of(key).GetState(); state == pb.Fate_INTENDED || state == pb.Fate_DELIVERED {
			keys = append(keys, key)
		}
	}
	for _, key := range c.Lookalikes {
		if m.isExpectedFromOtherNode(key) {
			keys = append(keys, key)
		}
	}
	keys = slices.DeleteFunc(keys, func(key string) bool { return key == c.Key() || m.redeliveries.replaced[key] })
	slices.Sort(keys)
	return keys
}

// isExpectedFromOtherNode reports whether an item that this node does not track may be redelivered.
func (m *Machine) isExpectedFromOtherNode(key string) bool {
	if m.fates.of(key) != nil || m.flights.has(key) {
		return false
	}
	f := m.anyFate(key)
	if f.GetState() == pb.Fate_SETTLED {
		return m.source.mayRedeliver(time.UnixMilli(f.GetIntendedAtMs()), m.cfg.Now())
	}
	return f != nil
}

// deferRedelivery holds back an offer without an ID that cannot start yet, and reports whether it did.
func (m *Machine) deferRedelivery(c items.Candidate, originals []string) bool {
	switch key := c.Key(); {
	case c.Reclaimed:
	case m.expiries.forgetting[key] && oncekey.Is(key): // that commit could erase a new intent
		m.emit(Send{items.Verdict(m.cfg.Name, key, adapterpb.Verdict_VERDICT_RETRY, "", nil)})
	case slices.ContainsFunc(originals, m.flights.has):
		m.flights.reoffered[key] = c
	case m.isAnyLocked(originals):
		m.block(c)
	default:
		return false
	}
	return true
}

// isAnyLocked reports whether another node is working on one of the items.
func (m *Machine) isAnyLocked(keys []string) bool {
	return m.isShared() && slices.ContainsFunc(keys, func(key string) bool { return m.cfg.View(key).Unavailable })
}

// finishedWithoutID handles the end of a delivery whose item has no ID.
func (m *Machine) finishedWithoutID(f *flight, o items.Outcome) {
	key := f.Key()
	if o.Delivered {
		m.replaceOriginal(f, func(*pb.Fate) bool { return true })
	}
	if f.Reclaimed {
		m.backlog.remove(key)
	}
	// The keys sort in the order of their offers.
	for _, waiting := range slices.Sorted(maps.Keys(m.flights.reoffered)) {
		c := m.flights.reoffered[waiting]
		if c.MayRepeat && !slices.ContainsFunc(m.originalsOf(c), m.flights.has) {
			m.resumeOffer(waiting)
		}
	}
	if m.fates.of(key) == nil {
		m.redeliveries.forget(key)
	} else if !o.Confirmed {
		m.redeliveries.expect(key)
	}
}

// trackRedelivery handles a change to an item's fate. inherited means that the table lacked the item.
func (m *Machine) trackRedelivery(key string, fate *pb.Fate, inherited bool) {
	switch f := m.flights.byKey[key]; {
	case f != nil:
		m.replaceOriginal(f, func(original *pb.Fate) bool { return items.Covers(fate, original) })
	case fate == nil:
		m.redeliveries.forget(key)
	case inherited:
		m.redeliveries.expect(key)
	}
}

// replaceOriginal lets a redelivery take the place of the first original that it covers. It replaces
// only one, because the others may be different messages whose redeliveries are still to come.
func (m *Machine) replaceOriginal(f *flight, covers func(original *pb.Fate) bool) {
	for _, key := range f.originals {
		fate := m.anyFate(key)
		unreplaced := items.IsOrphan(key, fate) && items.MayHaveArrived(fate) && !m.redeliveries.replaced[key]
		if !unreplaced || !covers(fate) {
			continue
		}
		f.originals = nil
		m.redeliveries.replaced[key] = true
		if m.fates.of(key) == nil {
			m.emit(Inherit{key})
		}
		return
	}
}

// isObsolete reports whether the fate of an idle item without an ID is no longer needed as evidence.
func (m *Machine) isObsolete(key string, f *pb.Fate, now time.Time) bool {
	if !items.MayHaveArrived(f) || m.redeliveries.replaced[key] {
		return true
	}
	old := now.Sub(time.UnixMilli(f.GetIntendedAtMs())) >= PushedGrace
	receiving := now.Sub(m.source.stalled) >= redeliveryWait && m.waiting.held(m.isSuspended) == 0
	return old && receiving
}

// pruneReplaced drops the originals that have been forgotten.
func (m *Machine) pruneReplaced() {
	maps.DeleteFunc(m.redeliveries.replaced, func(key string, _ bool) bool { return m.anyFate(key) == nil })
}
