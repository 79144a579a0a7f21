package groups

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/host"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// apply reconciles the running endpoints with the plan. Unchanged endpoints keep running.
func (g *group) apply(next *plan) {
	first := g.plan == nil
	if first { // a takeover does not wait for anything
		g.updateAddresses(next)
	}
	g.bindSteps(next)
	g.announceListeners(next)
	draining := !first && g.markListenersForDrain(next)
	if !first && next.Version != g.plan.Version {
		g.reroute(next)
	}
	restart := first || draining || next.Fingerprint != g.plan.Fingerprint
	if restart {
		g.restartSeparately(next)
		if !g.stopChanged(next) {
			return
		}
	}
	g.updateAddresses(next) // only now, because a draining listener answers from its old address
	g.chains.Plan(next.steps())
	g.exchange.SetPorts(next.Ports)
	if restart {
		g.start(next)
	}
	for name, fingerprint := range next.PortFingerprints {
		if first {
			g.exchange.InheritOutage(name)
		} else if fingerprint != g.plan.PortFingerprints[name] {
			g.exchange.RetryPort(name)
		}
	}
	for id, h := range g.handlers {
		h.SetRestartPolicy(next.handlers[id].Restart)
		h.SetStartTimeout(next.handlers[id].StartTimeout)
	}
	g.mu.Lock()
	g.plan = next
	g.mu.Unlock()
	g.follows.Store(next.Version)
	if len(next.Foreign) > 0 {
		g.yield(g.planning, next)
	}
}

// reroute immediately gives the new routes and ports to the locations that keep running, however
// long the others take to stop. Until then, existing ports keep their policies and destinations,
// and removed ports stay known, so that messages in flight to them are not suspended.
func (g *group) reroute(next *plan) {
	r := g.restartsFor(next)
	draining, cancel := context.WithTimeout(g.ctx, next.DrainTimeout) // a handover keeps its first deadline
	defer cancel()
	for name := range r.locations {
		g.stopIntake(draining, name, r)
	}
	g.markStopping(r)
	ports := maps.Clone(next.Ports)
	maps.Copy(ports, g.plan.Ports)
	g.exchange.SetPorts(ports)
	g.openNewPorts(next, r)
	for name := range g.locations {
		if !r.locations[name] || r.keepsDeliveries[name] {
			g.exchange.SetRoute(name, next.locations[name].Route)
		}
	}
}

// openNewPorts opens new ports early, where nothing has to stop first.
func (g *group) openNewPorts(next *plan, r restarts) {
	known := map[string]bool{}
	for _, h := range g.handlers {
		for _, e := range h.endpoints {
			known[e.Name] = known[e.Name] || !e.Receive
		}
	}
	for id, want := range next.handlers {
		all := want.Endpoints[id.adapter]
		added := slices.DeleteFunc(slices.Clone(all), func(e host.Endpoint) bool { return e.Receive || known[e.Name] })
		switch h := g.handlers[id]; {
		case len(added) == 0 || r.handlers[id]:
		case h != nil:
			g.updateHandler(g.ctx, h, slices.Concat(h.endpoints, added))
		case len(added) == len(all):
			g.startHandler(id, next)
		}
	}
}

// stopChanged stops the endpoints that the plan changes. It returns false if the group is ending instead.
func (g *group) stopChanged(next *plan) bool {
	for removed := false; g.planning.Err() == nil; {
		r := g.restartsFor(next)
		if len(r.locations)+len(r.handlers) > 0 {
			g.log.Info("restarting changed endpoints", "deployment", next.Version, "locations", r.locationNames(), "handlers", len(r.handlers))
		}
		removed = removed || len(r.endingDeliveries(r.locationNames()...)) > 0
		ctx, cancel := context.WithTimeout(g.ctx, next.DrainTimeout)
		stopped := g.stop(ctx, r, next)
		cancel()
		if stopped {
			return !removed && g.planning.Err() == nil || g.awaitOwnCommits()
		}
	}
	return false
}

// stop drains and stops locations and handlers within ctx. The remaining handlers replace their
// changed ports with those of next. It returns false if one of them turns out to need a restart.
//
// Locations drain first, so that their messages in flight still go through the ports that they
// were read for.
func (g *group) stop(ctx context.Context, r restarts, next *plan) bool {
	g.markStopping(r)
	draining, cancel := withReserve(ctx)
	g.drainLocations(draining, r.locationNames(), r)
	if next == nil && g.isLeaving() {
		g.awaitOtherListeners(draining)
	}
	cancel()
	return g.closeDrained(ctx, r, next)
}

// closeDrained is the part of stop that follows the locations' drain.
func (g *group) closeDrained(ctx context.Context, r restarts, next *plan) bool {
	var stopping sync.WaitGroup
	var stuck atomic.Bool
	for _, h := range g.runningHandlers() {
		stopping.Go(func() {
			if r.handlers[h.id] {
				g.endHandler(h, func(h *host.Host) error { return h.Stop(ctx) })
			} else if !g.updateHandler(ctx, h, g.withoutStopped(next.handlers[h.id].Endpoints[h.id.adapter], r)) {
				stuck.Store(true)
			}
		})
	}
	stopping.Wait()
	g.mu.Lock()
	maps.DeleteFunc(g.handlers, func(id handlerID, _ *runningHandler) bool { return r.handlers[id] })
	g.mu.Unlock()
	if stuck.Load() {
		return false
	}
	g.endLocations(ctx, r.locationNames(), r, next)
	return true
}

// withoutStopped omits the locations that do not keep running.
func (g *group) withoutStopped(endpoints []host.Endpoint, r restarts) []host.Endpoint {
	return slices.DeleteFunc(slices.Clone(endpoints), func(e host.Endpoint) bool {
		return e.Receive && (r.locations[e.Name] || g.locations[e.Name] == nil)
	})
}

// maxReserve is the maximum part of drain_timeout that is reserved for the ports.
const maxReserve = 5 * time.Second

// withReserve returns a context that expires before ctx does. That leaves the ports time to
// finish their sends in flight, which may come from other groups.
func withReserve(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, deadline.Add(-min(time.Until(deadline)/4, maxReserve)))
}

// commitRetry is the delay before a proposal is retried.
const commitRetry = 200 * time.Millisecond

// awaitOwnCommits waits until the replica has applied everything that the group has committed,
// because a restarted location reads its fates from there. It returns false if the group ends first.
func (g *group) awaitOwnCommits() bool {
	empty := &pb.FateBatch{Group: g.tenure.Group, Incarnation: g.tenure.Incarnation, Epoch: g.tenure.Epoch}
	for g.planning.Err() == nil {
		attempt, cancel := context.WithTimeout(g.planning, g.cfg.Lease())
		err := g.cfg.Peers.ProposeAndApply(attempt, &pb.Command{Kind: &pb.Command_Fates{Fates: empty}})
		cancel()
		if err == nil {
			return true
		}
		if !errors.Is(err, context.Canceled) {
			g.log.Debug("waiting for the replica before locations restart", "error", err)
		}
		pause.For(g.planning, commitRetry)
	}
	return false
}

// start starts the locations and handlers of the plan that are not running. New locations start
// only now, after all old ones have stopped, because they may read the same folder.
func (g *group) start(next *plan) {
	for !g.startMissing(next) { // a process has just crashed
		if !g.stopChanged(next) {
			return
		}
	}
}

// startMissing is one attempt of start. It returns false if a handler turns out to need a restart.
func (g *group) startMissing(next *plan) bool {
	g.stopCommands()
	for name, l := range next.locations {
		if g.locations[name] == nil {
			g.addLocation(l)
		}
	}
	g.stopCommands = g.startCommands(next.Locations)
	stuck := false
	for _, id := range slices.SortedFunc(maps.Keys(next.handlers), handlerID.compare) {
		h := g.handlers[id]
		if h == nil {
			g.startHandler(id, next)
			continue
		}
		if g.updateHandler(g.ctx, h, next.handlers[id].Endpoints[id.adapter]) {
			h.planned.Store(next)
		} else {
			stuck = true
		}
	}
	return !stuck
}
