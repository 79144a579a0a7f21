package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// errDeferred means that the source will settle the item in a later batch. The item appears in
// the next listing again.
var errDeferred = fmt.Errorf("removal deferred: %w", errEnded)

// settle makes the origin let go of an item that no port needs anymore.
func (d *Delivery) settle(ctx context.Context) error {
	state := d.fate.current().GetState()
	if state != pb.Fate_DELIVERED && state != pb.Fate_DISCARDED {
		return nil
	}
	if !d.cfg.Source.IsRemovalDeferred(d.journal.key()) { // otherwise these steps are done
		if err := d.sends.releaseAll(ctx); err != nil || d.journal.item.GetKept() {
			return err
		}
		if state == pb.Fate_DELIVERED && d.origin.Retains() {
			if held, err := d.suspendIfChanged(ctx); held || err != nil {
				return err
			}
			if d.reader.isSuperseded(d.fate.current()) && !d.reader.unversioned { // the source keeps the new version, which is routed on its own
				return d.origin.Settle(ctx)
			}
			if held, err := d.suspendIfUndelivered(ctx); held || err != nil {
				return err
			}
			// An earlier delivery may have settled this version. Report that first, or a crash could lose the report.
			if d.reader.mutable && d.job.Action == items.SettleItem {
				if err := d.fate.reportAmbiguous(ctx); err != nil {
					return err
				}
			}
		}
	}
	d.journal.at(AtSettling)
	return d.remove(ctx)
}

// remove settles the item at its origin.
func (d *Delivery) remove(ctx context.Context) error {
	err := d.removeFile(ctx)
	if err == nil {
		err = d.origin.Settle(ctx)
	}
	if err != nil {
		deferred := errors.Is(err, errDeferred)
		// The item stays at its source. Without a fate it would be sent again after every poll.
		if changes := d.missingChanges(); len(changes) > 0 {
			err = cmp.Or(d.fate.commit(ctx, changes...), err)
		}
		if !errors.Is(err, ports.ErrInterrupted) {
			d.cfg.Source.Verified(d.journal.key())
		}
		if deferred {
			d.cfg.Source.DeferRemoval(d.journal.key())
		}
		return err
	}
	return nil
}

// settleError converts the error in the source's reply to a verdict.
func settleError(e *adapterpb.Error, err error) error {
	switch {
	case err != nil:
		return err
	case e == nil, e.GetKind() == adapterpb.Error_GONE:
		return nil
	case e.GetKind() == adapterpb.Error_BUSY:
		return errDeferred
	default:
		return fmt.Errorf("settle: %w", ports.ErrorOf(e))
	}
}
