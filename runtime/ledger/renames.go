package ledger

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// versionOfRenames is the first version in which a stopped endpoint or host stays stopped after a
// rename, and a group stays pinned to its node.
const versionOfRenames = 6

// formerNames maps a name to the names that it replaces. There are several after a merge.
type formerNames map[string][]string

// followRenames applies stops, pins and notices to the new names in a deployment. The records and
// ports must still be those of the previous deployment.
func (m *Machine) followRenames(d *pb.Deploy, inherited map[string]string) {
	if m.s.Version < versionOfRenames {
		return
	}
	was := d.GetPreviousLayout()
	now := d.GetLayout()
	locations := m.renamedLocations(d, inherited)
	ports := m.renamedPorts(d)
	hosts := formerNames{}
	groups := formerNames{}
	isHostRenamed := func(from, to string) bool { return now.GetHostGroups()[from] == "" && was.GetHostGroups()[to] == "" }
	hosts.addParents(was.GetLocationHosts(), now.GetLocationHosts(), locations, isHostRenamed)
	hosts.addParents(was.GetPortHosts(), now.GetPortHosts(), ports, isHostRenamed)
	earlierGroups := slices.Collect(maps.Values(was.GetHostGroups()))
	groups.addParents(was.GetHostGroups(), now.GetHostGroups(), hosts, func(from, to string) bool {
		return m.retired(from) && !slices.Contains(earlierGroups, to)
	})

	m.moveNotices(ports, now.GetPortHosts())
	copyStops(m.s.StoppedLocations, locations, was.GetLocationHosts())
	copyStops(m.s.StoppedPorts, ports, was.GetPortHosts())
	copyStops(m.s.Hosts, hosts, was.GetHostGroups())
	for name, former := range groups {
		for _, old := range former {
			pin := m.s.Groups[old].GetPinned()
			if g := m.s.Groups[name]; g != nil && pin != "" {
				g.Pinned = pin
			}
		}
	}
}

func (m *Machine) renamedLocations(d *pb.Deploy, inherited map[string]string) formerNames {
	names := formerNames{}
	for name := range d.GetLocations() {
		if r := m.s.Records[inherited[name]]; r != nil && r.Location != name {
			names[name] = []string{r.Location}
		}
		// A former name that the file declares counts even if the source has changed. The declaration
		// may stay in the file, so it counts only in the deployment that introduces the new name.
		before := d.GetPreviousLayout().GetLocationHosts()
		if old := d.GetRenamed()[name]; before[old] != "" && before[name] == "" {
			names[name] = append(names[name], old)
		}
	}
	return names
}

// renamedPorts pairs the ports that get a destination with the ports that give it up.
func (m *Machine) renamedPorts(d *pb.Deploy) formerNames {
	ports := PortsOf(m.s)
	before := map[string]uint64{}
	for name, to := range d.GetPreviousDestinations() {
		before[name] = ports.id(to)
	}
	for name, p := range m.s.Ports {
		if p.Deployment+1 == d.GetVersion() && appname.Of(name) == ApplicationOf(d) {
			before[name] = ports.id(p.Latest)
		}
	}
	left := map[uint64][]string{}
	for _, name := range sortedKeys(before) {
		if to := d.GetDestinations()[name]; to == nil || ports.id(to) != before[name] {
			left[before[name]] = append(left[before[name]], name)
		}
	}
	names := formerNames{}
	for name, to := range d.GetDestinations() {
		if id := ports.id(to); id != before[name] && len(left[id]) > 0 {
			names[name] = left[id]
		}
	}
	return names
}

// addParents finds renamed hosts by their endpoints, or renamed groups by their hosts. was and now
// map each child to its parent.
func (n formerNames) addParents(was, now map[string]string, children formerNames, isRenamed func(from, to string) bool) {
	for _, child := range sortedKeys(now) {
		for _, old := range append([]string{child}, children[child]...) {
			from := was[old]
			to := now[child]
			if from == "" || from == to {
				continue
			}
			if !slices.Contains(n[to], from) && isRenamed(from, to) {
				n[to] = append(n[to], from)
			}
		}
	}
}

// copyStops stops each name that replaces a stopped one. The names of the previous deployment stay
// stopped, because owners may still be running it. Such a stop is cleared when a later rename reuses
// the name.
func copyStops[V any](stops map[string]V, names formerNames, previous map[string]string) {
	before := maps.Clone(stops)
	for name, former := range names {
		if previous[name] == "" {
			delete(stops, name)
		}
		for _, old := range former {
			if stop, ok := before[old]; ok {
				stops[name] = stop
			}
		}
	}
}
