package deployments

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

// changedDefaults warns of endpoints that change only because another version of their adapter has
// other defaults. The differences do not show that, and the endpoints keep their delivery records.
func changedDefaults(binaries *adapters.Binaries, before, after *config.Deployment) (warnings []string) {
	old := binaries.WithOnly(before.Adapters)
	next := binaries.WithOnly(after.Adapters)
	check := func(key, adapter string, receive bool, endpoint map[string]any) {
		was, _ := old.Lookup(adapter) // a missing adapter has no defaults
		is, _ := next.Lookup(adapter)
		for _, property := range is.ChangedDefaults(was, receive) {
			if _, set := endpoint[property]; !set {
				warnings = append(warnings, fmt.Sprintf("warning: %s.endpoint.%s: %s %s has another default than %s; "+
					"if it selects where items are read or written, deploy with the old value set before you change the pin",
					key, property, adapter, is.Version, was.Version))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before.ReceiveLocations)) {
		l := before.ReceiveLocations[name]
		check("receive_locations."+name, l.Adapter, true, l.Endpoint)
	}
	for _, name := range slices.Sorted(maps.Keys(before.SendPorts)) {
		p := before.SendPorts[name]
		check("send_ports."+name, p.Adapter, false, p.Endpoint)
	}
	return warnings
}

// isUnchanged reports whether a parsed file has the settings of a stored deployment, which may be nil.
func isUnchanged(written *config.Deployment, stored *pb.Deployment) bool {
	was, err := config.DecodeStored(stored)
	if err != nil {
		return false
	}
	// Adding the line prepares for a return to release 0.8.0, which needs it in the stored deployment.
	addsLine := written.Defaults == config.LastDefaults && was.Defaults != config.LastDefaults
	return !addsLine && written.SameAs(was)
}
