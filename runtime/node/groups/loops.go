package groups

import (
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// flowCache holds the flows of all applications in one deployment.
type flowCache struct {
	mu      sync.Mutex
	version *deployed.Version
	rebuilt uint64                        // number of adapter reloads
	flows   atomic.Pointer[overlap.Flows] // may be read without mu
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
		facts, end := gs.cfg.Adapters.With(newest.Deployment.Adapters).Facts()
		defer end()
		c.version = newest
		c.rebuilt = rebuilt
		c.flows.Store(newest.Deployment.LoopGraph(facts.Adapters))
	}
	return c.flows.Load()
}

// guardLoops gives a guard to each of the plan's locations that is in a loop.
func (gs *Groups) guardLoops(p *planning.Group) {
	flows := gs.flows()
	if flows == nil {
		return
	}
	guarded := map[string]bool{}
	for i := range p.Locations {
		l := &p.Locations[i]
		if flows.IsInLoop(l.Name) {
			guarded[l.Name] = true
			l.Loops = loopGuard{location: l.Name, flows: gs.flows, trails: &gs.trails}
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

// loopGuard connects one location to the node's trails.
type loopGuard struct {
	location string
	flows    func() *overlap.Flows
	trails   *overlap.Trails
}

func (g loopGuard) item(properties map[string]string) overlap.Item {
	return overlap.Item{Location: g.location, Properties: properties}
}

func (g loopGuard) Check(properties map[string]string, ports []string) error {
	return g.trails.Check(g.flows(), g.item(properties), ports)
}

func (g loopGuard) Sending(properties map[string]string, port, deliveryID string) {
	g.trails.Sending(g.flows(), g.item(properties), port, deliveryID)
}

func (g loopGuard) Wrote(properties map[string]string, port, written string) {
	g.trails.Wrote(g.flows(), g.item(properties), port, written)
}

func (g loopGuard) Responded(properties map[string]string, port, messageID string) {
	g.trails.Responded(g.flows(), g.item(properties), port, messageID)
}

// reportLoops warns of the plan's locations that read their own output.
func (gs *Groups) reportLoops(to *view.Report, p *plan) {
	flows := gs.flows()
	if flows == nil {
		return
	}
	for name := range p.locations {
		if warning := gs.trails.Warning(flows, name); warning != "" {
			to.AddWarning(name, true, reasons.Loop, warning)
		}
	}
}
