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
}

func appendSurvey(all []SourceItem, l *adapterpb.Listing) []SourceItem {
	for i, item := range slices.Concat(l.GetItems(), l.GetHeldBack()) {
		s := SourceItem{
			Key: item.GetKey(), Name: items.Name(item), Size: item.GetSize(),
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
		affected := item.InFlight || t.Of(item.Key) == nil
		if affected && !item.Unopened {
			undecided = append(undecided, item)
		}
		delete(inFlight, item.Key)
	}
	for key := range inFlight {
		undecided = append(undecided, SourceItem{Key: key, Name: key, Size: -1, InFlight: true})
	}
	return undecided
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
