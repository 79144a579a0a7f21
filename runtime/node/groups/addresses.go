package groups

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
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

// watchAddresses fails the group over if this node cannot add one of its addresses.
func (g *group) watchAddresses() {
	for pause.For(g.ctx, addressGrace/6) {
		if why := g.addresses.Failure(addressGrace); why != "" {
			g.fail(g.ctx, why, func() bool { return g.addresses.Failure(addressGrace) != "" })
			return
		}
	}
}
