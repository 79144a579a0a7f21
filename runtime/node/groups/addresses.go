package groups

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// addressGrace is how long a floating address may fail before its group fails over. It outlasts a
// link that renegotiates.
const addressGrace = 3 * time.Second

// updateAddresses gives the group the plan's floating addresses.
func (g *group) updateAddresses(next *plan) {
	g.addresses.Update(next.addresses)
	if len(next.addresses) > 0 {
		g.watchOnce.Do(func() { g.watching.Go(g.watchAddresses) })
	}
}

// markListenersForDrain makes the group's listeners restart if the plan removes an address, so that
// requests in flight are answered from it first. It reports whether there are any.
func (g *group) markListenersForDrain(next *plan) (marked bool) {
	removed := func(a config.Address) bool { return !slices.Contains(next.addresses, a) }
	if !slices.ContainsFunc(g.plan.addresses, removed) {
		return false
	}
	for name, l := range g.locations {
		if slices.Contains(g.plan.listeners[l.handler.host], name) {
			l.stopping, marked = true, true
		}
	}
	return marked
}

// watchAddresses fails the group over if this node cannot add one of its addresses.
func (g *group) watchAddresses() {
	for pause.For(g.ctx, addressGrace/6) {
		if why := g.addresses.Failure(addressGrace); why != "" {
			if !g.failOver(why) {
				g.failLater(g.ctx, why, func() string { return g.addresses.Failure(addressGrace) })
			}
			return
		}
	}
}
