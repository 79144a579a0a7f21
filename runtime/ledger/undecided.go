package ledger

import (
	"iter"
	"maps"
	"slices"
	"unique"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Item is a snapshot of an item's fate.
type Item struct {
	// Record and Key identify the fate.
	Record, Key string
	// SinceMs is when the item was suspended or, if it is not suspended, when it was intended.
	SinceMs int64
	// Fate is owned by the ledger and must not be modified.
	Fate *pb.Fate
}

// ItemOf returns the item with the given fate.
func ItemOf(record, key string, f *pb.Fate) Item {
	return Item{Record: record, Key: key, SinceMs: sinceMs(f), Fate: f}
}

func sinceMs(f *pb.Fate) int64 {
	if f.GetState() == pb.Fate_SUSPENDED && f.GetSuspendedAtMs() != 0 {
		return f.GetSuspendedAtMs()
	}
	return f.GetIntendedAtMs()
}

// Tally counts the intended and suspended items of one record.
type Tally struct {
	Intended, Suspended int
}

func (t Tally) plus(f *pb.Fate, by int) Tally {
	switch f.GetState() {
	case pb.Fate_INTENDED:
		t.Intended += by
	case pb.Fate_SUSPENDED:
		t.Suspended += by
	}
	return t
}

// Undecided is a snapshot of the items that are intended, suspended or discarded. It omits
// delivered items, because there can be as many of those as the source keeps.
type Undecided struct {
	byAge   *ageIndex
	kept    *ageIndex        // items whose content is on a node's disk
	tallies map[string]Tally // by record
	// suspended has an index for each record with suspended items.
	suspended map[string]*ageIndex
	// suspendedFor counts the suspended items by pending port.
	suspendedFor map[string]int
}

func newUndecided() Undecided {
	return Undecided{byAge: newAgeIndex(), kept: newAgeIndex(), tallies: map[string]Tally{}, suspended: map[string]*ageIndex{}, suspendedFor: map[string]int{}}
}

// UndecidedOf collects the undecided items of a state.
func UndecidedOf(s *pb.State) Undecided {
	u := newUndecided()
	for record, l := range s.GetLocations() {
		for key, f := range l.GetFates() {
			u.change(record, key, nil, f)
		}
	}
	return u
}

func isUndecided(f *pb.Fate) bool {
	switch f.GetState() {
	case pb.Fate_INTENDED, pb.Fate_SUSPENDED, pb.Fate_DISCARDED:
		return true
	}
	return false
}

// change updates the index when a fate changes from was to is; nil means no fate.
func (u Undecided) change(record, key string, was, is *pb.Fate) {
	if !isUndecided(was) && !isUndecided(is) {
		return
	}
	of := unique.Make(record)
	if isUndecided(was) {
		u.byAge.remove(indexEntry{of, key, was})
		if was.OnlyOn() != "" {
			u.kept.remove(indexEntry{of, key, was})
		}
	}
	if isUndecided(is) {
		u.byAge.add(indexEntry{of, key, is})
		if is.OnlyOn() != "" {
			u.kept.add(indexEntry{of, key, is})
		}
	}
	u.changeSuspended(indexEntry{of, key, was}, indexEntry{of, key, is})
	u.countPorts(was, -1)
	u.countPorts(is, 1)
	before := u.tallies[record]
	switch now := before.plus(was, -1).plus(is, 1); now {
	case before:
	case Tally{}:
		delete(u.tallies, record)
	default:
		u.tallies[record] = now
	}
}

func (u Undecided) changeSuspended(was, is indexEntry) {
	record := is.record.Value()
	if was.fate.GetState() == pb.Fate_SUSPENDED && u.suspended[record] != nil {
		u.suspended[record].remove(was)
		if len(u.suspended[record].chunks) == 0 {
			delete(u.suspended, record)
		}
	}
	if is.fate.GetState() == pb.Fate_SUSPENDED {
		if u.suspended[record] == nil {
			u.suspended[record] = newAgeIndex()
		}
		u.suspended[record].add(is)
	}
}

func (u Undecided) countPorts(f *pb.Fate, by int) {
	if f.GetState() != pb.Fate_SUSPENDED {
		return
	}
	for _, port := range f.GetPending() {
		u.suspendedFor[port] += by
		if u.suspendedFor[port] == 0 {
			delete(u.suspendedFor, port)
		}
	}
}

// SuspendedByPort iterates over the ports that suspended items have not reached, with their numbers.
func (u Undecided) SuspendedByPort() iter.Seq2[string, int] { return maps.All(u.suspendedFor) }

// NewestSuspended returns up to limit suspended items of each record, a record's newest first.
func (u Undecided) NewestSuspended(limit int) (items []Item) {
	for _, record := range slices.Sorted(maps.Keys(u.suspended)) {
		end := len(items) + limit
		for i := range u.suspended[record].newestFirst() {
			if len(items) == end {
				break
			}
			items = append(items, i)
		}
	}
	return items
}

// OldestFirst iterates over the items by age.
func (u Undecided) OldestFirst() iter.Seq[Item] { return u.byAge.oldestFirst() }

// NewestFirst iterates over the items in reverse order of age.
func (u Undecided) NewestFirst() iter.Seq[Item] { return u.byAge.newestFirst() }

// Of returns the counts of one record.
func (u Undecided) Of(record string) Tally { return u.tallies[record] }

// Kept iterates over the items whose content is on a node's disk, the oldest first.
func (u Undecided) Kept() iter.Seq[Item] { return u.kept.oldestFirst() }

// Undecided returns a snapshot of this replica's undecided items. Taking it is cheap even for
// very many items, and iterating over it does not block the ledger.
func (l *Ledger) Undecided() Undecided { return l.fsm.undecided() }

// Tally returns the counts of one record's undecided items.
func (l *Ledger) Tally(record string) Tally { return l.fsm.tally(record) }

func (f *fsm) tally(record string) Tally {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.machine.undecided.Of(record)
}

func (f *fsm) undecided() Undecided {
	f.mu.Lock()
	defer f.mu.Unlock()
	u := f.machine.undecided
	suspended := make(map[string]*ageIndex, len(u.suspended))
	for record, index := range u.suspended {
		suspended[record] = index.clone()
	}
	return Undecided{byAge: u.byAge.clone(), kept: u.kept.clone(), tallies: maps.Clone(u.tallies), suspended: suspended, suspendedFor: maps.Clone(u.suspendedFor)}
}

// Fates iterates over all fates of a record in unspecified order. The ledger keeps applying
// commands, so a fate that changes during the iteration is returned in either its old or its new
// form. The fates must not be modified.
func (l *Ledger) Fates(record string) iter.Seq2[string, *pb.Fate] { return l.fsm.fates(record) }

func (f *fsm) fates(record string) iter.Seq2[string, *pb.Fate] {
	return func(yield func(string, *pb.Fate) bool) {
		page := make([]Item, 0, fatesPerBatch)
		// give passes the page to the caller without holding the lock.
		give := func() bool {
			f.mu.RUnlock()
			defer f.mu.RLock()
			for _, i := range page {
				if !yield(i.Key, i.Fate) {
					return false
				}
			}
			page = page[:0]
			return true
		}
		f.mu.RLock()
		defer f.mu.RUnlock()
		for key, fate := range f.machine.State().GetLocations()[record].GetFates() {
			page = append(page, Item{Key: key, Fate: fate})
			if len(page) == fatesPerBatch && !give() {
				return
			}
		}
		give()
	}
}
