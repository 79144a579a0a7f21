package groups

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// StopSharing drains this node's part of the shared locations before it shuts down, so that it leaves
// no message in doubt. It waits for at most their drain timeout, or until ctx is done.
func (gs *Groups) StopSharing(ctx context.Context) {
	gs.leavingOnce.Do(func() { close(gs.leaving) })
	shares := func(g *group) bool { return g.tenure.Group == ownership.Local && len(g.runningLocations()) > 0 }
	if !slices.ContainsFunc(gs.list(), shares) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, gs.DrainTimeout(ownership.Local))
	defer cancel()
	for polls := 0; slices.ContainsFunc(gs.list(), shares) && pause.For(ctx, pause.Doubling(minPoll, maxPoll, polls)); {
		polls++
	}
}

// awaitOtherListeners waits for the begun requests of this node's other groups that need this group's
// ports. All groups drain together at a shutdown, and there may be no other node to take the ports over.
func (g *group) awaitOtherListeners(ctx context.Context) {
	ports := g.appliedPlan().portNames()
	isOwn := func(port string) bool { return ports[port] }
	for _, other := range g.list() {
		p := other.appliedPlan()
		if other == g || p == nil || p.portsOf == nil {
			continue
		}
		for _, l := range other.runningLocations() {
			h := other.handlerOfLocation(l.Name)
			if h == nil || !l.Listens || !slices.ContainsFunc(p.portsOf(l.Name), isOwn) {
				continue
			}
			if wait := h.FinishRequests(ctx, l.Name); wait != nil {
				wait()
			}
		}
	}
}

// portNames returns the send ports that the group runs. p may be nil.
func (p *plan) portNames() map[string]bool {
	if p == nil {
		return nil
	}
	names := map[string]bool{}
	for id, h := range p.handlers {
		for _, e := range h.Endpoints[id.adapter] {
			if !e.Receive {
				names[e.Name] = true
			}
		}
	}
	return names
}

func (gs *Groups) isLeaving() bool {
	select {
	case <-gs.leaving:
		return true
	default:
		return false
	}
}
