package groups

import (
	"sync"

	"github.com/fairlead-io/fairlead/internal/overlap"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/route"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// flowCache holds the flows of all applications in one deployment.
type flowCache struct {
	mu      sync.Mutex
	version *deployed.Version
	rebuilt uint64 // number of adapter reloads
	flows   *overlap.Flows
}

// flows returns the newest deployment and its flows, or nil if there is none. They are not part of
// a plan, because a loop can pass through other applications, whose deployments leave the plan as it is.
func (gs *Groups) flows() (*deployed.Version, *overlap.Flows) {
	c := &gs.flowCache
	c.mu.Lock()
	defer c.mu.Unlock()
	newest := gs.cfg.Deployed.Newest()
	rebuilt, _ := gs.cfg.Adapters.Changes()
	if newest != nil && (newest != c.version || rebuilt != c.rebuilt) {
		facts, end := gs.cfg.Adapters.Facts()
		defer end()
		c.version = newest
		c.rebuilt = rebuilt
		c.flows = newest.Deployment.Flows(facts.Adapters)
	}
	return c.version, c.flows
}

// guardLoops makes routing fail for circulating messages at the plan's locations that are in a loop.
func (gs *Groups) guardLoops(p *planning.Group) {
	_, flows := gs.flows()
	if flows == nil {
		return
	}
	gainsRoute := map[string]bool{}
	for i := range p.Locations {
		l := &p.Locations[i]
		if _, inLoop := flows.LoopOf(l.Name); inLoop {
			gainsRoute[l.Name] = l.Route == nil
			l.Route = gs.guardedRoute(*l)
		}
	}
	// A running location cannot switch between fixed ports and a route.
	extendFingerprints(p, func(_ string, e host.Endpoint) string {
		if e.Receive && gainsRoute[e.Name] {
			return "loop"
		}
		return ""
	})
}

func (gs *Groups) guardedRoute(l exchange.Location) func(map[string]string) ([]string, error) {
	return func(properties map[string]string) (ports []string, err error) {
		ports = l.Ports
		if l.Route != nil {
			if ports, err = l.Route(properties); err != nil {
				return nil, err
			}
		}
		v, flows := gs.flows()
		err = flows.Check(l.Name, properties, ports, func(location string, properties map[string]string) ([]string, error) {
			routes, err := v.Routes()
			if err != nil {
				return nil, err
			}
			return routes.Route(route.Message{Location: location, Adapter: v.Deployment.ReceiveLocations[location].Adapter, Context: properties})
		})
		if err != nil {
			return nil, err
		}
		return ports, nil
	}
}

// reportLoops warns of the plan's locations that are in a certain loop, which only a deployment
// from an earlier version can have.
func (gs *Groups) reportLoops(to *view.Report, p *plan) {
	_, flows := gs.flows()
	if flows == nil {
		return
	}
	for name := range p.locations {
		if loop, _ := flows.LoopOf(name); loop.Certain {
			to.AddWarning(name, true, loop.Problem()+"; "+overlap.LoopRemedy)
		}
	}
}
