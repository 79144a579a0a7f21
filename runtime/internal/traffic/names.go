package traffic

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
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
	// Dropped is the result of droppedNames.
	Dropped map[string]string
	// Ports maps the current and former names of the deployed ports to their current names.
	Ports map[string]string
}

// NamesIn returns the names of the current deployment.
func NamesIn(cache *deployed.Cache) Names {
	var ports ledger.Ports
	var now *deployed.Version
	n := Names{Locations: map[string]bool{}, Records: map[string]string{}}
	cache.View(func(s *pb.State) {
		now, ports = cache.Now(s), ledger.PortsOf(s)
		for key, r := range s.GetRecords() {
			n.Records[key] = r.GetLocation()
		}
		n.Dropped = droppedNames(s.GetNameSpans())
	})
	if now == nil {
		return n
	}
	n.Ports = ports.Renames()
	for name := range now.Deployment.ReceiveLocations {
		n.Locations[name] = true
	}
	for name := range now.Deployment.SendPorts {
		n.Ports[name] = name
	}
	return n
}

// droppedNames maps each name of a record that the ledger has dropped to the record's last name. It maps
// a name to "" if its records ended in different applications, because their counts cannot be told apart.
func droppedNames(spans []*pb.NameSpan) map[string]string {
	names := map[string]string{}
	for _, span := range spans {
		if span.GetRecord() != "" {
			continue
		}
		last := span.GetLocation()
		if other, seen := names[span.GetName()]; seen && (other == "" || appname.Of(other) != appname.Of(last)) {
			last = ""
		}
		names[span.GetName()] = last
	}
	return names
}

// lastName returns the latest name of a record's location, which may have been removed, or "" if it is unknown.
func (n Names) lastName(record string) string {
	if name, known := n.Records[record]; known {
		return name
	}
	first, _, _ := strings.Cut(record, "#") // a key begins with its location's first name
	if name, known := n.Dropped[first]; known {
		return name
	}
	return first
}

// location returns the deployed location that a record belongs to, or "".
func (n Names) location(record string) string {
	if name := n.lastName(record); n.Locations[name] {
		return name
	}
	return ""
}

// recordsByLocation returns one of the records of each location that has any.
func (n Names) recordsByLocation() map[string]string {
	records := map[string]string{}
	for record, location := range n.Records {
		records[location] = max(records[location], record)
	}
	return records
}
