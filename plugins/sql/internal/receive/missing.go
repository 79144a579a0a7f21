package receive

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// relisting repeats a listing for the rows that their keys do not select. It keeps the result, so that
// many such rows do not cost a listing each.
type relisting struct {
	// from is the key after which the listing began, or nil.
	from key
	// inexactKeys means that one of names has proved unreadable.
	inexactKeys atomic.Bool

	// mu is held during the listing, so that concurrent reads share it.
	mu    sync.Mutex
	names map[string]bool
}

// readRow is selectRow, but suspends a missing row that is still listed. That check cannot wait for the
// next poll, because a cursor may have passed the row by then.
func (t *table) readRow(ctx context.Context, it sdk.Item) (database.Set, error) {
	set, err := t.selectRow(ctx, it)
	if !sdk.IsGone(err) {
		return set, err
	}
	r := t.relisting.Load()
	if r == nil { // in an examination
		r = &relisting{}
	}
	switch listed, listErr := t.isStillListed(ctx, r, it.Key); {
	case listErr != nil:
		return set, listErr
	case !listed:
		return set, err
	}
	if set, err = t.selectRow(ctx, it); !sdk.IsGone(err) { // it may have left the query and returned
		return set, err
	}
	r.inexactKeys.Store(true)
	return set, sdk.Permanent(fmt.Errorf("row %s is listed, but its key does not select it; use key columns of an exact type, such as integer or text, or cast them in the query", it.Key))
}

func (t *table) isStillListed(ctx context.Context, r *relisting, name string) (bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.names != nil {
		if listed := r.names[name]; !listed || r.inexactKeys.Load() {
			return listed, nil
		}
	}
	items, _, err := t.selection().behind(r.from).list(ctx, t.p.MaxRows+maxEarly)
	if err != nil {
		return false, err
	}
	r.names = namesOf(items)
	return r.names[name], nil
}
