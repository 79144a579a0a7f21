package groups

import (
	"errors"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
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
		if !g.lease.Valid() {
			err = errNoLease
		} else if err = g.hostReady(name, p); err == nil {
			break
		}
	}
	return err
}

func (g *group) hostReady(name string, p *plan) error {
	switch {
	case g.ctx.Err() != nil:
		return errNotHere
	case g.draining.Load() || (p.nodeDraining || g.isLeaving()) && g.tenure.Group == ownership.Local: // a clustered host gets its own drain
		return errHostDraining
	}
	for _, location := range p.listeners[name] {
		g.mu.Lock()
		h := g.handlers[p.locations[location].handler] // nil if the plan omits the location
		g.mu.Unlock()
		if h == nil || h.state().State != "running" || !h.IsAccepting(location) || !g.exchange.Receiving(location) {
			return errNotListening
		}
	}
	return nil
}

// listenersOf returns the deployment's enabled locations that may listen, by host. A plan omits those
// that this node cannot run yet, or at all.
func listenersOf(d *config.Deployment, mayListen func(adapter string) bool) map[string][]string {
	listeners := map[string][]string{}
	for name, l := range d.ReceiveLocations {
		if l.Enabled && mayListen(l.Adapter) {
			listeners[l.Host] = append(listeners[l.Host], name)
		}
	}
	return listeners
}

// mayListen reports whether an adapter listens. Without its binary, this node has to assume so.
func mayListen(binaries *adapters.Binaries, adapter string) bool {
	binary, err := binaries.Lookup(adapter)
	return err != nil || binary.Listens()
}
