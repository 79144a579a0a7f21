package intake

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// fateTable holds the committed fates of a location's items.
type fateTable struct {
	cfg    *Config
	source *sourceState

	byKey  map[string]*knownItem
	counts fateCounts
	// partial has the path hashes of the split items that have unfinished parts, by key.
	partial map[string]uint64
	// lastSent has the newest version of each record that a port may have.
	lastSent map[items.RecordID]*knownItem
}

// knownItem is an item's fate together with this owner's observations of the item.
type knownItem struct {
	fate *pb.Fate
	// inDoubt means that an earlier attempt, perhaps by an earlier owner, may have arrived.
	inDoubt bool
	// unsent means that the ledger shows that no attempt before the current delivery can have
	// arrived unconfirmed.
	unsent bool
	absent int       // number of consecutive complete listings without the item
	since  time.Time // when the fate was committed, or the item was first missing
	// recalled is when the source was last asked to offer the item again.
	recalled time.Time
	recall   recallState
	// removalDeferred means that the source was told to remove the item and will do so in a
	// later batch. This cannot be undone.
	removalDeferred bool
	withdrawing     bool     // see Machine.Withdrawn
	verified        bool     // see Fates.Verified
	metadataHash    uint64   // from the fate or the last listing
	listedMs        int64    // when a listing last had the item while it was suspended
	listed          bool     // the last complete listing has the item
	spare           bool     // the last complete listing has the item, although a node has stored its content
	left            bool     // a complete listing lacked the item after it was delivered
	discarded       bool     // the fate is discarded, or was before it was settled
	repeatNoticed   bool     // a repeat has had a notice since the fate's state last changed
	beforeDiscard   *pb.Fate // the previous fate of a discarded item, if this node has seen it
	overtaken       bool     // a newer version of its record has started before it
	counted         countedAs
	// entry is the listing entry of a suspended item; see rememberEntry.
	entry *adapterpb.Item
}

// isDone reports whether an item only remains to be settled.
func isDone(f *pb.Fate) bool {
	return f.GetState() == pb.Fate_DELIVERED || f.GetState() == pb.Fate_DISCARDED
}

func isUndelivered(f *pb.Fate) bool {
	return f.GetState() == pb.Fate_INTENDED || f.GetState() == pb.Fate_SUSPENDED
}

// Of returns an item's fate, or nil.
func (t *fateTable) Of(key string) *pb.Fate {
	if k := t.byKey[key]; k != nil {
		return k.fate
	}
	return nil
}

// set replaces an item's fate; nil removes the item.
func (t *fateTable) set(key string, f *pb.Fate, inDoubt bool, now time.Time) *knownItem {
	k := t.byKey[key]
	if k == nil {
		k = &knownItem{}
		t.byKey[key] = k
	}
	k.noteState(f.GetState())
	k.overtaken = k.overtaken && isUndelivered(f)
	t.indexLastSent(key, k, f)
	k.fate = f
	k.inDoubt = inDoubt
	k.absent = 0
	k.since = now
	k.unsent = inDoubt && (k.unsent || !f.HasUnconfirmedSend())
	k.removalDeferred = k.removalDeferred && f.GetState() == pb.Fate_DELIVERED
	k.verified = k.verified && f.GetState() == pb.Fate_DELIVERED
	k.left = k.left && f.GetState() == pb.Fate_SETTLED
	k.spare = k.spare && isStoredOriginal(f)
	k.metadataHash = cmp.Or(f.GetLikeness(), k.metadataHash)
	t.indexPartial(key, f)
	t.counts.update(key, k)
	if f == nil {
		delete(t.byKey, key)
	}
	return k
}

// Keys returns the keys of the items whose state matches.
func (t *fateTable) Keys(match func(pb.Fate_State) bool) (keys []string) {
	for key, k := range t.byKey {
		if match(k.fate.GetState()) {
			keys = append(keys, key)
		}
	}
	return keys
}

// SetFate records an item's committed fate; nil removes it.
func (m *Machine) SetFate(key string, f *pb.Fate, inDoubt bool) {
	was := m.Fates.Of(key)
	m.lanes.holdSuspended(key, was, false)
	k := m.Fates.set(key, f, inDoubt, m.cfg.Now())
	m.redeliveries.track(key, f, was == nil)
	m.records.track(key, was, f)
	m.Queues.trackRedirect(key, f)
	m.lanes.holdSuspended(key, f, true)
	if was.GetState() == pb.Fate_SUSPENDED && f.GetState() != pb.Fate_SUSPENDED {
		k.entry = nil
		k.overtaken = k.overtaken || isUndelivered(f) && items.IsOvertaken(was)
		m.adoptReplacement(f)
	}
	if isDecided(k) {
		m.Backlog.remove(key)
	}
	if f.GetState() == pb.Fate_SETTLED {
		m.Expiries.add(key, k)
	}
}

// ApplyCommitted applies a committed change to the fate of an item that is not in flight.
func (m *Machine) ApplyCommitted(change *pb.FateChange) {
	key := change.GetKey()
	if m.cfg.isShared() { // another node may have had the item in the meantime
		m.refresh(key)
		return
	}
	next, err := ledger.NextFate(m.Fates.Of(key), change, m.cfg.Epoch, m.cfg.Now().UnixMilli())
	if err != nil {
		m.cfg.Log.Warn("committed change conflicts with this owner's delivery state", "item", key, "error", err)
		return
	}
	m.SetFate(key, next, false)
}

// ShareSettled replaces a settled fate with the replica's equivalent. A busy location remembers hundreds of
// thousands, and the garbage collector would have to scan each of them twice.
func (t *fateTable) ShareSettled(key string, replica *pb.Fate) {
	k := t.byKey[key]
	if k == nil {
		return
	}
	if k.fate.IsRequest() && !k.fate.HasSameDetails(replica) { // repeats of the request are answered from them
		return
	}
	bothSettled := k.fate.GetState() == pb.Fate_SETTLED && replica.GetState() == pb.Fate_SETTLED
	if bothSettled && k.fate.GetMessageId() == replica.GetMessageId() {
		k.fate = replica
	}
}

// Surrender removes and returns the unfinished fate of an item that the location no longer lists.
func (m *Machine) Surrender(key string) *pb.Fate {
	k := m.Fates.byKey[key]
	missing := k != nil && k.absent > 0
	if !missing || !items.IsMovable(k.fate) {
		return nil
	}
	if m.flights.has(key) || m.cfg.Store.Has(key) {
		return nil
	}
	fate := k.fate
	m.SetFate(key, nil, false)
	return fate
}

func (t *fateTable) isSuspended(key string) bool {
	return t.Of(key).GetState() == pb.Fate_SUSPENDED
}

// Suspended returns the number of suspended items.
func (t *fateTable) Suspended() int { return t.counts.of[countedSuspended] }

// ofAnyNode returns an item's fate, whichever node locked it last, or nil.
func (t *fateTable) ofAnyNode(key string) *pb.Fate {
	if t.cfg.isShared() {
		return t.cfg.View(key).Fate
	}
	return t.Of(key)
}
