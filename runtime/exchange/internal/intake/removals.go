package intake

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Some servers confirm a delete and keep the item. Such an item must never count as new, or it
// would be delivered again after every poll. So a settled item is remembered until listings show
// that it is gone. If its key is listed again, it is read once more: different content is a new
// item, and the same content is left alone and raises an alert.
//
// A server that loses power can also undo its recent deletes. Time alone therefore never ends the
// memory of an item: a listing must still lack it after the grace period.

// ConfirmingListings is the number of listings that must lack a settled item. The first may have
// begun before the settle, and then omits the item even if the source has kept it.
const ConfirmingListings = 2

// removals tracks the settled items of a polled source.
type removals struct {
	cfg     *Config
	backlog *backlog
	fates   *fateTable

	byKey map[string]*removal
	// failed summarizes the items that the source has kept.
	failed  apitypes.Left
	confirm confirmation
}

type removal struct {
	settled time.Time
	content uint64 // see items.ContentHash; 0 if unknown
	absent  int    // consecutive complete listings without the item
	// wasGone means that listings have confirmed the removal since the item was last read.
	wasGone bool
	// holdsFate means that Expired has skipped the item's fate, and must be reminded of it.
	holdsFate bool
	// name and failedAt are set if the source has kept the item.
	name     string
	failedAt time.Time
}

func (r *removal) failed() bool { return !r.failedAt.IsZero() }

// count adds a removal to the summary if it has failed.
func (t *removals) count(r *removal) {
	if !r.failed() {
		return
	}
	t.failed.Count++
	if t.failed.Count == 1 || r.failedAt.Before(t.failed.Since) {
		t.failed.Since = r.failedAt.UTC()
		t.failed.Names = []string{r.name}
	}
}

// release reports whether a settled item's fate may be forgotten. If the ledger is crowded, that
// need not wait for a listing after the grace period.
func (t *removals) release(key string, crowded bool) bool {
	r := t.byKey[key]
	if r != nil && (!crowded || r.absent < ConfirmingListings) {
		r.holdsFate = true
		return false
	}
	delete(t.byKey, key)
	return true
}

// summary returns nil if the source has removed every settled item.
func (t *removals) summary() *apitypes.Left {
	if t.failed.Count == 0 {
		return nil
	}
	s := t.failed
	s.Reason = "still listed after the source confirmed its removal"
	s.Late = true
	return &s
}

// drop removes an item. If its fate was held back, it appends the key to expirable.
func (t *removals) drop(key string, expirable []string) []string {
	if r := t.byKey[key]; r != nil && r.holdsFate {
		expirable = append(expirable, key)
	}
	delete(t.byKey, key)
	return expirable
}

// listed applies a complete listing.
func (t *removals) listed(has func(key string) bool, now time.Time) (expirable []string) {
	t.failed = apitypes.Left{}
	for key, r := range t.byKey {
		if has(key) {
			r.absent = 0
			t.count(r)
			continue
		}
		r.absent++
		r.wasGone = r.wasGone || r.absent >= ConfirmingListings
		if r.absent >= ConfirmingListings && now.Sub(r.settled) >= SettledGrace {
			expirable = t.drop(key, expirable)
		}
	}
	return expirable
}

// trim applies a truncated listing, which cannot show that an item is gone. A source may stay
// truncated indefinitely, so the unlisted items are released before they fill the ledger.
func (t *removals) trim(has func(key string) bool, now time.Time) (expirable []string) {
	if len(t.byKey) <= MaxSettled {
		return nil
	}
	for key, r := range t.byKey {
		expired := !r.failed() && now.Sub(r.settled) >= SettledGrace
		if expired && !has(key) {
			expirable = t.drop(key, expirable)
		}
	}
	return expirable
}

// dropAll is called when the source turns out to be a broker, which is never listed.
func (t *removals) dropAll() (expirable []string) {
	for key := range t.byKey {
		expirable = t.drop(key, expirable)
	}
	return expirable
}

// isRemoved reports whether a source has confirmed an item's removal. A request has nothing to remove.
func isRemoved(f *pb.Fate) bool { return f.GetState() == pb.Fate_SETTLED && f.GetRequest() == nil }

// of returns the removal that a listed key contradicts, or nil.
func (t *removals) of(key string) *removal {
	switch f := t.fates.Of(key); {
	case f == nil: // at-least-once delivery leaves no fate
	case f.GetState() != pb.Fate_SETTLED:
		return nil
	case t.byKey[key] == nil:
		t.Removed(key, f.GetContent())
	}
	return t.byKey[key]
}

// Removed starts tracking an item whose removal the source has confirmed.
func (t *removals) Removed(key string, content uint64) {
	t.byKey[key] = &removal{settled: t.cfg.Now(), content: content}
	t.confirm.quietSince = t.cfg.Now()
	t.confirm.attempts = 0
}

// RemovedContent returns the hash of a settled item's content, or 0.
func (t *removals) RemovedContent(key string) uint64 {
	if r := t.byKey[key]; r != nil {
		return r.content
	}
	return 0
}

// NotRemoved records that the source has kept an item.
func (t *removals) NotRemoved(key, name string) {
	if r := t.byKey[key]; r != nil {
		r.name = name
		r.wasGone = false
		r.failedAt = t.cfg.Now()
		t.count(r)
	}
	t.backlog.remove(key) // a failed check may have added it
}

// DeferRemoval records that the source will remove an item in a later batch.
func (t *fateTable) DeferRemoval(key string) {
	if k := t.byKey[key]; k != nil {
		k.removalDeferred = true
	}
}

// IsRemovalDeferred reports whether DeferRemoval applies to an item.
func (t *fateTable) IsRemovalDeferred(key string) bool {
	k := t.byKey[key]
	return k != nil && k.removalDeferred
}

// Verified records that the current handler has read a delivered item.
func (t *fateTable) Verified(key string) {
	if k := t.byKey[key]; k != nil {
		k.verified = true
	}
}

// IsVerified reports whether Verified applies to an item.
func (t *fateTable) IsVerified(key string) bool {
	k := t.byKey[key]
	return k != nil && k.verified
}
