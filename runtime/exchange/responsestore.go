package exchange

import (
	"context"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
)

const (
	storeOpenTimeout  = 3 * time.Second
	storeOpenInterval = 20 * time.Millisecond
)

// responseStore has the responses that a location's unfinished chains need. It uses the queue servers from
// the first response on, so that other locations never depend on them. Safe for concurrent use.
type responseStore struct {
	ctx context.Context // the location's lifetime

	mu    sync.Mutex
	store items.Store
	open  func() ContentStore // nil once it has succeeded
}

// get returns the store for a response.
func (r *responseStore) get() items.Store {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open == nil {
		return r.store
	}
	if shared := r.open(); shared != nil {
		r.store.Contents = shared
		r.open = nil
		// A store that is not ready would leave the first responses on this node's disk.
		opening, cancel := context.WithTimeout(r.ctx, storeOpenTimeout)
		defer cancel()
		for r.store.Unavailable() != "" && pause.For(opening, storeOpenInterval) {
		}
	}
	return r.store
}

// current is like get, but opens nothing.
func (r *responseStore) current() items.Store {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.store
}

// checkResponses removes the responses of finished items, and resumes the items that were suspended for
// lack of one that is here.
func (c *keptItems) checkResponses(ctx context.Context) {
	store := c.responses.current()
	byItem := map[string][]string{} // message IDs
	for _, stored := range store.Items() {
		if item, ok := responsekey.Item(stored.Item.GetKey()); ok {
			byItem[item] = append(byItem[item], stored.Message)
		}
	}
	for item, ids := range byItem {
		unneeded, resumable := c.intake.lock().Store.CheckResponses(item, ids)
		c.intake.unlock()
		if resumable != nil {
			if c.locker != nil { // a resumed item continues on the node that locked it last
				c.locker.take(ctx, item)
			}
			c.idle.resume(ctx, item, resumable, "resumed automatically: node "+c.node+" has the stored response")
		}
		if !unneeded {
			continue
		}
		for _, id := range ids {
			if err := store.Contents.Remove(ctx, store.Record, responsekey.Of(item, id)); err != nil && ctx.Err() == nil {
				c.log.Warn("cannot delete a stored response that is no longer needed", "item", item, "error", err)
			}
		}
	}
}
