package ledger

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A message is delivered to a destination; a send port is only a deployment's name for it.
// State.ports stores the first destination of every port name, and a fate records a destination
// only if it is a different one. Most fates therefore record none, and fates from before
// VersionOfDestinations need no migration.

// Destination is where a deployed send port delivers, with the port names that are needed to
// recognize earlier deliveries to it. With the zero value, deliveries are compared by port name.
type Destination struct {
	ID uint64
	// FirstOf lists the port names for which this was the first destination.
	FirstOf []string
	// Renamed lists the removed ports for which this was the last destination.
	Renamed []string
	// SharedWith lists the deployed ports with this destination, if there are several. Each
	// sends its own copy, so one port's deliveries do not count for another.
	SharedWith []string
}

// Has reports whether the destination of a port has received the message.
func (d Destination) Has(f *pb.Fate, port string) bool {
	if d.ID == 0 {
		return slices.Contains(f.GetDelivered(), port)
	}
	is := func(through string, id uint64) bool {
		return (id == d.ID || id == 0 && slices.Contains(d.FirstOf, through)) && (through == port || !slices.Contains(d.SharedWith, through))
	}
	recorded := f.GetDeliveries()
	return slices.ContainsFunc(recorded, func(r *pb.Delivery) bool { return is(r.Port, r.Destination) }) ||
		slices.ContainsFunc(f.GetDelivered(), func(through string) bool {
			return is(through, 0) && !slices.ContainsFunc(recorded, func(r *pb.Delivery) bool { return r.Port == through })
		})
}

// Satisfied reports whether a port no longer needs a message: its destination or that of a backup
// has the message, or an operator has waived the port. lookup returns a port's destination and
// backup.
func Satisfied(f *pb.Fate, port string, lookup func(port string) (d Destination, backup string)) bool {
	for seen := []string{""}; !slices.Contains(seen, port); {
		d, backup := lookup(port)
		if d.Has(f, port) || slices.ContainsFunc(f.GetWaived(), func(name string) bool { return d.IsPort(name, port) }) {
			return true
		}
		seen, port = append(seen, port), backup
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
	p.byName, p.deployment = map[string]*pb.Port{}, d.GetVersion()
	for name, to := range d.GetPreviousDestinations() {
		p.byName[name] = &pb.Port{First: p.id(to), Latest: to, Deployment: d.GetVersion() - 1}
	}
	maps.Copy(p.byName, s.GetPorts())
	for name, to := range d.GetDestinations() {
		p.byName[name] = &pb.Port{First: cmp.Or(p.byName[name].GetFirst(), p.id(to)), Latest: to, Deployment: d.GetVersion()}
	}
	return p
}

// Destinations returns the destinations of the deployed ports, by port.
func (ports Ports) Destinations() map[string]Destination {
	first, removed, deployed := map[uint64][]string{}, map[uint64][]string{}, map[uint64][]string{}
	for _, name := range sortedKeys(ports.byName) {
		p := ports.byName[name]
		first[p.First] = append(first[p.First], name)
		if id := ports.id(p.Latest); p.Deployment == ports.deployment {
			deployed[id] = append(deployed[id], name)
		} else {
			removed[id] = append(removed[id], name)
		}
	}
	all := map[string]Destination{}
	for id, names := range deployed {
		for _, name := range names {
			d := Destination{ID: id, FirstOf: first[id]}
			if len(names) == 1 {
				d.Renamed = removed[id]
			} else {
				d.SharedWith = names
			}
			all[name] = d
		}
	}
	return all
}

// id never returns 0. The ledger cannot read secrets, so every new value of a secret
// that is part of a destination makes it a different destination.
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
	for name, p := range m.s.Ports {
		if p.Deployment < m.s.Deployments[0].GetVersion() {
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
		keepDeliveries(next, []string{named})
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
	for _, port := range slices.Clone(next.Pending) {
		if d, ok := current[port]; ok && !now.Unclear && d.Has(next, port) {
			next, _ = delivered(next, d.Delivered(port)) // fails only without a fate
		}
	}
	return next
}

// renamePort gives a pending port its new name, together with the message's progress there.
func renamePort(f *pb.Fate, from, to string) {
	i := slices.Index(f.Pending, from)
	if i < 0 || slices.Contains(f.Pending, to) || slices.Contains(f.Delivered, to) {
		return
	}
	f.Pending[i] = to
	moveSeed(f, from, to)
	p := f.ProgressAt(from)
	keepProgress(f, func(other *pb.Progress) bool { return other.Port != from && other.Port != to })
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

// keepDeliveries prepares delivered ports to become pending again. It records their deliveries
// and drops their progress, which applied to the previous destination.
func keepDeliveries(f *pb.Fate, ports []string) {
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
