package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/ledger"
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
	if !d.cfg.Source.IsRemovalDeferred(d.recorder.key()) { // otherwise these steps are done
		if err := d.sends.releaseAll(ctx); err != nil {
			return err
		}
		if d.recorder.item.GetKept() {
			d.fate.recordEnd("finished", "the item stays at its source")
			return nil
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
	d.recorder.at(AtSettling)
	return d.remove(ctx)
}

// remove settles the item at its origin.
func (d *Delivery) remove(ctx context.Context) error {
	err := d.removeFile(ctx)
	if err == nil {
		if d.yieldsDuringRemoval {
			d.reader.session.IfSlow(func() { d.yieldSlot(ctx) })
		}
		err = d.origin.Settle(ctx)
	}
	if err != nil {
		deferred := errors.Is(err, errDeferred)
		// The item stays at its source. Without a fate it would be sent again after every poll.
		if changes := d.missingChanges(); len(changes) > 0 {
			err = cmp.Or(d.fate.commit(ctx, changes...), err)
		}
		if !errors.Is(err, ports.ErrInterrupted) {
			d.cfg.Source.Verified(d.recorder.key())
		}
		if deferred {
			d.cfg.Source.DeferRemoval(d.recorder.key())
		}
		return err
	}
	return nil
}

// yieldSlot lets other items start while the adapter keeps trying to remove this one. Even an at-least-once
// message gets a fate first, or a crash would repeat more than max_in_flight messages.
func (d *Delivery) yieldSlot(ctx context.Context) {
	if changes := d.missingChanges(); len(changes) > 0 && d.fate.commit(ctx, changes...) != nil {
		return // the tenure has ended
	}
	d.reader.room.Free()
	d.steps.room.Free()
	d.responses.free()
	inMemory := min(d.activity.size.Load(), spool.InlineMax)
	d.cfg.Scheduler.RemovalIsSlow(d.recorder.key(), inMemory)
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

// An adapter can tell that an item was replaced under the same key only if it has read the item itself.
// After a failover or a restart, the hash in the fate is the only evidence.

// deliveredHash returns the hash of the content that the ports got, or 0 if it cannot be compared. An item
// that its source used to keep may have been read under other settings, and an offer is compared when it arrives.
func (d *Delivery) deliveredHash() uint64 {
	rereadable := d.origin.Retains() && d.job.Kind != items.Pushed && d.cfg.Claims.Location == ""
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
	if !mayDiffer || d.cfg.Source.IsVerified(d.recorder.key()) {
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
	text := "the item has changed under the same key since it was read for message " + d.recorder.id +
		", so a port may have only the earlier content; check the destinations, then resume this message to send the current content, or discard it to remove the item"
	s := items.Suspension(because(reasons.Changed, text))
	d.fate.recordEnd("settled", "the item at the source has changed, and is now another message")
	d.copy.setID(d.recorder.to.NewID())
	return true, d.origin.Reject(ctx, rejection{Suspend: s, commit: func() error {
		d.fate.record()
		return d.fate.commit(ctx, forgetChange(), d.intent(nil, nil), &pb.FateChange{Change: &pb.FateChange_Suspend{Suspend: s}})
	}})
}

// reasonUnclearSource is the suspension reason for an item whose fate was recorded before
// sources had identities.
const reasonUnclearSource = "this location previously read from another server or account, and it is unknown which one this item's delivery record belongs to; resume the message to send it to every port, or discard it to leave it undelivered"

// suspendIfUndelivered suspends an item that was delivered under an earlier deployment if one of
// its current destinations does not have it. An item must not leave its source until all of them
// do.
func (d *Delivery) suspendIfUndelivered(ctx context.Context) (held bool, err error) {
	fate := d.fate.current()
	routesCurrent := d.choice.routed && !d.choice.isOutdated(d.halt.waited.Load())
	portsKnown := routesCurrent && !fate.GetUnclear()
	if portsKnown && !d.cfg.Ports.DestinationChanged(fate) {
		return false, nil
	}
	before := fate.Details().GetBeforeRedirect()
	redirectedUnrouted := before != nil && len(before.GetPending()) == 0
	if redirectedUnrouted && !fate.GetParts().IsSplit() {
		return false, nil // it was redirected before it had any ports to waive
	}
	today, err := d.currentPorts(ctx)
	if err != nil {
		return false, err
	}
	missing := today
	reason := reasonUnclearSource
	reached := deliveredPorts(fate)
	if !fate.GetUnclear() {
		missing = slices.DeleteFunc(slices.Clone(today), func(port string) bool { return d.cfg.Ports.HasMessage(fate, port) || d.sends.isServedByChain(port) })
		reason = fmt.Sprintf("delivered to %s under an earlier deployment, but not to %s in the current one; resume the message to send it there, or discard it to remove it from its source",
			strings.Join(reached, ", "), strings.Join(missing, ", "))
		if slices.ContainsFunc(missing, func(port string) bool { return slices.Contains(reached, port) }) {
			reason = fmt.Sprintf("delivered to an earlier destination, not to the current destination of %s; resume the message to send it there, or discard it to remove it from its source",
				strings.Join(missing, ", "))
		}
	}
	if len(missing) == 0 {
		return false, nil
	}
	s := items.Suspension(because(reasons.Changed, reason))
	s.Missing = missing
	s.KeepDeliveries = !fate.GetUnclear()
	if err := d.suspend(ctx, s); err != nil {
		return false, err
	}
	return true, nil
}

// deliveredPorts returns the ports that have delivered an item or its parts.
func deliveredPorts(f *pb.Fate) []string {
	if !f.GetParts().IsSplit() {
		return f.GetDelivered()
	}
	var ports []string
	for _, d := range f.GetDeliveries() {
		ports = append(ports, d.GetPort())
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// currentPorts returns a known item's ports under the current deployment. If the location has
// routes, it may have to reread the item, because routes can use properties derived from the
// content.
func (d *Delivery) currentPorts(ctx context.Context) ([]string, error) {
	// Each part went to the ports of its time, and a failed message needs no other port.
	fate := d.fate.current()
	split := fate.GetParts().IsSplit()
	switch {
	case split && ledger.HasPartDeliveries(fate):
	case split, locationFailure(fate) != nil:
		return nil, nil
	case d.choice.chosen != nil:
		return d.choice.chosen, nil
	}
	if !d.cfg.Router.HasRoutes() {
		return d.cfg.Router.fixed, nil
	}
	if err := d.reread(ctx); ports.KindOf(err) == adapterpb.Error_GONE {
		return nil, nil // there is nothing to remove
	} else if err != nil {
		return nil, fmt.Errorf("read item to recheck its routes before removal: %w", err)
	}
	m, err := d.steps.reprocess(ctx, d.m)
	if err != nil {
		return nil, fmt.Errorf("process item to recheck its routes before removal: %w", err)
	}
	if m != nil {
		return d.cfg.Router.portsOf(m)
	}
	if split && d.steps.parts != nil {
		return d.cfg.Router.portsOfParts(d.steps.parts)
	}
	return nil, nil
}
