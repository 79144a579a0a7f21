package delivery

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// An adapter can tell that an item was replaced under the same key only if it has read the item itself.
// After a failover or a restart, the hash in the fate is the only evidence.

// deliveredHash returns the hash of the content that the ports got, or 0 if it cannot be compared. An item
// that its source used to keep may have been read under other settings.
func (d *Delivery) deliveredHash() uint64 {
	rereadable := d.origin.Retains() && d.cfg.Claims.Location == ""
	if fate := d.fate.current(); rereadable && fate.GetLikeness() == 0 {
		return fate.GetContent()
	}
	return 0
}

// updateHash records the content of an item that has changed before any port had it, for example because
// an operator corrected it.
func (d *Delivery) updateHash(ctx context.Context) error {
	was := d.deliveredHash()
	if was == 0 || d.reader.hash == 0 {
		return nil
	}
	if was == d.reader.hash || items.IsPartlySent(d.fate.current()) {
		return nil
	}
	return d.fate.commit(ctx, d.intent(nil, nil))
}

// suspendIfChanged keeps a delivered item at its source unless it still has the content that was sent.
// It becomes a new message, because destinations would drop a repeat of the old one.
func (d *Delivery) suspendIfChanged(ctx context.Context) (held bool, err error) {
	was := d.deliveredHash()
	mayDiffer := was != 0 && was != d.reader.hash
	if !mayDiffer || d.cfg.Source.IsVerified(d.journal.key()) {
		return false, nil
	}
	switch err := d.reread(ctx); {
	case ports.KindOf(err) == adapterpb.Error_GONE:
		return false, nil
	case err != nil:
		return false, fmt.Errorf("read item to compare it with the delivered content before removal: %w", err)
	case d.reader.hash == was || d.reader.hash == 0 || d.reader.isSuperseded(d.fate.current()):
		return false, nil
	}
	s := &pb.Suspend{Reason: "the item has changed under the same key since it was read for message " + d.journal.id +
		", so a port may have only the earlier content; check the destinations, then resume this message to send the current content, or discard it to remove the item"}
	d.journal.addEvent(Event{Kind: "settled", Text: "the item at the source has changed, and is now another message"})
	d.copy.setID(d.journal.to.NewID())
	return true, d.origin.Reject(ctx, rejection{Suspend: s, commit: func() error {
		d.fate.record()
		return d.fate.commit(ctx, forgetChange(), d.intent(nil, nil), &pb.FateChange{Change: &pb.FateChange_Suspend{Suspend: s}})
	}})
}
