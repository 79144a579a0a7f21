package exchange

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Some sources give an item only once. The content of such an item is kept in a store until every
// port has the message or somebody discards it; further attempts read the content from there.
// The exchange learns that a source has given up an item from the adapter, with the content, or
// from a listing that lacks an item under way.
//
// The store is this node's disk, or the queue servers of several nodes if the location says so
// (KeepShared). These get the content of every item as soon as it is read, because not every
// adapter notices that its source has given up an item.

// ContentStore stores the content of items that their source may not have any more. [kept.Store]
// stores it on this node's disk, and [kept.Shared] on several nodes.
type ContentStore interface {
	// Ready returns why nothing may be taken from a record's source at the moment, or "".
	Ready(record string) string
	// Put returns when the content is safely stored.
	Put(ctx context.Context, c kept.Copy) error
	// Confirm notes that the ledger knows the item.
	Confirm(record, key string) error
	// Find returns an item's message ID and content, or nil if the store does not have the item.
	// The error is [kept.ErrAway] if the store may have it and does not answer.
	Find(ctx context.Context, record, key string) (message string, c *adapterpb.Content, err error)
	Has(record, key string) bool
	// IsShared reports whether the next owner finds the item, whatever its node.
	IsShared(record, key string) bool
	// Items returns the items of a record, the oldest first.
	Items(record string) []kept.Item
	Remove(ctx context.Context, record, key string) error
}

// storeFor returns the store for a location's content; nil: there is none.
func (cfg *Config) storeFor(l Location) ContentStore {
	if l.SharedStore != nil {
		return l.SharedStore
	}
	if l.KeepShared && cfg.KeptShared != nil {
		return cfg.KeptShared
	}
	return cfg.Kept
}

// keptCopy puts the content of one item into the location's store when that is needed. Safe for
// concurrent use.
type keptCopy struct {
	*subject
	fate *itemFate

	mu     sync.Mutex
	whole  *adapterpb.Content // the complete content; nil: not read yet
	gone   bool               // the source no longer has the item
	stored bool               // the content is in the store
}

// find returns the item's content from the store, or nil if it is not there.
func (k *keptCopy) find(ctx context.Context) (*adapterpb.Content, error) {
	if !k.r.kept.has(k.item.GetKey()) {
		return nil, nil
	}
	message, content, err := k.r.kept.store.Find(ctx, k.r.loc.record(), k.item.GetKey())
	if err != nil {
		return nil, err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.id, k.stored = cmp.Or(k.id, message), content != nil
	return content, nil
}

// setID changes the message's ID, which keep may be reading.
func (k *keptCopy) setID(id string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.id = id
}

// keep stores the content. If only this node has it then, the ledger names the node; intend says
// so of an item that has no fate yet. It may run beside the delivery's own goroutine.
func (k *keptCopy) keep(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.whole == nil || k.stored || k.r.kept.store == nil || k.fate.isDelivered() {
		return nil
	}
	record := k.r.loc.record()
	if err := k.r.kept.store.Put(ctx, kept.Copy{Record: record, Message: k.id, Item: k.item, Content: k.whole, Only: k.gone}); err != nil {
		return fmt.Errorf("the source gives the item once, and its content cannot be kept: %w", err)
	}
	k.stored = true
	if k.r.kept.store.IsShared(record, k.item.GetKey()) {
		return nil
	}
	k.log().Info("the source does not have the item any more: its content is kept on this node's disk", "node", k.r.e.cfg.Node)
	if k.fate.current() == nil || k.fate.skipsLedger() {
		return nil
	}
	intent := &pb.Intend{MessageId: k.id, KeptOn: k.r.e.cfg.Node}
	if err := k.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Intend{Intend: intent}}); err != nil {
		k.log().Warn("the ledger does not say where the item's content is kept", "error", err)
	}
	return nil
}

// hold notes that the content has been read. The content is stored at once if the source no longer
// has the item, or may not have it. If that fails, the delivery continues all the same: the
// source cannot take the item back. A broker has the item until it is told otherwise.
func (k *keptCopy) hold(ctx context.Context, c *adapterpb.Content) {
	k.mu.Lock()
	k.whole, k.gone = c, k.gone || c.GetGone()
	now := k.gone || k.r.loc.KeepShared && !k.pushed
	k.mu.Unlock()
	if !now {
		return
	}
	if err := k.keep(ctx); err != nil && ctx.Err() == nil {
		k.r.status.setLastError(err)
		k.log().Error("the node may have the only copy of an item, and has it only in memory", "error", err)
	}
}

// keptOn returns the name of this node if it alone has stored the content, for the intent.
func (k *keptCopy) keptOn() string {
	if key := k.item.GetKey(); k.r.kept.has(key) && !k.r.kept.store.IsShared(k.r.loc.record(), key) {
		return k.r.e.cfg.Node
	}
	return ""
}

// confirmKept notes beside the stored content that the ledger has a fate for the item.
func (s *subject) confirmKept() {
	if !s.r.kept.has(s.item.GetKey()) {
		return
	}
	if err := s.r.kept.store.Confirm(s.r.loc.record(), s.item.GetKey()); err != nil {
		s.log().Warn("not noted that the ledger knows an item whose content is kept", "error", err)
	}
}

// handleMissing saves the content when a complete listing lacks the item before it is settled:
// the source may have given the item only once.
func (k *keptCopy) handleMissing() {
	k.mu.Lock()
	news := k.whole != nil && !k.gone && !k.pushed
	k.gone = k.gone || news
	k.mu.Unlock()
	if !news {
		return
	}
	if err := k.keep(k.r.e.ctx); err != nil && k.r.e.ctx.Err() == nil {
		k.r.status.setLastError(err)
	}
}

// saveIfOnly runs at the end of a delivery. If the content is nowhere but in memory, it is
// stored, however long the store has no room; until then the delivery counts against
// max_in_flight.
func (k *keptCopy) saveIfOnly(ctx context.Context) {
	if k.fate.isDelivered() {
		return
	}
	k.mu.Lock()
	needed := k.gone && !k.stored
	k.mu.Unlock()
	for tries := 0; needed; tries++ {
		err := k.keep(ctx)
		if err == nil {
			return
		}
		k.r.status.setLastError(err)
		k.log().Error("the only copy of an item is in memory, because it cannot be stored", "error", err)
		if !pause.For(ctx, outageDelay(tries)) {
			if err := k.keep(ctx); err != nil {
				k.log().Error("the only copy of an item is lost, because the node ends and cannot store it", "error", err)
			}
			return
		}
	}
}

// keptOnGrace is how long an item may be under way before the status counts it among the items
// whose only copy is on a node's disk.
const keptOnGrace = 10 * time.Second

// CountKept counts an undelivered item whose content is only on a node's disk, by that node.
func CountKept(nodes map[string]int, f *pb.Fate, now time.Time) map[string]int {
	undelivered := f.GetState() == pb.Fate_SUSPENDED || f.GetState() == pb.Fate_INTENDED
	if f.GetKeptOn() == "" || !undelivered || now.Sub(time.UnixMilli(f.GetIntendedAtMs())) < keptOnGrace {
		return nodes
	}
	if nodes == nil {
		nodes = map[string]int{}
	}
	nodes[f.GetKeptOn()]++
	return nodes
}

// keptElsewhere begins the reason of an item whose content is on another node's disk. Like the
// reasons in housekeeping.go it must not change.
const keptElsewhere = "its source does not have it any more, and its content is kept on "

// missingReason returns why an item is suspended whose content is neither at the source nor on
// this node.
func (k *knownItem) missingReason() string {
	if k == nil || k.fate.GetKeptOn() == "" {
		return gone
	}
	return keptElsewhere + k.fate.GetKeptOn() + ": it goes on by itself when that node owns the location again"
}

// lacksContent reports whether missing content was the only reason for a suspension.
func lacksContent(reason string) bool {
	reason = strings.TrimSuffix(reason, contentGone)
	return reason == gone || reason == leftOut || strings.HasPrefix(reason, keptElsewhere)
}
