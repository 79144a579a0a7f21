package ledger

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Renames maps removed ports to the deployed ports that replaced them. A port replaces a removed
// one if it is its application's only port that started with, or now has, the removed
// port's last destination.
func (ports Ports) Renames() map[string]string {
	renames := map[string]string{}
	removed := map[uint64][]string{}
	for name, p := range ports.byName {
		if p.Deployment != ports.deployment {
			id := ports.id(p.Latest)
			removed[id] = append(removed[id], name)
		}
	}
	if len(removed) == 0 {
		return renames
	}
	successors := map[uint64][]string{}
	for name, p := range ports.byName {
		if p.Deployment != ports.deployment {
			continue
		}
		successors[p.First] = append(successors[p.First], name)
		if id := ports.id(p.Latest); id != p.First {
			successors[id] = append(successors[id], name)
		}
	}
	for id, names := range removed {
		for _, name := range names {
			own := slices.DeleteFunc(slices.Clone(successors[id]), func(port string) bool { return appname.Of(port) != appname.Of(name) })
			if len(own) == 1 {
				renames[name] = own[0]
			}
		}
	}
	return renames
}

// FormerNames returns [Destination].Renamed for one deployed port.
func (ports Ports) FormerNames(port string) []string {
	own := ports.id(ports.byName[port].GetLatest())
	for name, p := range ports.byName {
		// Most ports have no former name, so skip unrelated ports before hashing their destinations.
		removed := p.Deployment != ports.deployment
		sameInOtherApp := appname.Of(name) != appname.Of(port) && p.Latest.GetWritten() == ports.byName[port].GetLatest().GetWritten()
		if !removed && !sameInOtherApp {
			continue
		}
		if ports.id(p.Latest) == own {
			return ports.DestinationsOf(appname.Of(port))[port].Renamed
		}
	}
	return nil
}

// FormerPortNames is like [Ports.FormerNames], but omits the ports of other applications unless a
// location has moved from there. Adapters treat what was sent under these names as their own.
func FormerPortNames(s *pb.State, port string) []string {
	names := PortsOf(s).FormerNames(port)
	if len(names) == 0 {
		return nil
	}
	origins := map[string]bool{appname.Of(port): true}
	for _, r := range s.GetRecords() {
		if appname.Of(r.Location) == appname.Of(port) {
			for _, name := range r.Names {
				origins[appname.Of(name)] = true
			}
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !origins[appname.Of(name)] })
}
