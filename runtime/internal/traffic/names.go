package traffic

import (
	"strings"

	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Names assigns counts to the deployed endpoints. Counts keep their keys when an endpoint is
// renamed, so nodes need not agree on the moment of a rename.
type Names struct {
	// Locations has the deployed locations. Records maps the ledger's record keys to location
	// names, including those of removed locations.
	Locations map[string]bool
	Records   map[string]string
	// Ports maps the current and former names of the deployed ports to their current names.
	Ports map[string]string
}

// NamesIn returns the names of the current deployment.
func NamesIn(cache *deployed.Cache) Names {
	var ports ledger.Ports
	var now *deployed.Version
	records := map[string]string{}
	cache.View(func(s *pb.State) {
		now, ports = cache.Now(s), ledger.PortsOf(s)
		for key, r := range s.GetRecords() {
			records[key] = r.GetLocation()
		}
	})
	if now == nil {
		return Names{}
	}
	n := Names{Locations: map[string]bool{}, Records: records, Ports: ports.Renames()}
	for name := range now.Deployment.ReceiveLocations {
		n.Locations[name] = true
	}
	for name := range now.Deployment.SendPorts {
		n.Ports[name] = name
	}
	return n
}

// location returns the deployed location that a record belongs to, or "".
func (n Names) location(record string) string {
	name, known := n.Records[record]
	if !known { // the ledger has dropped the record, whose key began with its location's name
		name, _, _ = strings.Cut(record, "#")
	}
	if !n.Locations[name] {
		return ""
	}
	return name
}

// recordsByLocation returns one of the records of each location that has any.
func (n Names) recordsByLocation() map[string]string {
	records := map[string]string{}
	for record, location := range n.Records {
		records[location] = max(records[location], record)
	}
	return records
}
