package groups

import (
	"sync"

	"github.com/fairlead-io/fairlead/internal/overlap"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// flowCache holds the flows of all applications in one deployment.
type flowCache struct {
	mu      sync.Mutex
	version *deployed.Version
	rebuilt uint64 // number of adapter reloads
	flows   *overlap.Flows
}

// flows returns the flows of the newest deployment, or nil if there is none. They are not part of
// a plan, because a loop can pass through other applications, whose deployments leave the plan as it is.
func (gs *Groups) flows() *overlap.Flows {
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
		c.flows = newest.Deployment.LoopGraph(facts.Adapters)
	}
	return c.flows
}

// guardLoops makes routing fail for circulating messages at the plan's locations that are in a loop.
func (gs *Groups) guardLoops(p *planning.Group) {
	flows := gs.flows()
	if flows == nil {
		return
	}
	guarded := map[string]bool{}
	for i := range p.Locations {
		l := &p.Locations[i]
		if _, inLoop := flows.LoopOf(l.Name); inLoop {
			guarded[l.Name] = true
			gs.guard(l)
		}
	}
	// A running location cannot gain or lose the guard.
	extendFingerprints(p, func(_ string, e host.Endpoint) string {
		if e.Receive && guarded[e.Name] {
			return "loop"
		}
		return ""
	})
}

func (gs *Groups) guard(l *exchange.Location) {
	unguarded := *l
	l.Route = func(properties map[string]string) ([]string, error) {
		if err := gs.trails.Check(gs.flows(), unguarded.Name, properties); err != nil {
			return nil, err
		}
		if unguarded.Route == nil {
			return unguarded.Ports, nil
		}
		return unguarded.Route(properties)
	}
	l.Wrote = func(properties map[string]string, port, path string) {
		gs.trails.Wrote(gs.flows(), unguarded.Name, properties, port, path)
	}
}

// reportLoops warns of the plan's locations that are in a certain loop, which only a deployment
// from an earlier version can have.
func (gs *Groups) reportLoops(to *view.Report, p *plan) {
	flows := gs.flows()
	if flows == nil {
		return
	}
	for name := range p.locations {
		if loop, _ := flows.LoopOf(name); loop.Certain {
			to.AddWarning(name, true, loop.Problem()+"; "+overlap.LoopRemedy)
		}
	}
}
