package ledger

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A message is delivered to a destination; a send port is only a deployment's name for it.
// State.ports stores the first destination of every port name, and a fate records a destination
// only if it is a different one. Most fates therefore record none, and fates from before
// VersionOfDestinations need no migration.
//
// A deployment may also list a destination for a port that it removes, so that no other port
// counts as its new name.

// Destination is where a deployed send port delivers, with the port names that are needed to
// recognize earlier deliveries to it. With the zero value, deliveries are compared by port name.
type Destination struct {
	ID uint64
	// FirstOf lists the port names for which this was the first destination.
	FirstOf []string
	// Renamed lists the removed ports for which this was the last destination. The ports of other
	// applications count as removed: a fate names one only if its location has moved from there.
	Renamed []string
	// SharedWith lists the application's ports with this destination, if there are several. Each
	// sends its own copy, so one port's deliveries do not count for another.
	SharedWith []string
}

// Has reports whether the destination of a port has received the message.
func (d Destination) Has(f *pb.Fate, port string) bool {
	if d.ID == 0 {
		return slices.Contains(f.GetDelivered(), port)
	}
	counts := func(through string, id uint64) bool {
		if through != port && slices.Contains(d.SharedWith, through) {
			return false // that port sent its own copy
		}
		if id == 0 { // stands for the port's first destination
			return slices.Contains(d.FirstOf, through)
		}
		return id == d.ID
	}
	recorded := f.GetDeliveries()
	if slices.ContainsFunc(recorded, func(r *pb.Delivery) bool { return counts(r.Port, r.Destination) }) {
		return true
	}
	// A delivered port without a recorded destination has delivered to its first one.
	return slices.ContainsFunc(f.GetDelivered(), func(through string) bool {
		return counts(through, 0) && !slices.ContainsFunc(recorded, func(r *pb.Delivery) bool { return r.Port == through })
	})
}

// Satisfied reports whether a port no longer needs a message: its destination or that of a backup
// has the message, or an operator has waived the port. lookup returns a port's destination and
// backup.
func Satisfied(f *pb.Fate, port string, lookup func(port string) (d Destination, backup string)) bool {
	// The chain of backups ends at a port without one, or at a cycle.
	for seen := []string{""}; !slices.Contains(seen, port); {
		d, backup := lookup(port)
		if d.Has(f, port) || slices.ContainsFunc(f.GetWaived(), func(name string) bool { return d.IsPort(name, port) }) {
			return true
		}
		seen = append(seen, port)
		port = backup
	}
	return false
}

// IsPort reports whether name is the port's current name or an earlier one.
func (d Destination) IsPort(name, port string) bool {
	return name == port || slices.Contains(d.Renamed, name)
}

// Delivered returns the change that records a delivery through a port.
func (d Destination) Delivered(port string) *pb.Delivered {
	return &pb.Delivered{Ports: []string{port}, Destination: d.Recorded(port)}
}

// Recorded returns the destination ID to record for a delivery through a port. It is 0 for the
// port's first destination.
func (d Destination) Recorded(port string) uint64 {
	if slices.Contains(d.FirstOf, port) {
		return 0
	}
	return d.ID
}

// Ports is a snapshot of the send ports in a state. It remains valid when the state changes.
type Ports struct {
	byName     map[string]*pb.Port // a deployment replaces State.ports as a whole
	secrets    map[string]uint64   // the index of each secret's last change
	deployment uint64
}

// PortsOf returns the send ports of a state. There are none until the first deployment under
// VersionOfDestinations.
func PortsOf(s *pb.State) Ports {
	p := Ports{byName: s.GetPorts(), secrets: map[string]uint64{}, deployment: newestVersion(s)}
	for name, secret := range s.GetVault().GetSecrets() {
		p.secrets[name] = secret.GetChanged()
	}
	return p
}

// PortsAfter returns what PortsOf will return after a planned deployment.
func PortsAfter(s *pb.State, d *pb.Deploy) Ports {
	if s.GetVersion() < VersionOfDestinations {
		return Ports{}
	}
	p := PortsOf(s)
	p.byName = make(map[string]*pb.Port, len(s.GetPorts()))
	p.deployment = d.GetVersion()
	for name, to := range d.GetPreviousDestinations() {
		p.byName[name] = &pb.Port{First: p.id(to), Latest: to, Deployment: d.GetVersion() - 1}
	}
	for name, port := range s.GetPorts() {
		if port.Deployment+1 == d.GetVersion() && appname.Of(name) != ApplicationOf(d) {
			port = &pb.Port{First: port.First, Latest: port.Latest, Deployment: d.GetVersion()}
		}
		p.byName[name] = port
	}
	for name, to := range d.GetDestinations() {
		p.byName[name] = &pb.Port{First: cmp.Or(p.byName[name].GetFirst(), p.id(to)), Latest: to, Deployment: d.GetVersion()}
	}
	return p
}

// DestinationsOf returns the destinations of one application's deployed ports, by port.
func (ports Ports) DestinationsOf(application string) map[string]Destination {
	return ports.DestinationsWhere(func(port string) bool { return appname.Of(port) == application })
}

// DestinationsWhere is like DestinationsOf for the matching ports.
func (ports Ports) DestinationsWhere(match func(port string) bool) map[string]Destination {
	all := map[string]Destination{}
	wanted := map[uint64]bool{}
	for name, p := range ports.byName {
		if p.Deployment == ports.deployment && match(name) {
			all[name] = Destination{ID: ports.id(p.Latest)}
			wanted[all[name].ID] = true
		}
	}
	if len(all) == 0 {
		return all
	}
	first, latest := ports.namesOf(wanted)
	type scope struct {
		application string
		id          uint64
	}
	built := map[scope]Destination{}
	for name, d := range all {
		of := scope{appname.Of(name), d.ID}
		if _, ok := built[of]; !ok {
			d.FirstOf = first[d.ID]
			d.SharedWith, d.Renamed = ports.relatives(of.application, latest[d.ID])
			built[of] = d
		}
		all[name] = built[of]
	}
	return all
}

// CurrentName returns the deployed port that continues a removed one, or "". A port continues another of
// its application if its first or latest destination was the other's last, and no second port's is.
func (ports Ports) CurrentName(name string) string {
	for range len(ports.byName) { // each round reaches a later deployment
		was := ports.byName[name]
		if was == nil || was.Deployment == ports.deployment {
			break
		}
		var next []string
		last := ports.id(was.Latest)
		for other, p := range ports.byName {
			continues := p.First == last || ports.id(p.Latest) == last
			if continues && p.Deployment > was.Deployment && appname.Of(other) == appname.Of(name) {
				next = append(next, other)
			}
		}
		deployed := slices.DeleteFunc(slices.Clone(next), func(other string) bool { return ports.byName[other].Deployment != ports.deployment })
		switch {
		case len(deployed) == 1:
			return deployed[0]
		case len(next) != 1:
			return ""
		}
		name = next[0]
	}
	return ""
}

// LastName is like CurrentName, but also follows a rename to a port that has been removed since.
func (ports Ports) LastName(name string) string {
	was := ports.byName[name]
	if was == nil {
		return ""
	}
	var later []uint64
	for other, p := range ports.byName {
		if p.Deployment > was.Deployment && appname.Of(other) == appname.Of(name) {
			later = append(later, p.Deployment)
		}
	}
	slices.Sort(later)
	for _, ports.deployment = range slices.Backward(slices.Compact(later)) {
		if last := ports.CurrentName(name); last != "" {
			return last
		}
	}
	return ""
}

// namesOf returns, for each wanted destination, the sorted names of the ports whose first
// destination it was, and of those whose latest it is.
func (ports Ports) namesOf(wanted map[uint64]bool) (first, latest map[uint64][]string) {
	first = map[uint64][]string{}
	latest = map[uint64][]string{}
	for name, p := range ports.byName {
		if wanted[p.First] {
			first[p.First] = append(first[p.First], name)
		}
		if id := ports.id(p.Latest); wanted[id] {
			latest[id] = append(latest[id], name)
		}
	}
	for id := range wanted {
		slices.Sort(first[id])
		slices.Sort(latest[id])
	}
	return first, latest
}

// relatives returns Destination.SharedWith and Renamed, given all ports with one destination.
func (ports Ports) relatives(application string, names []string) (shared, renamed []string) {
	for _, name := range names {
		if ports.byName[name].Deployment == ports.deployment && appname.Of(name) == application {
			shared = append(shared, name)
		} else {
			renamed = append(renamed, name)
		}
	}
	if len(shared) > 1 {
		return shared, nil
	}
	return nil, renamed
}

// id returns a destination's ID, which is never 0. The ledger cannot read secrets, so every new
// value of a secret that is part of a destination makes it a different destination.
func (ports Ports) id(d *pb.Destination) uint64 {
	numbers := []uint64{cmp.Or(d.GetResolved(), d.GetWritten())}
	for _, name := range d.GetSecrets() {
		numbers = append(numbers, ports.secrets[name])
	}
	return max(hash("destination", nil, numbers...), 1)
}

// maxRemovedPorts is how many names of removed ports may accumulate before the fates are scanned
// to find out which are still needed.
const maxRemovedPorts = 1000

// assignDestinations records the destinations of a new deployment.
func (m *Machine) assignDestinations(d *pb.Deploy) {
	if m.s.Version < VersionOfDestinations {
		return
	}
	m.s.Ports = PortsAfter(m.s, d).byName
	unused := map[string]bool{}
	retained := retentionOf(m.s)
	for name, p := range m.s.Ports {
		if !retained.covers(name, p.Deployment) {
			unused[name] = true
		}
	}
	if len(unused) <= maxRemovedPorts {
		return
	}
	for _, l := range m.s.Locations {
		for _, f := range l.Fates {
			for _, ports := range [][]string{f.Pending, f.Delivered, f.GetWaived()} {
				for _, name := range ports {
					delete(unused, name)
				}
			}
			for _, r := range f.GetDeliveries() {
				delete(unused, r.Port)
			}
		}
	}
	maps.DeleteFunc(m.s.Ports, func(name string, _ *pb.Port) bool { return unused[name] })
}

// atCurrentDestinations prepares a suspended item for a resume. A pending port that was renamed
// gets its new name, and a pending port whose destination already has the message, as after a
// rollback, counts as delivered. named is the port that the operator has chosen, if any.
func atCurrentDestinations(now *pb.Fate, current map[string]Destination, named string) *pb.Fate {
	next := clone(now)
	if d, ok := current[named]; ok && !d.Has(next, named) { // it may have delivered to an earlier destination
		rememberDeliveries(next, []string{named})
		next.Delivered = without(next.Delivered, named)
	}
	for _, port := range now.Pending {
		if _, deployed := current[port]; deployed {
			continue
		}
		for name, d := range current { // at most one matches
			if d.IsPort(port, name) {
				renamePort(next, port, name)
			}
		}
	}
	if next.GetParts().GetNext() > 0 { // a destination may have only some of the parts
		return next
	}
	if now.Unclear { // its source is unknown, so the recorded deliveries may be another item's
		return next
	}
	for _, port := range slices.Clone(next.Pending) {
		if d, ok := current[port]; ok && d.Has(next, port) {
			next, _ = delivered(next, d.Delivered(port)) // fails only without a fate
		}
	}
	return next
}

// renamePort gives a pending port its new name, together with the message's progress there.
func renamePort(f *pb.Fate, from, to string) {
	i := slices.Index(f.Pending, from)
	if i < 0 {
		return
	}
	if slices.Contains(f.Pending, to) || slices.Contains(f.Delivered, to) {
		return
	}
	f.Pending[i] = to
	moveSeed(f, from, to)
	moveNumbers(f, from, to)
	p := f.ProgressAt(from)
	dropProgress(f, func(other *pb.Progress) bool { return other.Port == from || other.Port == to })
	if p != nil {
		p.Port = to
		setProgress(f, p)
	}
}

func hasDelivery(f *pb.Fate, port string) bool {
	return slices.ContainsFunc(f.GetDeliveries(), func(r *pb.Delivery) bool { return r.Port == port })
}

func addDelivery(f *pb.Fate, port string, destination uint64) {
	changeDetails(f, func(d *pb.FateDetails) {
		if !slices.ContainsFunc(d.Deliveries, func(r *pb.Delivery) bool { return r.Port == port && r.Destination == destination }) {
			d.Deliveries = append(d.Deliveries, &pb.Delivery{Port: port, Destination: destination})
		}
	})
}

// rememberDeliveries prepares delivered ports to become pending again. It records their deliveries
// and drops their progress, which applied to the previous destination.
func rememberDeliveries(f *pb.Fate, ports []string) {
	for _, port := range ports {
		if !slices.Contains(f.Delivered, port) {
			continue
		}
		renewSeed(f, port)
		if !hasDelivery(f, port) {
			addDelivery(f, port, 0)
		}
		if was := f.ProgressAt(port); was != nil {
			setProgress(f, &pb.Progress{Port: port, State: pb.Progress_UNSENT, Serial: was.Serial + 1})
		}
	}
}

// withoutDestinations drops the fields of a change that replicas before VersionOfDestinations
// ignore.
func (m *Machine) withoutDestinations(c *pb.FateChange) *pb.FateChange {
	if m.s.Version >= VersionOfDestinations {
		return c
	}
	switch {
	case c.GetDelivered().GetDestination() != 0:
		c = proto.CloneOf(c)
		c.GetDelivered().Destination = 0
	case c.GetSuspend().GetKeepDeliveries():
		c = proto.CloneOf(c)
		c.GetSuspend().KeepDeliveries = false
	case c.GetRedirect().GetRenamed():
		c = proto.CloneOf(c)
		c.GetRedirect().Renamed = false
	}
	return c
}
