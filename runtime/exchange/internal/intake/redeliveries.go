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
	cfg     *Config
	emit    func(Effect)
	source  *sourceState
	backlog *backlog
	lanes   *lanes
	fates   *fateTable
	flights *flights
	records *records
	sharing *sharing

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

// expectAll handles the end of a connection. It includes settled items, because a broker that
// crashes loses its latest acknowledgments.
func (r *redeliveries) expectAll() {
	for key := range r.fates.byKey {
		r.expect(key)
	}
	for key := range r.flights.byKey {
		r.expect(key)
	}
}

// reclaimed handles an item without an ID that its broker has taken back.
func (r *redeliveries) reclaimed(key string) {
	r.records.abandon(key)
	r.lanes.remove(func(c items.Candidate) bool { return c.Key() == key })
	delete(r.flights.reoffered, key)
	r.backlog.remove(key)
	// A blocked offer stays, because it pauses the location; see outageHold.
	for _, offers := range []map[string]items.Candidate{r.sharing.locking, r.sharing.blocked} {
		if c, ok := offers[key]; ok {
			c.Reclaimed = true
			offers[key] = c
		}
	}
	if f := r.flights.byKey[key]; f != nil {
		f.Reclaimed = true
		r.expect(key)
		r.emit(Reclaim{key})
	}
}

// reclaimAll handles the end of a handler, whose messages have returned to the broker.
func (r *redeliveries) reclaimAll() {
	for key, f := range r.flights.byKey {
		if oncekey.Is(key) && !f.Recalled {
			r.reclaimed(key)
		}
	}
	r.expectAll()
}

// originalsOf returns the keys of the items that an offer may repeat, oldest first.
func (r *redeliveries) originalsOf(c items.Candidate) (keys []string) {
	if !c.MayRepeat {
		return nil
	}
	fingerprint, _ := oncekey.Parse(c.Key())
	keys = slices.AppendSeq(keys, maps.Keys(r.expected[fingerprint]))
	for key := range r.expected[""] { // an older adapter's item may have had any content
		if state := r.fates.Of(key).GetState(); state == pb.Fate_INTENDED || state == pb.Fate_DELIVERED {
			keys = append(keys, key)
		}
	}
	for _, key := range c.Lookalikes {
		if r.isExpectedFromOtherNode(key) {
			keys = append(keys, key)
		}
	}
	keys = slices.DeleteFunc(keys, func(key string) bool { return key == c.Key() || r.replaced[key] })
	slices.Sort(keys)
	return keys
}

// isExpectedFromOtherNode reports whether an item that this node does not track may be redelivered.
func (r *redeliveries) isExpectedFromOtherNode(key string) bool {
	if r.fates.Of(key) != nil || r.flights.has(key) {
		return false
	}
	f := r.fates.ofAnyNode(key)
	if f.GetState() == pb.Fate_SETTLED {
		return r.source.mayRedeliver(time.UnixMilli(f.GetIntendedAtMs()), r.cfg.Now())
	}
	return f != nil
}

// deferRedelivery holds back an offer that cannot start yet, and reports whether it did.
func (m *Machine) deferRedelivery(job items.Job, originals []string) bool {
	c := job.Candidate
	key := c.Key()
	mayBeNew := oncekey.Is(key) || job.Action == items.ReplaceItem || c.Replays != ""
	switch {
	case c.Reclaimed:
	case m.Expiries.forgetting[key] && mayBeNew: // that commit could erase a new intent
		m.effects.emit(Send{items.Verdict(m.cfg.Name, key, adapterpb.Verdict_VERDICT_RETRY, "", nil)})
	case slices.ContainsFunc(originals, m.flights.has):
		m.flights.reoffered[key] = c
	case m.Sharing.isAnyLocked(originals):
		m.Sharing.block(c)
	default:
		return false
	}
	return true
}

// finished handles the end of a delivery whose item has no ID.
func (r *redeliveries) finished(f *flight, o items.Outcome) {
	key := f.Key()
	if o.Delivered {
		r.replaceOriginal(f, func(*pb.Fate) bool { return true })
	}
	if f.Reclaimed {
		r.backlog.remove(key)
	}
	// The keys sort in the order of their offers.
	for _, waiting := range slices.Sorted(maps.Keys(r.flights.reoffered)) {
		c := r.flights.reoffered[waiting]
		if c.MayRepeat && !slices.ContainsFunc(r.originalsOf(c), r.flights.has) {
			r.flights.resumeOffer(waiting)
		}
	}
	if r.fates.Of(key) == nil {
		r.forget(key)
	} else if !o.Confirmed {
		r.expect(key)
	}
}

// track handles a change to an item's fate. inherited means that the table lacked the item.
func (r *redeliveries) track(key string, fate *pb.Fate, inherited bool) {
	switch f := r.flights.byKey[key]; {
	case f != nil:
		r.replaceOriginal(f, func(original *pb.Fate) bool { return items.Covers(fate, original) })
	case fate == nil:
		r.forget(key)
	case inherited:
		r.expect(key)
	}
}

// replaceOriginal lets a redelivery take the place of the first original that it covers. It replaces
// only one, because the others may be different messages whose redeliveries are still to come.
func (r *redeliveries) replaceOriginal(f *flight, covers func(original *pb.Fate) bool) {
	for _, key := range f.originals {
		fate := r.fates.ofAnyNode(key)
		unreplaced := items.IsOrphan(key, fate) && items.MayHaveArrived(fate) && !r.replaced[key]
		if !unreplaced || !covers(fate) {
			continue
		}
		f.originals = nil
		r.replaced[key] = true
		if r.fates.Of(key) == nil {
			r.emit(Inherit{key})
		}
		return
	}
}

// isObsolete reports whether the fate of an idle item without an ID is no longer needed as evidence.
func (r *redeliveries) isObsolete(key string, f *pb.Fate, now time.Time) bool {
	if !items.MayHaveArrived(f) || r.replaced[key] {
		return true
	}
	old := now.Sub(time.UnixMilli(f.GetIntendedAtMs())) >= PushedGrace
	receiving := now.Sub(r.source.stalled) >= redeliveryWait && r.lanes.held(r.fates.isSuspended) == 0
	return old && receiving
}

// pruneReplaced drops the originals that have been forgotten.
func (r *redeliveries) pruneReplaced() {
	maps.DeleteFunc(r.replaced, func(key string, _ bool) bool { return r.fates.ofAnyNode(key) == nil })
}
