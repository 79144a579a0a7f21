package delivery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
)

// A port responds to a message again if no port has a lookup's result, or if an operator repeats a call.
// The result keeps its ID and its fate, whose ports were chosen for the earlier response.

// rerouteResult keeps a new response from following the route of the earlier one. It returns an error if
// it suspends the result.
func (d *Delivery) rerouteResult(ctx context.Context) error {
	fate := d.fate.current()
	resumedToPort := d.fate.item().current().Details().GetBeforeRedirect() != nil
	neverRouted := fate.GetOutput() == nil
	chosenByOperator := resumedToPort && (neverRouted || len(fate.GetWaived()) > 0)
	if len(fate.GetPending()) == 0 || chosenByOperator {
		return nil
	}
	var routed []string
	if d.steps.m != nil {
		routed, _ = d.choice.portsOf(d.steps.m) // routing reports the error
	}
	switch intended := slices.Concat(fate.GetPending(), fate.GetDelivered()); {
	case d.cfg.Ports.standFor(intended, routed, d.recorder.to.Location):
		return nil
	case !resumedToPort && !items.IsPartlySent(fate):
		return d.sends.forgetEarlyIntent(ctx, nil)
	case d.steps.m == nil: // the steps have split or dropped it
		return nil
	}
	return d.suspendRerouted(ctx, routed)
}

// suspendRerouted asks the operator who has resumed a message to confirm its result's new route.
func (d *Delivery) suspendRerouted(ctx context.Context, routed []string) error {
	fate := d.fate.current()
	missing := slices.DeleteFunc(slices.Clone(routed), func(port string) bool { return d.cfg.Ports.HasMessage(fate, port) })
	remedy := "no port on the new route needs the message, so discard it"
	if len(missing) > 0 {
		remedy = "resume the message to send it to " + strings.Join(missing, ", ") + " instead"
	}
	reason := fmt.Sprintf("the new response has another route than the earlier one, which was waiting for %s; %s", strings.Join(fate.GetPending(), ", "), remedy)
	s := items.Suspension(because(reasons.ChainFailed, reason))
	s.Missing = missing
	return cmp.Or(d.suspend(ctx, s), errEnded)
}

// standFor reports whether the intended ports are the routed ones, or have replaced them.
func (p *Ports) standFor(intended, routed []string, location string) bool {
	var current []string
	for _, port := range intended {
		current = append(current, cmp.Or(p.RenamedTo(nil, location, port), port))
	}
	isIntended := func(port string) bool { return slices.Contains(current, port) }
	for _, port := range routed {
		if !slices.ContainsFunc(p.Reachable([]string{port}), isIntended) {
			return false
		}
	}
	reachable := p.Reachable(routed)
	return !slices.ContainsFunc(current, func(port string) bool { return !slices.Contains(reachable, port) })
}
