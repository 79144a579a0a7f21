package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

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
		missing = slices.DeleteFunc(slices.Clone(today), func(port string) bool { return d.cfg.Ports.HasMessage(fate, port) })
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
	if err := d.suspend(ctx, &pb.Suspend{Reason: reason, Missing: missing, KeepDeliveries: !fate.GetUnclear()}); err != nil {
		if errors.Is(err, ledger.ErrIllegal) {
			err = fmt.Errorf("the item stays at its source until every node runs this version of Fairlead: %s", reason)
		}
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

// suspensionOf builds the suspension for an item on which some ports gave up. Ports that are no
// longer deployed are replaced by the item's ports under the current deployment.
func (d *Delivery) suspensionOf(ctx context.Context, reason string) *pb.Suspend {
	s := &pb.Suspend{Reason: reason, KeepDeliveries: true}
	fate := d.fate.current()
	deployed := func(port string) bool { return d.cfg.Ports.Get(port) != nil }
	left := slices.DeleteFunc(slices.Clone(fate.GetPending()), func(port string) bool { return !deployed(port) })
	if len(left) == len(fate.GetPending()) {
		return s
	}
	today, err := d.currentPorts(ctx)
	if err != nil {
		return s // the reason names the port that is no longer deployed
	}
	for _, port := range today {
		if !d.cfg.Ports.HasMessage(fate, port) && !slices.Contains(left, port) {
			left = append(left, port)
		}
	}
	s.Missing = left
	if len(left) > 0 {
		s.Reason += "; resuming sends it to " + strings.Join(left, ", ") + " in the current deployment"
	} else if len(today) > 0 {
		s.Reason += "; all its current destinations have it, so it can be discarded"
	}
	return s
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

// portsOfParts returns the ports to which any of the parts is routed.
func (r *Router) portsOfParts(parts *partSet) (all []string, _ error) {
	for o, err := range parts.outcomes {
		if err != nil {
			return nil, err
		}
		if o.Dropped == "" && o.Failure == nil {
			to, _ := r.portsOf(o.Message) // a part that cannot be routed needs no port
			all = slices.Compact(slices.Sorted(slices.Values(append(all, to...))))
		}
	}
	return all, nil
}

// followRename moves a send's progress to its port's new name.
func (f *fanOut) followRename(ctx context.Context, s *portSend, name string) error {
	if s.mayHaveArrived() {
		f.fate.markInDoubt()
	}
	rename := &pb.Redirect{From: s.port, To: name, Renamed: true}
	if err := f.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Redirect{Redirect: rename}}); err != nil {
		return fmt.Errorf("follow the renamed port: %w", err)
	}
	if !slices.Contains(f.fate.current().GetPending(), name) {
		return errEnded
	}
	f.journal.addEvent(Event{Kind: "routed", Port: name, Text: "new name of " + s.port})
	return nil
}
