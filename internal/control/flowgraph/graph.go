// Package flowgraph draws what feeds what in a deployment, with health, rates and backlogs. The
// web console and the command line share it, so both show the same picture.
//
// [Build] makes a [Graph], its methods narrow it, and [Graph.Flows] lays it out. The layout is our
// own, because the only maintained Go alternative runs Graphviz in WebAssembly, which takes seconds
// to start and writes inline styles that the console's content security policy forbids.
package flowgraph

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Kinds of [Node].
const (
	Location = "location"
	Port     = "port"
	Queue    = "queue"
	Route    = "route"
	// Router stands between many locations and many routes, in place of an edge for every pair.
	Router = "router"
	// Locations and Ports stand for all such endpoints of one host.
	Locations = "locations"
	Ports     = "ports"
)

// Node is a box in the diagram.
type Node struct {
	Kind string
	// Name identifies the node among those of its kind. A route's name is its index.
	Name string
	// Title and Detail are the first two lines of the box.
	Title, Detail string
	// Host is empty for routes and queues. Owner is the cluster node that runs the host.
	Host, Owner string
	Health      health.Health
	// Steps describes each processing step of a location or port.
	Steps []string
	// Copies is the number of nodes that this one stands for in a [Graph.Folded], or 0. Name is then
	// that of the first.
	Copies int
	// Table is the table for whose rows the endpoint is repeated, if any.
	Table string

	// pattern is as in [config.Repetition]. application tells apart equal patterns of routes.
	pattern, application string
	isSilent             bool
}

// ID identifies the node in its graph, such as "port/erp".
func (n *Node) ID() string { return n.Kind + "/" + n.Name }

// Edge is a path that messages can take.
type Edge struct {
	From, To *Node
	// Label is set for paths that only some messages take: "backup", "claim" or "failed".
	Label     string
	PerMinute float64
	// Waiting is the number of messages that wait to take this path.
	Waiting int

	// rateUnknown and waitingUnknown mean that the number is 0 because other paths share its count.
	rateUnknown, waitingUnknown bool
}

// Graph is a deployment, or a part of one.
type Graph struct {
	Nodes []*Node
	Edges []*Edge
}

// Input is what a graph is built from. Traffic may be nil.
type Input struct {
	Deployment *config.Deployment
	Queues     []apitypes.QueueUse
	Status     *apitypes.Status
	Traffic    *apitypes.TrafficSummary
}

// maxRouteEdges is the number of edges from locations to routes above which a Router replaces them.
const maxRouteEdges = 12

type builder struct {
	Input
	Graph
	byID      map[string]*Node
	locations map[string]*apitypes.LocationStatus
	ports     map[string]*apitypes.PortStatus
	rates     map[[2]string]float64 // by location and port
	routes    routeCounts
}

// Build returns the graph of the whole deployment.
func Build(in Input) *Graph {
	in.Traffic = cmp.Or(in.Traffic, &apitypes.TrafficSummary{})
	b := &builder{
		Input: in, byID: map[string]*Node{}, locations: map[string]*apitypes.LocationStatus{}, ports: map[string]*apitypes.PortStatus{},
		rates: map[[2]string]float64{}, routes: countRoutes(in),
	}
	for _, l := range in.Traffic.Links {
		b.rates[[2]string{l.Location, l.Port}] = l.PerMinute
	}
	b.addEndpoints()
	b.addDirectEdges()
	b.addRoutes()
	b.addQueues()
	b.addBatches()
	return &b.Graph
}

func (b *builder) add(n *Node) *Node {
	b.Nodes, b.byID[n.ID()] = append(b.Nodes, n), n
	return n
}

func (b *builder) node(kind, name string) *Node { return b.byID[kind+"/"+name] }

// connect ignores missing nodes, because the status and the deployment are read at different times.
func (b *builder) connect(from, to *Node, e Edge) {
	if e.From, e.To = from, to; from != nil && to != nil {
		b.Edges = append(b.Edges, &e)
	}
}

func (b *builder) addEndpoints() {
	x := health.NewIndex(b.Status)
	add := func(kind, name, adapter, host string, h health.Health, steps []config.Step) *Node {
		return b.add(&Node{Kind: kind, Name: name, Title: name, Detail: adapter + " " + kind, Host: host, Owner: x.Owner(host), Health: h, Steps: describeSteps(steps)})
	}
	for i := range b.Status.ReceiveLocations {
		l := &b.Status.ReceiveLocations[i]
		b.locations[l.Name] = l
		n := add(Location, l.Name, l.Adapter, l.Host, x.Location(l), b.Deployment.ReceiveLocations[l.Name].Steps)
		n.pattern, n.Table = l.NamePattern, l.Table
		n.isSilent = health.OfSilence(l.LastReceived) != health.Health{}
	}
	for i := range b.Status.SendPorts {
		p := &b.Status.SendPorts[i]
		b.ports[p.Name] = p
		n := add(Port, p.Name, p.Adapter, p.Host, x.Port(p), b.Deployment.SendPorts[p.Name].Steps)
		n.pattern, n.Table = p.NamePattern, p.Table
		n.isSilent = health.OfSilence(p.LastSent) != health.Health{}
	}
}

func (b *builder) undelivered(location string) int {
	if l := b.locations[location]; l != nil {
		return l.Undelivered
	}
	return 0
}

func (b *builder) waiting(port string) int {
	if p := b.ports[port]; p != nil {
		return p.Waiting
	}
	return 0
}

func (b *builder) addDirectEdges() {
	for _, name := range slices.Sorted(maps.Keys(b.Deployment.ReceiveLocations)) {
		l := b.Deployment.ReceiveLocations[name]
		for _, port := range l.To {
			e := Edge{PerMinute: b.rates[[2]string{name, port}], Waiting: b.undelivered(name)}
			if len(l.To) > 1 { // the other items may wait for another port
				e.Waiting = min(e.Waiting, b.waiting(port))
			}
			b.connect(b.node(Location, name), b.node(Port, port), e)
		}
		b.connect(b.node(Location, l.Claims), b.node(Location, name), Edge{Label: "claim"})
		failed := Edge{Label: "failed"}
		if b.routes.isOnlyPath(name, l.FailedTo) { // otherwise the rate includes other messages
			failed.PerMinute = b.rates[[2]string{name, l.FailedTo}]
		}
		b.connect(b.node(Location, name), b.node(Port, l.FailedTo), failed)
	}
	for _, name := range slices.Sorted(maps.Keys(b.Deployment.SendPorts)) {
		p := b.Deployment.SendPorts[name]
		b.connect(b.node(Port, name), b.node(Port, p.Backup), Edge{Label: "backup"})
		b.connect(b.node(Port, name), b.node(Port, p.ClaimCheck.Port), Edge{Label: "claim"})
		b.connect(b.node(Port, name), b.node(Port, p.FailedTo), Edge{Label: "failed"})
		for _, to := range slices.Compact(slices.Sorted(slices.Values(p.ResponsePorts()))) {
			b.connect(b.node(Port, name), b.node(Port, to), Edge{Label: "response"})
		}
	}
}

// routedLocations returns the locations that use routes.
func (b *builder) routedLocations() (names []string) {
	holdsClaims := map[string]bool{}
	for _, l := range b.Deployment.ReceiveLocations {
		holdsClaims[l.Claims] = true
	}
	for _, name := range slices.Sorted(maps.Keys(b.Deployment.ReceiveLocations)) {
		if len(b.Deployment.ReceiveLocations[name].To) == 0 && !holdsClaims[name] {
			names = append(names, name)
		}
	}
	return names
}

func (b *builder) addRoutes() {
	open := map[string][]int{} // by application, the routes that any of its locations can match
	numbers := b.Deployment.RouteNumbers()
	for i, r := range b.Deployment.Routes {
		only := r.OnlyLocation()
		n := b.add(&Node{Kind: Route, Name: strconv.Itoa(i), Title: cmp.Or(r.Name, fmt.Sprintf("route %d", numbers[i])), Detail: cmp.Or(r.When, "every message")})
		n.pattern, n.application = r.NamePattern, r.Application()
		for _, port := range r.To {
			b.connect(n, b.node(Port, port), b.routes.edgeToPort(only, port, b.waiting(port)))
		}
		if only == "" {
			open[r.Application()] = append(open[r.Application()], i)
		} else if len(b.Deployment.ReceiveLocations[only].To) == 0 {
			b.connect(b.node(Location, only), n, b.routes.edgeToRoute(only, r.To))
		}
	}
	locations := map[string][]string{}
	for _, name := range b.routedLocations() {
		locations[appname.Of(name)] = append(locations[appname.Of(name)], name)
	}
	for _, application := range slices.Sorted(maps.Keys(open)) {
		b.connectOpenRoutes(application, open[application], locations[application])
	}
}

// connectOpenRoutes connects each of an application's locations to each of the routes.
func (b *builder) connectOpenRoutes(application string, open []int, locations []string) {
	if application == appname.Default {
		application = ""
	}
	var router *Node
	if len(open) > 1 && len(locations) > 1 && len(open)*len(locations) > maxRouteEdges {
		router = b.add(&Node{Kind: Router, Name: application, Title: "routes", Detail: "all that match"})
		for _, name := range locations {
			b.connect(b.node(Location, name), router, Edge{PerMinute: b.Traffic.Locations[name].PerMinute, Waiting: b.undelivered(name)})
		}
	}
	for _, i := range open {
		n, to := b.node(Route, strconv.Itoa(i)), b.Deployment.Routes[i].To
		if router != nil {
			b.connect(router, n, b.routes.edgeToRoute("", to))
			continue
		}
		for _, name := range locations {
			b.connect(b.node(Location, name), n, b.routes.edgeToRoute(name, to))
		}
	}
}

func (b *builder) addBatches() {
	for _, l := range b.Status.ReceiveLocations {
		if port := b.Deployment.BatchPortOf(l.Name, true); port != "" {
			b.connect(b.node(Port, port), b.node(Location, l.Name), Edge{Label: "batches", PerMinute: b.Traffic.Locations[l.Name].PerMinute})
		}
	}
}

func (b *builder) addQueues() {
	states := health.Queues(b.Status)
	for _, use := range b.Queues {
		state := states[use.Name]
		n := b.add(&Node{Kind: Queue, Name: use.Name, Title: use.Name, Detail: "embedded queue", Health: health.Queue(state)})
		for _, port := range use.Ports {
			b.connect(b.node(Port, port), n, Edge{PerMinute: b.Traffic.Ports[port].PerMinute})
		}
		for _, location := range use.Locations {
			e := Edge{PerMinute: b.Traffic.Locations[location].PerMinute}
			if state != nil {
				e.Waiting = int(state.Waiting)
			}
			b.connect(n, b.node(Location, location), e)
		}
	}
}
