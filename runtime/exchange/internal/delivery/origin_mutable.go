package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// mutableItem is a listed item whose content can change under its key, such as a row.
//
//   - A message is one version of the item. Its fate holds that version's digest, and the source
//     compares the item with it before settling.
//   - An item that has waited for its only port is read again before it is sent; see checkForEdit.
//   - If the version is lost before every port has it, the current one goes to all ports as a new message.
//     An unversioned item is never repeated: the remaining ports get it, and its source reports the change.
//   - The source's confirmation frees the key, so the fate is forgotten instead of being marked as
//     settled. If a crash loses the confirmation, a listing without the item has the same effect.
//   - A fate whose hash cannot be compared with the digest is from an earlier release or from other
//     settings. It is handled like that of any listed item; see settle.go.
type mutableItem struct{ *listedItem }

func (o mutableItem) Begin(ctx context.Context, a items.Action) (items.Action, error) {
	if forgotten, ok := o.fate.store.Releasing.Load(o.recorder.key()); ok { // that commit would erase a new intent
		select {
		case <-forgotten.(chan struct{}):
		case <-ctx.Done():
			return items.NoAction, ctx.Err()
		}
	}
	if err := o.dropEarlierCopy(ctx); err != nil {
		return items.NoAction, err
	}
	return o.listedItem.Begin(ctx, a)
}

// dropEarlierCopy removes content that this node stored for an earlier message with the item's key. Another
// owner has moved on to a later version, which the copy would replace.
func (o mutableItem) dropEarlierCopy(ctx context.Context) error {
	fate := o.fate.current()
	store := o.copy.store
	if fate == nil || !store.Has(o.recorder.key()) {
		return nil
	}
	message, content, _ := store.Contents.Find(ctx, store.Record, o.recorder.key()) // Read reports an error
	if message == fate.GetMessageId() || !protocol.DigestsDiffer(fate.GetContent(), content.GetDigest()) {
		return nil
	}
	o.recorder.log().Info("dropping the stored copy of an earlier version of the item", "earlier_message", message)
	_, err := o.copy.discard()
	return err
}

func (o mutableItem) Settle(ctx context.Context) error {
	recorded := o.fate.current().GetContent()
	delivered := cmp.Or(o.reader.digest, recorded)
	if protocol.DigestsDiffer(recorded, o.reader.hash) {
		delivered = recorded
	}
	reply, err := o.session.SettleVersion(ctx, delivered)
	if err := settleError(reply.GetError(), err); err != nil {
		return err
	}
	if reply.GetStillListed() {
		return o.removed(ctx)
	}
	if reply.GetAmbiguous() {
		if err := o.fate.reportAmbiguous(ctx); err != nil {
			return err
		}
	}
	o.recorder.at(AtSettled)
	if _, err := o.copy.discard(); err != nil {
		return err
	}
	o.fate.recordEnd("settled", reply.GetError().GetText())
	o.release(ctx)
	return nil
}

// reportAmbiguous records that an item counts as this message, although it may be a new, identical one.
// That is routine after a failover, so the notice raises no alert.
func (f *itemFate) reportAmbiguous(ctx context.Context) error {
	return f.report(ctx, "delivery-inferred", "", "the source did not confirm this message's removal, so an identical item counts as this message and is not delivered; "+
		"if an application had requeued it, requeue it again")
}

// release forgets the fate. Only the next message with the same key waits for that commit.
func (o mutableItem) release(ctx context.Context) {
	key := o.recorder.key()
	store := o.fate.store
	defer o.source.Released(key)
	if o.fate.skipsLedger() {
		return
	}
	change := forgetChange()
	forgotten := make(chan struct{})
	change.Location = store.Record
	change.Key = key
	store.Releasing.Store(key, forgotten)
	store.Committer.CommitLater(ctx, change, func(err error) {
		store.Releasing.Delete(key)
		close(forgotten)
		if err == nil { // otherwise the tenure has ended
			o.recorder.at(AtDone)
		}
	})
}

// discard removes the stored content of a message whose fate is about to be forgotten, because content
// without a fate counts as new. It returns the content that was read.
func (k *keptCopy) discard() (*adapterpb.Content, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.store.Drop(k.recorder.key())
	if k.store.Has(k.recorder.key()) {
		return nil, errors.New("cannot delete the item's stored content; retrying automatically")
	}
	content := k.whole
	k.whole = nil
	k.stored = false
	return content, nil
}

// hashOf returns the hash by which the fate identifies the content. A stored fate that has the hash
// of the bytes instead of the digest keeps that form.
func (f *itemFate) hashOf(content *adapterpb.Content) uint64 {
	hash := items.ContentHash(content.GetParts())
	needsDigest := content.GetDigest() != 0 && hash != f.current().GetContent()
	if !needsDigest {
		return hash
	}
	return content.GetDigest()
}

// isSuperseded reports whether the content that was read is another version than the fate's.
func (r *reader) isSuperseded(fate *pb.Fate) bool {
	hasDigest := r.mutable && r.hash == r.digest
	return hasDigest && protocol.DigestsDiffer(fate.GetContent(), r.digest)
}

// supersede ends an unfinished message whose item has changed, and continues with the current version
// as a new message. A split item is checked against the output of its steps instead.
func (d *Delivery) supersede(ctx context.Context) error {
	fate := d.fate.current()
	if !d.reader.isSuperseded(fate) || fate.GetParts().IsSplit() {
		return nil
	}
	if d.reader.unversioned && items.IsPartlySent(fate) {
		return nil
	}
	routedByContent := d.cfg.Router.HasRoutes() && len(fate.GetPending()) > 0 && fate.Details().GetBeforeRedirect() == nil
	if !items.IsPartlySent(fate) && !routedByContent {
		return nil // see updateHash
	}
	if err := d.sends.releaseAll(ctx); err != nil {
		return err
	}
	content, err := d.copy.discard()
	if err == nil {
		err = d.fate.commitAbandoned(ctx, apitypes.OutcomeReplaced)
	}
	d.m = nil
	if err != nil {
		return fmt.Errorf("forget the item's earlier version: %w", err)
	}
	id := d.recorder.to.NewID()
	d.fate.recordAbandoned("settled", "the item changed before every port had it; its current version is message "+id, fate, apitypes.OutcomeReplaced)
	d.copy.setID(id)
	d.recorder.fresh = true
	d.recorder.uncounted = true
	d.fate.clearDoubt()
	return d.accept(ctx, content)
}

// refreshAfter keeps short waits at a busy port from doubling the reads.
const refreshAfter = time.Second

// editedItem ends the send of a mutable item that has changed while it waited. The delivery starts over
// with the current content.
type editedItem struct{ content *adapterpb.Content }

func (*editedItem) Error() string { return "the item has changed at its source" }

// checkForEdit reads a mutable item again if its content is old and nothing depends on it yet. It returns
// nil or an *editedItem. The source handles any change that is missed here when the item is settled.
func (d *Delivery) checkForEdit(ctx context.Context, s *portSend) error {
	switch {
	case time.Since(d.reader.readAt) < refreshAfter:
		return nil
	case d.activity.large.Load(), d.cfg.Store.Has(d.recorder.key()):
		return nil
	case s.doubt.open, s.receipt != "", items.IsPartlySent(d.fate.current()):
		return nil
	}
	d.reader.readAt = time.Now()
	content, err := d.reader.session.Read(ctx, &adapterpb.Take{MaxBytes: spool.InlineMax})
	if err != nil || !protocol.DigestsDiffer(content.GetDigest(), d.reader.digest) {
		return nil
	}
	return &editedItem{content}
}
