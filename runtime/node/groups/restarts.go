package groups

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/host"
)

// restarts are the running locations and handlers that have to stop. They start again if the next
// plan has them.
type restarts struct {
	locations map[string]bool
	handlers  map[handlerID]bool
	// handovers marks the locations that keep listening while they restart.
	handovers map[string]bool
	// keepsDeliveries marks the listeners of which only the endpoint restarts.
	keepsDeliveries map[string]bool
}

// endingDeliveries returns those of the locations that do not keep their deliveries.
func (r restarts) endingDeliveries(names ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return r.keepsDeliveries[name] })
}

func (r restarts) locationNames() []string { return slices.Sorted(maps.Keys(r.locations)) }

// everything returns all locations and handlers, for a handover.
func (g *group) everything() restarts {
	r := restarts{locations: map[string]bool{}, handlers: map[handlerID]bool{}}
	for name := range g.locations {
		r.locations[name] = true
	}
	for id := range g.handlers {
		r.handlers[id] = true
	}
	return r
}

// restartsFor returns the restarts that are needed before the plan can run. A handler keeps running if it can
// open and close its changed endpoints one by one.
func (g *group) restartsFor(next *plan) restarts {
	r := restarts{locations: map[string]bool{}, handlers: map[handlerID]bool{}}
	stopHandler := func(id handlerID) { r.handlers[id] = true }
	changeEndpoint := func(id handlerID) {
		if h := g.handlers[id]; h != nil && !h.Reconfigurable(id.adapter) {
			stopHandler(id)
		}
	}
	for id, h := range g.handlers {
		switch want, ok := next.handlers[id]; {
		case !ok || h.stuck || want.Process(id.adapter) != h.process:
			stopHandler(id)
		case !slices.EqualFunc(h.endpoints, want.Endpoints[id.adapter], sameEndpoint):
			changeEndpoint(id)
		}
	}
	// A location stops with its handler, and with the location that reads the files of its claims.
	// Either can cascade to further locations.
	for again := true; again; {
		again = false
		for name, l := range g.locations {
			changed := l.stopping || l.fingerprint != next.locations[name].fingerprint
			if !r.locations[name] && (changed || r.handlers[l.handler] || r.locations[l.Claims]) {
				r.locations[name], again = true, true
				changeEndpoint(l.handler)
			}
		}
	}
	r.handovers = g.handovers(r, next)
	r.keepsDeliveries = g.endpointChanges(r, next)
	return r
}

func sameEndpoint(a, b host.Endpoint) bool { return a.Fingerprint == b.Fingerprint }
