package groups

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/internal/restorerisk"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/renewal"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/node/queues"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// plan describes what a group should run.
type plan struct {
	*planning.Group
	rebuilt  uint64 // number of adapter reloads when the plan was built
	binaries chosenBinaries
	// renewed is closed when a certificate file changes after the plan was built.
	renewed <-chan struct{}
	// addresses are the group's floating addresses.
	addresses []config.Address
	// listeners has the names of the deployment's listening locations, by host.
	listeners    map[string][]string
	nodeDraining bool
	leaving      bool // the node had begun to shut down
	// listenPaths has the address and path of every deployed listener, even a disabled one.
	listenPaths map[handlerID][]processes.ListenPath
	usesTLS     map[string]bool // by listener
	// storesDown means that awaitStore has timed out while this plan was being replaced.
	storesDown bool
	// portsOf returns the ports that a location can reach. It is nil without a deployment.
	portsOf func(location string) []string
	// handlers and locations index the plan.
	handlers  map[handlerID]planning.Host
	locations map[string]plannedLocation
}

// plannedLocation is a location with its endpoint's handler and fingerprint.
type plannedLocation struct {
	exchange.Location
	handler         handlerID
	fingerprint     string
	flowFingerprint string // omits the endpoint
	ignoresCase     bool   // its patterns match names in any case
}

func newPlan(g *planning.Group, rebuilt uint64) *plan {
	p := &plan{Group: g, rebuilt: rebuilt, handlers: map[handlerID]planning.Host{}, locations: map[string]plannedLocation{}}
	for _, l := range g.Locations {
		p.locations[l.Name] = plannedLocation{Location: l}
	}
	for _, h := range g.Hosts {
		for adapter, endpoints := range h.Endpoints {
			id := handlerID{h.Name, adapter}
			p.handlers[id] = h
			for _, e := range endpoints {
				if e.Receive {
					p.locations[e.Name] = plannedLocation{
						Location: p.locations[e.Name].Location, handler: id, fingerprint: e.Fingerprint, flowFingerprint: g.FlowFingerprints[e.Name],
					}
				}
			}
		}
	}
	return p
}

func (p *plan) markIgnoredCase(d *config.Deployment, adapters map[string]config.AdapterFacts) {
	byAdapter := map[string]overlap.Rules{}
	for name, l := range p.locations {
		rules, known := byAdapter[l.Adapter]
		if !known {
			rules = overlap.Of(adapters[l.Adapter].ReceiveSchema)
			byAdapter[l.Adapter] = rules
		}
		l.ignoresCase = rules.Meets(d.ReceiveLocations[name].Endpoint, rules.IgnoreCase+"=true")
		p.locations[name] = l
	}
}

// planFor builds a group's plan for this node from the replica's deployment.
func (gs *Groups) planFor(group string, running chosenBinaries) *plan {
	rebuilt, _ := gs.cfg.Adapters.Changes()
	renewed := gs.renewals.Renewed()
	var newest *deployed.Version
	var facts planning.Facts
	var named config.Group
	var multiNode bool
	node, draining := gs.node(), false
	gs.cfg.Deployed.View(func(s *pb.State) {
		newest, facts = gs.cfg.Deployed.Now(s), planning.FactsOf(s, group)
		named, _ = gs.cfg.Deployed.Group(s, group)
		multiNode = planning.MultiNode(s, named)
		draining = s.GetNodes()[gs.cfg.Node].GetOrder() == pb.SetNode_DRAIN
		node.Dependencies = planning.NewestSessions(s)[gs.cfg.Node].GetDependencies()
	})
	newest = scopeOf(newest, group)
	node.Renewals = gs.renewals.Renewals
	chosen := chosenBinaries{}
	node.Binary = chosen.chooser(gs.cfg.Adapters, newest, running)
	binaries := gs.cfg.Adapters
	if newest != nil {
		binaries = binaries.With(newest.Deployment.Adapters)
	}
	adapters, end := binaries.Facts()
	end() // planning does not run the adapters
	node.Schemas = adapters.Adapters
	p, err := planning.Of(group, facts, newest, node)
	addRestoreRisks(p.Ports, func() *restorerisk.Flows {
		return restorerisk.New(newest.Deployment, node.Schemas, queues.Uses(newest.Deployment, binaries.Lookup))
	})
	if err != nil { // the plan is empty in that case
		gs.cfg.Log.Error("the deployment's routes need a newer version of Fairlead on this node", "deployment", p.Version, "error", err)
	}
	gs.reopenOnNewGrants(p)
	if multiNode {
		reopenDirectoryPorts(p, binaries.Lookup)
	}
	gs.guardLoops(p)
	gs.describeSources(p)
	next := newPlan(p, rebuilt)
	next.renewed = renewed
	next.binaries = chosen
	next.addresses, next.nodeDraining, next.leaving = named.Addresses, draining, node.Leaving
	if newest != nil {
		next.listeners = listenersOf(newest.Deployment, func(adapter string) bool { return mayListen(binaries, adapter) })
		next.markIgnoredCase(newest.Deployment, node.Schemas)
		next.portsOf = newest.Deployment.Reach()
		next.listenPaths, next.usesTLS = listenPathsOf(newest.Deployment, binaries)
	}
	return next
}

// loadAndPlan is like planFor, but first waits for the deployment's adapters to load, so that none
// appears to be missing. It returns nil if the group is drained or killed in the meantime.
func (g *group) loadAndPlan(running chosenBinaries) *plan {
	for len(g.cfg.Adapters.Pending(adapterinfo.All)) > 0 {
		newest := g.cfg.Deployed.Newest()
		used := adapterinfo.UsedBy(scopeOf(newest, g.tenure.Group).Applications()...)
		if g.cfg.Adapters.Load(g.planning, used) != nil {
			return nil
		}
		if p := g.planFor(g.tenure.Group, running); g.cfg.Deployed.Newest() == newest {
			return p
		}
	}
	return g.planFor(g.tenure.Group, running)
}

// reopenOnNewGrants makes the fingerprint of each confined endpoint depend on its granted
// directories, because its adapter gets them only when it opens.
func (gs *Groups) reopenOnNewGrants(p *planning.Group) {
	extendFingerprints(p, func(adapter string, e host.Endpoint) string {
		return strings.Join(gs.cfg.Launcher.Confinement(adapter, e).Directories, "\x00")
	})
}

// reopenDirectoryPorts changes the fingerprint of each port that writes to a local directory, because its
// adapter learns only when it opens that other nodes may run it.
func reopenDirectoryPorts(p *planning.Group, lookup func(adapter string) (handler.Binary, error)) {
	extendFingerprints(p, func(adapter string, e host.Endpoint) string {
		binary, err := lookup(adapter)
		if err != nil || e.Receive {
			return ""
		}
		return binary.Directory(false, e.Properties)
	})
}

// extendFingerprints makes each endpoint of a plan reopen when the result of setting changes.
func extendFingerprints(p *planning.Group, setting func(adapter string, e host.Endpoint) string) {
	for _, h := range p.Hosts {
		for _, adapter := range slices.Sorted(maps.Keys(h.Endpoints)) {
			for i := range h.Endpoints[adapter] {
				e := &h.Endpoints[adapter][i]
				if text := setting(adapter, *e); text != "" {
					e.Fingerprint = fmt.Sprintf("%x", sha256.Sum256([]byte(e.Fingerprint+text)))
					p.Fingerprint = fmt.Sprintf("%x", sha256.Sum256([]byte(p.Fingerprint+e.Fingerprint)))
				}
			}
		}
	}
}

// isDeployed reports whether the replica's deployment has an endpoint.
func (gs *Groups) isDeployed(e renewal.Endpoint) bool { return gs.hostOf(e) != "" }

// hostOf returns an endpoint's host in the replica's deployment, or "".
func (gs *Groups) hostOf(e renewal.Endpoint) (host string) {
	gs.cfg.Deployed.View(func(s *pb.State) {
		switch v := gs.cfg.Deployed.Now(s); {
		case v == nil:
		case e.Receive:
			host = v.Deployment.ReceiveLocations[e.Name].Host
		default:
			host = v.Deployment.SendPorts[e.Name].Host
		}
	})
	return host
}

// node describes this node for planning.
func (gs *Groups) node() planning.Node {
	return planning.Node{
		Witness: gs.cfg.Witness, OS: runtime.GOOS, Leaving: gs.isLeaving(),
		Stopped: func(name string, receive bool) (stopped bool) {
			gs.cfg.Ledger.View(func(s *pb.State) { stopped = planning.EndpointStopped(s, name, receive) })
			return stopped
		},
	}
}

// awaitChange waits for a ledger event, a rebuilt adapter or a renewed certificate that outdates the
// applied plan. It returns false when the group is drained or killed.
func (g *group) awaitChange(changes <-chan struct{}) bool {
	if g.planning.Err() != nil { // perhaps before the first plan
		return false
	}
	p := g.plan
	group, event := g.tenure.Group, p.Event
	var leaving <-chan struct{}
	if group == ownership.Local && !p.leaving {
		leaving = g.leaving
	}
	for g.planning.Err() == nil {
		var now uint64
		var affected, deployed bool
		g.cfg.Deployed.View(func(s *pb.State) {
			now = ledger.LastEvent(s)
			// Any application's deployment makes a pending yield stale.
			affected = now != event && (len(p.Foreign) > 0 || needsNewPlan(s, group, event))
			deployed = g.isIn(s)
		})
		rebuilt, nextRebuilt := g.cfg.Adapters.Changes()
		if (affected || rebuilt != p.rebuilt) && deployed {
			return true
		}
		event = now
		var renewed <-chan struct{}
		if deployed {
			renewed = p.renewed
		}
		select {
		case <-g.planning.Done():
		case <-changes:
		case <-nextRebuilt:
		case <-renewed:
			return true
		case <-leaving:
			return true
		}
	}
	return false
}

// isIn reports whether the state's deployment has the group. If not, its owner releases it, and it
// gets no new plan.
func (g *group) isIn(s *pb.State) bool {
	_, named := g.cfg.Deployed.Group(s, g.tenure.Group)
	return named || g.tenure.Group == ownership.Local
}

// yield records in the ledger that this group has stopped the locations that now belong to other
// groups.
func (g *group) yield(ctx context.Context, p *plan) {
	for {
		attempt, cancel := context.WithTimeout(ctx, g.cfg.Lease())
		err := g.cfg.Peers.Propose(attempt, &pb.Command{Kind: &pb.Command_Yield{Yield: &pb.Yield{
			Group: g.tenure.Group, Incarnation: g.tenure.Incarnation, Epoch: g.tenure.Epoch, Version: p.Version,
		}}})
		cancel()
		if err == nil || errors.Is(err, ledger.ErrFenced) || errors.Is(err, ledger.ErrStale) {
			return // if stale, the plan for the newer deployment yields instead
		}
		g.log.Debug("cannot yield locations yet; retrying", "locations", p.Foreign, "error", err)
		if !pause.For(ctx, commitRetry) {
			return
		}
	}
}

// isListener reports whether an endpoint of the replica's deployment is a listener.
func (gs *Groups) isListener(e renewal.Endpoint) bool {
	newest := gs.cfg.Deployed.Newest()
	if !e.Receive || newest == nil {
		return false
	}
	binary, err := gs.cfg.Adapters.Lookup(newest.Deployment.ReceiveLocations[e.Name].Adapter)
	return err == nil && binary.Listens()
}

// describeSources tells the plan's locations what they need to know to report their backlogs.
func (gs *Groups) describeSources(p *planning.Group) {
	listens := map[string]bool{}
	for i := range p.Locations {
		l := &p.Locations[i]
		if _, known := listens[l.Adapter]; !known {
			binary, err := gs.cfg.Adapters.Lookup(l.Adapter)
			listens[l.Adapter] = err == nil && binary.Listens()
		}
		l.Listens = listens[l.Adapter]
		l.BelongsElsewhere = func(name string) bool {
			flows := gs.flowCache.flows.Load() // every report refreshes it
			return flows != nil && flows.BelongsElsewhere(l.Name, name)
		}
	}
}
