package intake

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// SourceItem is an item at the source of a location that is held after a restore.
type SourceItem struct {
	Key, Name    string
	Size         int64
	MetadataHash uint64
	// HeldBack is true if the item is not yet stable, and Unopened if its parts are not yet known.
	StaysAtSource, HeldBack, Unopened bool
	// InFlight means that the item was in flight when the backup was taken. Undecided sets it.
	InFlight bool
	// Entry is the item as it was listed.
	Entry *adapterpb.Item
}

func appendSurvey(all []SourceItem, l *adapterpb.Listing) []SourceItem {
	for i, item := range slices.Concat(l.GetItems(), l.GetHeldBack()) {
		s := SourceItem{
			Key: item.GetKey(), Name: items.Name(item), Size: item.GetSize(), Entry: item,
			StaysAtSource: item.GetKept(), HeldBack: i >= len(l.GetItems()), Unopened: item.GetUnopened(),
		}
		if s.StaysAtSource {
			s.MetadataHash = items.MetadataHash(item)
		}
		all = append(all, s)
	}
	return all
}

// Undecided returns the items affected by a release: listed items that the ledger does not know, and
// all items that were in flight when the backup was taken.
func (t *fateTable) Undecided(listed []SourceItem) (undecided []SourceItem) {
	inFlight := map[string]bool{}
	for key, k := range t.byKey {
		if k.fate.GetState() == pb.Fate_INTENDED {
			inFlight[key] = true
		}
	}
	for _, item := range listed {
		item.InFlight = inFlight[item.Key]
		affected := item.InFlight || t.ofAnyNode(item.Key) == nil
		if affected && !item.Unopened {
			undecided = append(undecided, item)
		}
		delete(inFlight, item.Key)
	}
	for key := range inFlight {
		undecided = append(undecided, SourceItem{Key: key, Name: key, Size: -1, InFlight: true, Entry: &adapterpb.Item{Key: key}})
	}
	return undecided
}

// CountDecided returns the number of listed items that a release does not affect.
func (t *fateTable) CountDecided(listed []SourceItem) (n int) {
	for _, item := range listed {
		if f := t.ofAnyNode(item.Key); f != nil && f.GetState() != pb.Fate_INTENDED {
			n++
		}
	}
	return n
}

// IsReady reports whether the location has a handler that reports no problem.
func (m *Machine) IsReady() bool { return m.Source.attached && m.Progress.lastError == "" }

// JobFor returns the job for an item that a release suspends. It is false if the item is already decided.
func (m *Machine) JobFor(item *adapterpb.Item) (items.Job, bool) {
	job := items.Job{Candidate: items.Candidate{Item: item}, Fate: m.Fates.ofAnyNode(item.GetKey())}
	job.Record = m.records.recordOf(job.Candidate)
	if m.cfg.Ordered && m.cfg.Lane != nil {
		job.Lane, _ = m.cfg.Lane(items.Properties(m.cfg.Name, item)) // see Enqueue
	}
	job.InGap = job.Fate == nil
	undecided := job.Fate == nil || job.Fate.GetState() == pb.Fate_INTENDED
	return job, undecided && m.Holds.IsRestored()
}

// LeftOut returns the wanted entries that a survey does not include.
func (l *backlog) LeftOut() (all []apitypes.Left) {
	for _, g := range l.reported {
		if !g.GetUnwanted() && g.GetCode() != reasons.Unstable {
			all = append(all, describeGroup(g))
		}
	}
	return all
}
