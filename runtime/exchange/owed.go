package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// unclearSource is why an item is suspended whose fate is from before sources had an identity.
const unclearSource = "its location read another server or account before, and nobody can tell from which of them this item was known: " +
	"resume sends it to every port, discard leaves it undelivered"

// suspendIfOwed suspends an item that was delivered under an earlier deployment if a port of
// today's deployment lacks it: an item must not leave its source before that.
func (d *delivery) suspendIfOwed(ctx context.Context) (held bool, err error) {
	fate := d.currentFate()
	if d.routed && !fate.GetUnclear() {
		return false, nil
	}
	today, err := d.currentPorts(ctx)
	if err != nil {
		return false, err
	}
	missing, reason := today, unclearSource
	if !fate.GetUnclear() {
		missing = slices.DeleteFunc(slices.Clone(today), func(port string) bool { return d.r.e.hasMessage(fate, port) })
		reason = fmt.Sprintf("it was delivered to %s under an earlier deployment, and %s of today has not got it: resume sends it there, discard removes it from its source",
			strings.Join(fate.GetDelivered(), ", "), strings.Join(missing, ", "))
	}
	if len(missing) == 0 {
		return false, nil
	}
	if err := d.suspend(ctx, &pb.Suspend{Reason: reason, Missing: missing}); err != nil {
		if errors.Is(err, ledger.ErrIllegal) {
			err = fmt.Errorf("the item stays at its source until every node runs this version of Fairlead: %s", reason)
		}
		return false, err
	}
	return true, nil
}

// suspensionOf returns the suspension of an item that some ports gave up. Ports that are no
// longer deployed are replaced by those to which the item would go today.
func (d *delivery) suspensionOf(ctx context.Context, reason string) *pb.Suspend {
	s, fate := &pb.Suspend{Reason: reason}, d.currentFate()
	deployed := func(port string) bool { return d.r.e.sendPorts.get(port) != nil }
	left := slices.DeleteFunc(slices.Clone(fate.GetPending()), func(port string) bool { return !deployed(port) })
	if len(left) == len(fate.GetPending()) {
		return s
	}
	today, err := d.currentPorts(ctx)
	if err != nil {
		return s // the reason names the port that is no longer deployed
	}
	for _, port := range today {
		if !d.r.e.hasMessage(fate, port) && !slices.Contains(left, port) {
			left = append(left, port)
		}
	}
	if s.Missing = left; len(left) > 0 {
		s.Reason += "; resume sends it to " + strings.Join(left, ", ") + " of today"
	}
	return s
}

// currentPorts returns the ports to which a known item would go today. If the location has
// routes, the item may have to be read again, because routes can use properties of the content.
func (d *delivery) currentPorts(ctx context.Context) ([]string, error) {
	if d.r.loc.Route == nil {
		return d.r.loc.Ports, nil
	}
	if err := d.reread(ctx); kindOf(err) == adapterpb.Error_GONE {
		return nil, nil // there is nothing to remove
	} else if err != nil {
		return nil, fmt.Errorf("read, to route it again before it is removed: %w", err)
	}
	m, err := d.r.loc.Process.apply(ctx, d.m)
	if err != nil {
		return nil, fmt.Errorf("process, to route it again before it is removed: %w", err)
	}
	return d.r.portsOf(m)
}

// hasMessage reports whether a port needs the message no more: the port or its backup has the
// message, or an operator has discarded it for the port.
func (e *Exchange) hasMessage(f *pb.Fate, port string) bool {
	for hops := 0; port != "" && hops <= len(e.sendPorts.all()); hops++ {
		if slices.Contains(f.GetDelivered(), port) || slices.Contains(f.GetWaived(), port) {
			return true
		}
		port = e.sendPorts.policy(port).Backup
	}
	return false
}

// deliveredTo returns the change that records a message's arrival at a port.
func (e *Exchange) deliveredTo(port string) *pb.FateChange {
	return &pb.FateChange{Change: &pb.FateChange_Delivered{Delivered: &pb.Delivered{Ports: []string{port}}}}
}
