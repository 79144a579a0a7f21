package exchange

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	"github.com/fairlead-io/fairlead/runtime/kept"
)

// storeCheckInterval is how often a location checks whether its store is ready.
const storeCheckInterval = 250 * time.Millisecond

// keptItems adds and removes a location's content in its ContentStore.
type keptItems struct {
	ctx        context.Context // the tenure's lifetime: removing a location must not interrupt the store
	store      items.Store
	responses  *responseStore
	node       string
	hasReplies bool
	intake     *guardedIntake
	idle       *idleItems
	locker     *locker // nil unless the location is shared
	log        *slog.Logger
}

// add stores a new item that no source has, and queues it.
func (c *keptItems) add(ctx context.Context, item kept.Copy) error {
	if items.IsReply(item.Item) {
		return c.store.Contents.Put(ctx, item)
	}
	c.intake.do(func(m *intake.Machine) { m.Store.Storing(item.Item.GetKey()) })
	err := c.store.Contents.Put(ctx, item)
	c.intake.do(func(m *intake.Machine) { m.Store.Stored(kept.Item{Message: item.Message, Item: item.Item}, err == nil) })
	if err != nil {
		return fmt.Errorf("store the new message: %w", err)
	}
	return nil
}

// drop removes the content of an item that every port has, or that was discarded.
func (c *keptItems) drop(key string) {
	if !c.store.Has(key) {
		return
	}
	if err := c.store.Contents.Remove(c.ctx, c.store.Record, key); err != nil && c.ctx.Err() == nil {
		c.log.Warn("cannot delete stored content that is no longer needed", "item", key, "error", err)
	}
}

// release removes the content of an item whose fate is about to be forgotten. If it returns false, the
// fate must stay, because an item with content but no fate would be treated as new.
func (c *keptItems) release(key string) bool {
	if c.hasReplies { // the next request with this key must not find it
		c.drop(items.ReplyKeyPrefix + key)
	}
	c.drop(key)
	if c.store.Has(key) {
		c.intake.do(func(m *intake.Machine) { m.Expiries.ExpireAgain(key) })
		return false
	}
	return true
}

// check removes stored content that is no longer needed, resumes items that were suspended only
// because their content was unavailable, and queues the rest.
func (c *keptItems) check(ctx context.Context) {
	c.checkResponses(ctx)
	for _, stored := range c.store.Items() {
		if responsekey.Is(stored.Item.GetKey()) {
			continue
		}
		unneeded, resumable := c.intake.lock().Store.CheckStored(stored)
		c.intake.unlock()
		if key := stored.Item.GetKey(); unneeded {
			c.drop(key)
		} else if resumable != nil {
			c.idle.resume(ctx, key, resumable, "resumed automatically: node "+c.node+", which has the content, owns the location again")
		}
	}
	c.intake.do(func(m *intake.Machine) { m.Store.StoreChecked() })
}

// watch calls changed whenever the store's readiness changes, and queues the items once it is ready.
func (c *keptItems) watch(ctx context.Context, changed func()) {
	for before := "not known yet"; ctx.Err() == nil; pause.For(ctx, storeCheckInterval) {
		if now := c.store.Unavailable(); now != before {
			before = now
			changed()
			if now == "" {
				c.check(ctx)
			}
		}
	}
}
