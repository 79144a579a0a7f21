package intake

import (
	"cmp"
	"maps"
	"time"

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

// vanishedFor is how long a replacement may take to become stable.
const vanishedFor = 5 * time.Minute

// vanishedFile is a file that left its source while its parts were being delivered. That delivery
// continues, and may end before the replacement is listed.
type vanishedFile struct {
	key, successor string
	fate           *pb.Fate
	at             time.Time
}

func (t *fateTable) noteVanished(key string, now time.Time) {
	if path := t.partial[key]; path != 0 && items.IsPartlySent(t.Of(key)) {
		t.vanished[path] = &vanishedFile{key: key, fate: t.Of(key), at: now}
	}
}

// forgetVanished keeps the files whose replacement is undelivered, so that resuming it is reported.
func (t *fateTable) forgetVanished(now time.Time) {
	maps.DeleteFunc(t.vanished, func(_ uint64, v *vanishedFile) bool {
		return now.Sub(v.at) > vanishedFor && t.Of(v.successor) == nil
	})
}

// PartlyDelivered returns the fate of another file with the given path hash that was suspended or
// replaced after some of its parts, or nil. A discarded file counts until it is forgotten, because in an
// ordered location its replacement starts only then.
func (t *fateTable) PartlyDelivered(key string, path uint64) *pb.Fate {
	if v := t.vanished[path]; v != nil && v.key != key {
		v.successor = cmp.Or(v.successor, key)
		if v.successor == key {
			return v.fate
		}
	}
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
