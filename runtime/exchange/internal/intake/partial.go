package intake

import (
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func (t *fateTable) indexPartial(key string, f *pb.Fate) {
	parts, open := f.PartsWithoutOpen()
	if open == 0 && parts.GetNext() == parts.GetCount() {
		delete(t.partial, key)
		return
	}
	if t.partial == nil {
		t.partial = map[string]uint64{}
	}
	if path := parts.GetPath(); path != 0 {
		t.partial[key] = path
	} else if f.GetState() == pb.Fate_SUSPENDED { // split by an earlier version
		t.partial[key] = items.PathHash(f.GetContext())
	}
}

// PartlyDelivered returns the fate of another file with the given path hash that was suspended or
// lost after some of its parts, or nil. A discarded file counts until it is forgotten, because in an
// ordered location its replacement starts only then.
func (t *fateTable) PartlyDelivered(key string, path uint64) *pb.Fate {
	for other, was := range t.partial {
		if was != path || other == key {
			continue
		}
		k := t.byKey[other]
		interrupted := k.fate.GetSuspensions() > 0 || k.absent > 0
		if interrupted && items.IsPartlySent(k.fate) {
			return k.fate
		}
	}
	return nil
}
