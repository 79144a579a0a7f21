package groups

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
)

// A draining listener delays or refuses its senders, and another drain can take all of drain_timeout. So a listener that
// depends on no other change restarts on its own. All other changes still take effect together.

// jointDrain is how long drained endpoints wait for the others. Restarting together is cheaper, and listeners
// on one address may have to agree on their settings.
const jointDrain = time.Second

// restartSeparately restarts each independent listener, and the rest of the changes, as soon as it has drained.
// It leaves everything to stopChanged if no drain is slow, and whatever remains if a handler is stuck.
func (g *group) restartSeparately(next *plan) {
	rest := g.restartsFor(next)
	listeners := g.independentListeners(rest, next)
	if len(listeners) == 0 {
		return
	}
	g.markStopping(rest)
	maps.DeleteFunc(rest.locations, func(name string, _ bool) bool { return slices.Contains(listeners, name) })

	var drains sync.WaitGroup
	ctx, cancel := context.WithTimeout(g.ctx, next.DrainTimeout)
	defer cancel()
	draining, cancelDraining := withReserve(ctx)
	defer cancelDraining()
	defer drains.Wait()
	ready := make(chan func() bool, len(listeners)+1)
	drain := func(names []string, restart func() bool) {
		drains.Go(func() {
			g.drainLocations(draining, names, rest)
			ready <- restart
		})
	}
	drain(rest.locationNames(), func() bool { return g.restartRest(ctx, rest, next, listeners) })
	for _, name := range listeners {
		drain([]string{name}, func() bool { return g.restartListener(ctx, name, rest, next) })
	}

	early := receiveFor(min(jointDrain, next.DrainTimeout/2), ready)
	if len(early) == cap(ready) {
		return
	}
	for _, restart := range early {
		ready <- restart
	}
	g.log.Info("restarting changed endpoints as they finish their work", "deployment", next.Version, "listeners", listeners)
	for range cap(ready) {
		restart := <-ready
		if g.planning.Err() != nil || !restart() {
			return
		}
	}
}

// receiveFor returns the values that arrive in time, up to the channel's capacity.
func receiveFor[T any](limit time.Duration, values <-chan T) (received []T) {
	timeout := time.After(limit)
	for len(received) < cap(values) {
		select {
		case v := <-values:
			received = append(received, v)
		case <-timeout:
			return received
		}
	}
	return received
}

// independentListeners returns the restarting listeners that keep their place and reach no changed port.
// A location and its port may have been changed to match each other.
func (g *group) independentListeners(r restarts, next *plan) (names []string) {
	if g.plan == nil || !slices.Equal(g.plan.addresses, next.addresses) {
		return nil
	}
	changed := g.changedPorts(r, next)
	for _, name := range r.locationNames() {
		if r.handlers[g.locations[name].handler] || !g.keepsPlace(name, next) {
			continue
		}
		ports := slices.Concat(g.plan.portsOf(name), next.portsOf(name))
		if !slices.ContainsFunc(ports, func(port string) bool { return changed[port] }) {
			names = append(names, name)
		}
	}
	return names
}

// endpointChanges returns the restarting listeners whose deliveries can continue. An endpoint governs a
// request only until it is submitted.
func (g *group) endpointChanges(r restarts, next *plan) map[string]bool {
	names := map[string]bool{}
	for name := range r.locations {
		was := g.locations[name]
		sameFlow := was.Listens && was.flowFingerprint == next.locations[name].flowFingerprint
		canStay := !was.draining && !r.handlers[was.handler] && !r.locations[was.Claims]
		names[name] = sameFlow && canStay
	}
	return names
}

// handovers returns the restarting listeners that can keep their sockets, and so need not refuse anyone.
func (g *group) handovers(r restarts, next *plan) map[string]bool {
	if g.plan == nil || !slices.Equal(g.plan.addresses, next.addresses) {
		return nil
	}
	names := map[string]bool{}
	for name := range r.locations {
		sameProcess := !r.handlers[g.locations[name].handler]
		names[name] = sameProcess && g.keepsPlace(name, next) && g.plan.usesTLS[name] == next.usesTLS[name]
	}
	return names
}

// keepsPlace reports whether a location is a listener that takes nothing over from another location.
func (g *group) keepsPlace(name string, next *plan) bool {
	was := g.locations[name]
	now := next.locations[name]
	if !now.Listens || was.Claims != "" || now.Claims != "" {
		return false
	}
	sameSource := was.handler == now.handler && was.Record == now.Record
	return sameSource && g.plan.listenPath(name) == next.listenPath(name)
}

func (p *plan) listenPath(location string) processes.ListenPath {
	for _, path := range p.listenPaths[p.locations[location].handler] {
		if path.Location == location {
			return path
		}
	}
	return processes.ListenPath{}
}

// changedPorts returns the existing ports that the plan changes, removes or restarts.
func (g *group) changedPorts(r restarts, next *plan) map[string]bool {
	changed := map[string]bool{}
	for name := range g.plan.Ports {
		changed[name] = g.plan.PortFingerprints[name] != next.PortFingerprints[name]
	}
	for id := range r.handlers {
		for _, e := range g.handlers[id].endpoints {
			if !e.Receive {
				changed[e.Name] = true
			}
		}
	}
	return changed
}

// restartListener replaces a drained listener. It returns false if its handler is stuck or the group is ending.
func (g *group) restartListener(ctx context.Context, name string, r restarts, next *plan) bool {
	h := g.handlerOfLocation(name)
	at := indexOfLocation(h.endpoints, name)
	others := slices.Delete(slices.Clone(h.endpoints), at, at+1)
	if !g.updateHandler(ctx, h, others) {
		return false
	}
	g.endLocations(ctx, []string{name}, r, next)
	if !r.keepsDeliveries[name] {
		if !g.awaitOwnCommits() {
			return false
		}
		g.stopCommands()
		g.addLocation(next.locations[name])
		g.stopCommands = g.startCommands(g.exchangeLocations())
	}
	planned := next.handlers[h.id].Endpoints[h.id.adapter]
	return g.updateHandler(g.ctx, h, slices.Insert(slices.Clone(others), at, planned[indexOfLocation(planned, name)]))
}

// restartRest is like restartListener, for all changes except those of the given listeners.
func (g *group) restartRest(ctx context.Context, r restarts, next *plan, listeners []string) bool {
	interim := g.keeping(listeners, next)
	if !g.closeDrained(ctx, r, interim) || !g.awaitOwnCommits() {
		return false
	}
	g.exchange.SetPorts(next.Ports)
	return g.startMissing(interim)
}

// keeping returns a copy of a plan in which the listeners have the endpoints that are running now.
func (g *group) keeping(listeners []string, next *plan) *plan {
	interim := *next
	interim.handlers = maps.Clone(next.handlers)
	for _, name := range listeners {
		h := g.handlerOfLocation(name)
		spec := interim.handlers[h.id]
		endpoints := slices.Clone(spec.Endpoints[h.id.adapter])
		endpoints[indexOfLocation(endpoints, name)] = h.endpoints[indexOfLocation(h.endpoints, name)]
		spec.Endpoints = maps.Clone(spec.Endpoints)
		spec.Endpoints[h.id.adapter] = endpoints
		interim.handlers[h.id] = spec
	}
	return &interim
}

func indexOfLocation(endpoints []host.Endpoint, name string) int {
	return slices.IndexFunc(endpoints, func(e host.Endpoint) bool { return e.Receive && e.Name == name })
}
