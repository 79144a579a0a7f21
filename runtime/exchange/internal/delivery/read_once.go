package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Some sources allow an item to be read only once. The content of such an item is kept in a
// store until every port has the message or an operator discards it, and retries read it from
// there. The exchange learns that a source has dropped an item either from the adapter, along
// with the content, or from a listing that omits an item in flight.
//
// The store is this node's disk or, with KeepShared, the queue servers on several nodes. A
// shared store gets the content of every item as soon as it is read, because not every adapter
// can detect that its source has dropped an item.

// keptCopy saves one item's content to the location's store when needed. Safe for concurrent use.
type keptCopy struct {
	recorder *recorder
	store    *Store
	ports    *Ports
	fate     *itemFate
	// readOnce means that the source may drop the item when it is read, without saying so.
	readOnce bool

	mu     sync.Mutex
	whole  *adapterpb.Content // the complete content; nil until it has been read
	gone   bool               // the source no longer has the item
	stored bool               // the content is in the store
}

// find returns the item's content from the store, or nil if it is not there.
func (k *keptCopy) find(ctx context.Context) (*adapterpb.Content, error) {
	if !k.store.Has(k.recorder.key()) {
		return nil, nil
	}
	message, content, err := k.store.Contents.Find(ctx, k.store.Record, k.recorder.key())
	if errors.Is(err, kept.ErrUnavailable) {
		return nil, err
	} else if err != nil {
		return nil, &suspension{reason: "the source allows only one read, and the stored copy is unreadable: " + err.Error()}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.recorder.id = cmp.Or(k.recorder.id, message)
	k.stored = content != nil
	return content, nil
}

// setID changes the message's ID under the lock, because keep may be reading it.
func (k *keptCopy) setID(id string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.recorder.id = id
}

// keep stores the content. If this node then has the only copy, keep records the node's name in
// the ledger; for an item without a fate, the intent records it later. keep may run concurrently
// with the delivery's goroutine.
func (k *keptCopy) keep(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.store.Contents == nil {
		return nil
	}
	onlyInMemory := k.whole != nil && !k.stored
	if !onlyInMemory || k.fate.isDelivered() {
		return nil
	}
	record := k.store.Record
	if err := k.store.Contents.Put(ctx, kept.Copy{Record: record, Message: k.recorder.id, Item: k.recorder.item, Content: k.whole, Only: k.gone}); err != nil {
		return fmt.Errorf("cannot store the content of a read-once item: %w", err)
	}
	k.stored = true
	if k.store.Contents.IsShared(record, k.recorder.key()) {
		return nil
	}
	k.recorder.log().Info("the source may not provide the item again; keeping its content on this node's disk", "node", k.store.Node)
	if k.fate.current() == nil || k.fate.skipsLedger() {
		return nil
	}
	intent := &pb.Intend{MessageId: k.recorder.id, KeptOn: k.store.Node, Seeds: k.fate.seeds(k.ports, nil)}
	if err := k.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Intend{Intend: intent}}); err != nil {
		k.recorder.log().Warn("cannot record in the ledger which node has the item's content", "error", err)
	}
	return nil
}

// hold records that the content has been read, and stores it immediately if the source has or
// may have dropped the item. If storing fails, the delivery continues anyway, because the source
// cannot take the item back. A broker keeps an item until it is acknowledged.
func (k *keptCopy) hold(ctx context.Context, c *adapterpb.Content) {
	k.mu.Lock()
	k.whole = c
	k.gone = k.gone || c.GetGone()
	now := k.gone || k.store.Replicated && k.readOnce
	k.mu.Unlock()
	if !now {
		return
	}
	if err := k.keep(ctx); err != nil && ctx.Err() == nil {
		k.recorder.to.Status.SetError(err)
		k.recorder.log().Error("cannot store item; the copy in this node's memory may be the only one", "error", err)
	}
}

// keptOn returns this node's name, for the intent, if only this node has stored the content.
func (k *keptCopy) keptOn() string {
	if key := k.recorder.key(); k.store.Has(key) && !k.store.Contents.IsShared(k.store.Record, key) {
		return k.store.Node
	}
	return ""
}

// handleMissing saves the content when an unsettled item is missing from a complete listing,
// because the source may allow only one read.
func (k *keptCopy) handleMissing(ctx context.Context) {
	k.mu.Lock()
	newlyGone := k.whole != nil && !k.gone && k.readOnce
	k.gone = k.gone || newlyGone
	k.mu.Unlock()
	if !newlyGone {
		return
	}
	if err := k.keep(ctx); err != nil && ctx.Err() == nil {
		k.recorder.to.Status.SetError(err)
	}
}

// markOnly records that the source no longer has the item.
func (k *keptCopy) markOnly() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.gone = k.whole != nil
}

// saveIfOnly runs at the end of a delivery. If the only copy of the content is in memory, it
// stores the content, retrying for as long as the store is full. Meanwhile the delivery counts
// against max_in_flight.
func (k *keptCopy) saveIfOnly(ctx context.Context) {
	if k.fate.isDelivered() {
		return
	}
	k.mu.Lock()
	needed := k.gone && !k.stored
	k.mu.Unlock()
	if needed {
		_ = untilStored(ctx, k.recorder, func() error { return k.keep(ctx) }) // it logs the error
	}
}

// untilStored calls store, for content whose only copy is in memory, until it succeeds or ctx is done.
func untilStored(ctx context.Context, rec *recorder, store func() error) error {
	for tries := 0; ; tries++ {
		err := store()
		if err == nil {
			return nil
		}
		rec.to.Status.SetError(err)
		rec.log().Error("cannot store item; its only copy is in memory", "error", err)
		if !pause.For(ctx, ports.OutageDelay(tries)) {
			err = store()
			if err != nil {
				rec.log().Error("item lost: the node is stopping and cannot store its only copy", "error", err)
			}
			return err
		}
	}
}
