// Package planning computes what a node should run for a group. The plan is a function of the
// ledger's state, the deployment, and the node's adapters. The package starts nothing and
// contacts no other node.
package planning

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/route"
)

// Group is the desired state of a group on a node.
type Group struct {
	Hosts        []Host
	Locations    []exchange.Location
	Ports        map[string]exchange.PortPolicy
	DrainTimeout time.Duration
	// LocationSteps and PortSteps hold the steps of the locations and ports that have any, by name.
	// The caller sets the Steps of Locations and Ports from them.
	LocationSteps, PortSteps map[string]*Steps
	// ResponseSteps is like PortSteps for the steps on responses.
	ResponseSteps map[string]*Steps
	// Fingerprint is equal for two plans if switching between them restarts no endpoint or process.
	Fingerprint string
	// FlowFingerprints change with a location's settings other than its endpoint.
	FlowFingerprints map[string]string
	// PortFingerprints change with any setting or secret of a port that the locations can send to.
	PortFingerprints map[string]string
	// Version is the deployment's version. Event is the index of the latest ledger event at
	// planning time.
	Version, Event uint64
	// Foreign lists the locations that the group still holds although the deployment assigns
	// them to another group.
	Foreign []string
	// Blocked has the hosts that are omitted because a dependency has failed, with the reason.
	Blocked map[string]string
}

// Host is the desired state of a host.
type Host struct {
	Name         string
	Endpoints    map[string][]host.Endpoint // by adapter
	Restart      host.RestartPolicy
	Memory       int64             // memory limit per adapter process, in bytes; 0 means unlimited
	StartTimeout time.Duration     // 0 means the default
	binaries     map[string]string // checksums, by adapter
}

// Binary returns the checksum of the binary to run for an adapter, or "" if the node has none.
func (h Host) Binary(adapter string) string { return h.binaries[adapter] }

// Node describes the node for which a plan is made.
type Node struct {
	Witness bool
	// Leaving means that the node is shutting down, and no longer takes part in shared locations.
	Leaving bool
	// OS is the node's operating system, as in runtime.GOOS.
	OS string
	// Adapter returns the checksum of an adapter's binary, and whether the node has one.
	Adapter func(name string) (sha256 string, ok bool)
	// Binary, if not nil, replaces Adapter. It applies the pins of a host's application.
	Binary func(host, adapter string) (sha256 string, ok bool)
	// Schemas has the schemas of the node's adapters, which may declare defaults.
	Schemas map[string]config.AdapterFacts
	// Stopped reports whether an operator has stopped an endpoint. Ports keep calling it for as
	// long as the plan is in use.
	Stopped func(name string, receive bool) bool
	// Dependencies has the results of the node's checks, as recorded in the ledger.
	Dependencies map[string]*pb.DependencyState
	// Renewals, if not nil, returns how often the certificate files of an endpoint were replaced.
	Renewals func(name string, receive bool, properties map[string]any) uint64
}

func (n Node) binary(host, adapter string) (sha256 string, ok bool) {
	if n.Binary != nil {
		return n.Binary(host, adapter)
	}
	return n.Adapter(adapter)
}

// defaultDrain is a group's drain timeout if none of its hosts sets one.
const defaultDrain = 30 * time.Second

// Facts holds the ledger state that a group's plan depends on.
type Facts struct {
	event   uint64
	stopped map[string]bool   // hosts
	holders map[string]string // of the group's locations
	records map[string]Record // of the group's locations
	secrets map[string]uint64
	ports   ledger.Ports
	paths   localPaths
	// latest has the newest deployment of each application. Deployments are immutable.
	latest map[string]*pb.Deployment
}

// FactsOf reads the facts from the ledger's state.
func FactsOf(s *pb.State, group string) Facts {
	f := Facts{
		event: ledger.LastEvent(s), stopped: map[string]bool{}, holders: map[string]string{},
		records: map[string]Record{}, secrets: map[string]uint64{}, ports: ledger.PortsOf(s), paths: localPathsOf(s),
	}
	f.latest = map[string]*pb.Deployment{}
	for _, d := range s.GetDeployments() {
		f.latest[ledger.ApplicationOf(d)] = d
	}
	for name := range s.GetHosts() {
		f.stopped[name] = HostStopped(s, name)
	}
	for name, secret := range s.GetVault().GetSecrets() {
		f.secrets[name] = secret.GetChanged()
	}
	for location, holder := range s.GetHolders() {
		if holder == holderName(group) {
			f.holders[location], f.records[location] = holder, RecordOf(s, location)
		}
	}
	return f
}

// holderName returns the name under which the ledger lists a group's locations.
func holderName(group string) string {
	if group == ownership.Local {
		return ledger.Shared
	}
	return group
}

// Of returns the plan for a group on the node. An error means that the deployment requires a
// newer version of Fairlead, in which case the plan is empty.
func Of(group string, f Facts, v *deployed.Version, n Node) (*Group, error) {
	g := &Group{Ports: map[string]exchange.PortPolicy{}, DrainTimeout: defaultDrain, Event: f.event, Blocked: map[string]string{}}
	if v == nil {
		return g, nil
	}
	g.Version = v.Number
	d, hosts := v.WithAdapterDefaults(n.Schemas), v.Local()
	if group != ownership.Local {
		named, _ := v.Group(group)
		hosts = named.Hosts
	}
	routes, err := v.Routes()
	if err != nil {
		d, hosts = &config.Deployment{}, nil
	}
	destinations := f.ports.DestinationsWhere(func(port string) bool { _, ok := d.SendPorts[port]; return ok })
	for name, p := range d.SendPorts {
		policy := portPolicy(name, p, n.Stopped)
		policy.Destination = destinations[name]
		if own := f.latest[appname.Of(name)]; own != nil {
			policy.Deployment = own.GetVersion()
			policy.DeployedAt = time.UnixMilli(own.GetAtMs())
		}
		policy.OnlyReads = sync.OnceValue(func() bool { return p.OnlyReads(n.Schemas[p.Adapter].SendSchema) })
		policy.Counters = d.CountersOf(name)
		policy.ResponseRoute = responseRoute(d, p)
		policy.ResponseStepsID = v.ResponseStepsID(name)
		g.Ports[name] = policy
	}
	addClaimChecks(g.Ports, d)
	for _, name := range hosts {
		if why := FailedDependency(n.Dependencies, d.DependenciesOf(name)); why != "" && !f.stopped[name] {
			g.Blocked[name] = why
			g.DrainTimeout = cmp.Or(max(d.Hosts[name].DrainTimeout.D(), 0), g.DrainTimeout)
			continue
		}
		if !f.stopped[name] && (group != ownership.Local || n.runs(d, name) && f.paths.fit(n.OS, v.Paths[name])) {
			g.addHost(routes, d, name, func(location string) bool { return f.holders[location] == holderName(group) && n.reads(d, location) }, n)
		}
	}
	for _, location := range slices.Sorted(maps.Keys(f.holders)) {
		if f.holders[location] == group && (d.LocationGroup(location) != group || d.IsShared(location)) {
			g.Foreign = append(g.Foreign, location)
		}
	}
	for i := range g.Locations {
		l := &g.Locations[i]
		l.Record, l.LookingSince, l.Waiting = f.records[l.Name].Key, f.records[l.Name].Since, f.records[l.Name].waiting
		l.Succession = f.records[l.Name].succession
	}
	g.addSteps(v, d, f.secrets, n)
	g.fingerprint(d, f.secrets, n)
	return g, err
}

// runs reports whether a non-clustered host runs on the node. Such a host runs on every member
// that has its adapters.
func (n Node) runs(d *config.Deployment, name string) bool {
	if n.Witness {
		return false
	}
	for _, p := range d.SendPorts {
		if p.Host != name {
			continue
		}
		if _, ok := n.binary(name, p.Adapter); !ok {
			return false
		}
	}
	return true
}

// reads reports whether the node may run a location of one of its hosts.
func (n Node) reads(d *config.Deployment, location string) bool {
	if !d.IsShared(location) {
		return true
	}
	l := d.ReceiveLocations[location]
	_, ok := n.binary(l.Host, l.Adapter)
	return ok && !n.Leaving
}

func (g *Group) addHost(routes *route.Table, d *config.Deployment, name string, held func(location string) bool, n Node) {
	r := d.Hosts[name].Restart
	h := Host{
		Name: name, Endpoints: map[string][]host.Endpoint{}, binaries: map[string]string{},
		Restart: host.RestartPolicy{Max: r.Max, Within: time.Duration(r.Within)},
		Memory:  d.Hosts[name].Limits.Memory, StartTimeout: d.Hosts[name].StartTimeout.D(),
	}
	g.DrainTimeout = cmp.Or(max(time.Duration(d.Hosts[name].DrainTimeout), 0), g.DrainTimeout)
	readsClaims, writesClaims := claimHolders(d)
	for _, location := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[location]
		if l.Host != name || !l.Enabled || !held(location) {
			continue
		}
		of := exchangeLocation(location, l, routes)
		of.Stopped, of.Shared = n.Stopped(location, true), d.IsShared(location)
		of.Claims, of.HoldsClaims = l.Claims, readsClaims[location]
		if l.Ordered {
			of.HoldFor = holdingPorts(d, appname.Of(location))
		}
		g.Locations = append(g.Locations, of)
		h.Endpoints[l.Adapter] = append(h.Endpoints[l.Adapter], locationEndpoint(location, l, &of))
	}
	for _, port := range slices.Sorted(maps.Keys(d.SendPorts)) {
		if p := d.SendPorts[port]; p.Host == name {
			e := portEndpoint(port, p)
			e.HoldsClaims = writesClaims[port]
			e.Destination = g.Ports[port].Destination.Recorded(port)
			h.Endpoints[p.Adapter] = append(h.Endpoints[p.Adapter], e)
		}
	}
	for adapter := range h.Endpoints {
		h.binaries[adapter], _ = n.binary(name, adapter)
	}
	g.Hosts = append(g.Hosts, h)
}
