package groups

import (
	"errors"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// The errors of HostReady name nothing, because anyone may read them.
var (
	errNotHere      = errors.New("the host does not run on this node")
	errNoLease      = errors.New("this node holds no lease")
	errHostDraining = errors.New("the host is draining")
	errNotListening = errors.New("a listener of the host is not running")
)

// HostReady returns nil if a load balancer should send the host's connections to this node. It does
// not read the ledger.
func (gs *Groups) HostReady(name string) error {
	err := errNotHere
	for _, g := range gs.list() { // during a deployment, two groups may have the host
		p := g.appliedPlan()
		if p == nil || !slices.ContainsFunc(p.Hosts, func(h planning.Host) bool { return h.Name == name }) {
			continue
		}
		if err = g.hostReady(name, p); err == nil {
			break
		}
	}
	return err
}

func (g *group) hostReady(name string, p *plan) error {
	switch {
	case !g.lease.Valid():
		return errNoLease
	case g.ctx.Err() != nil:
		return errNotHere
	case g.draining.Load() || p.nodeDraining && g.tenure.Group == ownership.Local: // a clustered host gets its own drain
		return errHostDraining
	}
	for _, location := range p.listeners[name] {
		g.mu.Lock()
		h := g.handlers[p.locations[location].handler]
		g.mu.Unlock()
		isThis := func(e host.PendingEndpoint) bool { return e.Name == location }
		if h == nil || h.state().State != "running" || slices.ContainsFunc(h.Pending(), isThis) || !g.exchange.Receiving(location) {
			return errNotListening
		}
	}
	return nil
}

// listenersOf returns the plan's listening locations, by host.
func (gs *Groups) listenersOf(p *plan) map[string][]string {
	listeners, listens := map[string][]string{}, map[string]bool{}
	for _, binary := range gs.cfg.Adapters.List() {
		listens[binary.Name] = listens[binary.Name] || binary.Err == nil && binary.Listens()
	}
	for name, l := range p.locations {
		if listens[l.handler.adapter] {
			listeners[l.handler.host] = append(listeners[l.handler.host], name)
		}
	}
	return listeners
}
