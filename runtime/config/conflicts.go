package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/runtime/internal/propertyrole"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// ConflictFinder finds the sources, listening ports and floating addresses that applications would
// compete for, and the loops that they would form. It caches what it derives from each deployment. Not safe for concurrent use.
type ConflictFinder struct {
	adapters map[string]AdapterFacts
	rules    map[string]*receiveRules
	intakes  map[*Deployment][]intake
}

// NewConflictFinder returns a finder for the given adapters.
func NewConflictFinder(adapters map[string]AdapterFacts) *ConflictFinder {
	return &ConflictFinder{adapters: adapters, rules: map[string]*receiveRules{}}
}

// receiveRules holds what an adapter declares about its locations. schema may be nil.
type receiveRules struct {
	overlap.Rules
	schema *schema
}

// intake describes where a location gets its items.
type intake struct {
	reader
	rules          *receiveRules
	settings, path string
	// ip and port are set for a listener.
	ip, port string
	owners   []string
}

// Find returns the conflicts of one application with the others, one line each. All deployments
// must be qualified.
func (f *ConflictFinder) Find(d *Deployment, others []*Deployment) (found []string) {
	cached := f.intakes
	f.intakes = make(map[*Deployment][]intake, len(others))
	own, addresses := f.intakesOf(d), floatingAddresses(d)
	reported := make([]bool, len(own))
	for _, other := range others {
		theirs, ok := cached[other]
		if !ok {
			theirs = f.intakesOf(other)
		}
		f.intakes[other] = theirs
		for i := range own {
			for j := 0; j < len(theirs) && !reported[i]; j++ {
				if problem := own[i].conflict(&theirs[j]); problem != "" {
					found, reported[i] = append(found, fmt.Sprintf("receive_locations.%s.endpoint: %s", appname.Local(own[i].name), problem)), true
				}
			}
		}
		for ip := range floatingAddresses(other) {
			if host := addresses[ip]; host != "" {
				found = append(found, fmt.Sprintf("hosts.%s.address: %s is also used by application %s; use another address", appname.Local(host), ip, other.ApplicationName()))
			}
		}
	}
	flows := Union(append(slices.Clip(others), d)).LoopGraph(f.adapters)
	for _, loop := range flows.Loops(sortedKeys(d.ReceiveLocations)) {
		if loop.Certain {
			found = append(found, fmt.Sprintf("receive_locations.%s.endpoint: %s; %s", appname.Local(loop.Locations[0]), loop.Problem(), overlap.LoopRemedy))
		}
	}
	slices.Sort(found)
	return found
}

func (f *ConflictFinder) intakesOf(d *Deployment) (all []intake) {
	for _, name := range sortedKeys(d.ReceiveLocations) {
		l := d.ReceiveLocations[name]
		adapter, rules := f.adapters[l.Adapter], f.rules[l.Adapter]
		if rules == nil {
			rules = &receiveRules{Rules: overlap.Of(adapter.ReceiveSchema)}
			rules.schema, _ = compileSchema(adapter.ReceiveSchema) // validation reports an invalid one
			f.rules[l.Adapter] = rules
		}
		in := intake{
			reader: reader{name: name, adapter: l.Adapter, endpoint: l.Endpoint, enabled: l.Enabled},
			rules:  rules, path: rules.Path(l.Endpoint), owners: d.Hosts[l.Host].PossibleOwners,
		}
		if len(l.Endpoint) > 0 {
			in.settings = l.Adapter + " " + source(rules.schema, l.Endpoint)
		}
		if adapter.Source != nil {
			in.source = l.Adapter + " " + adapter.Source(l.Endpoint)
		}
		if rules.schema != nil && rules.schema.raw[protocol.ListensKeyword] == true {
			in.ip, in.port = listenAddress(propertyrole.Of(rules.schema.raw), l.Endpoint)
		}
		all = append(all, in)
	}
	return all
}

// conflict explains why two locations of different applications cannot both be deployed, or returns "".
func (a *intake) conflict(b *intake) string {
	switch {
	case a.takesPortOf(b):
		return fmt.Sprintf("port %s is also used by location %s of application %s; use another port or address", a.port, appname.Local(b.name), appname.Of(b.name))
	case a.takesItemsOf(b):
		return fmt.Sprintf("would compete for items with location %s of application %s; select different items or, to move the location, remove it from %[2]s first",
			appname.Local(b.name), appname.Of(b.name))
	}
	return ""
}

func (a *intake) takesPortOf(b *intake) bool {
	if a.port == "" || a.port != b.port || !a.enabled || !b.enabled || a.ip != b.ip && a.ip != "" && b.ip != "" {
		return false
	}
	_, meet := commonOwners(a.owners, b.owners)
	return meet
}

// takesItemsOf includes disabled locations. A disabled copy would get a record of its own, and send
// the delivered items again once it replaces the original.
func (a *intake) takesItemsOf(b *intake) bool {
	if !strings.HasPrefix(a.path, b.path) && !strings.HasPrefix(b.path, a.path) {
		return false
	}
	return a.settings != "" && a.settings == b.settings || a.source != "" && a.source == b.source && a.rules.Compete(a.endpoint, b.endpoint)
}

// floatingAddresses maps the floating addresses of a deployment to their hosts.
func floatingAddresses(d *Deployment) map[netip.Addr]string {
	hosts := map[netip.Addr]string{}
	for name, h := range d.Hosts {
		for _, a := range h.Address {
			text, _, _ := strings.Cut(a.IP, "/")
			if ip, err := netip.ParseAddr(text); err == nil {
				hosts[ip] = max(hosts[ip], name)
			}
		}
	}
	return hosts
}
