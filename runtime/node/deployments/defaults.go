package deployments

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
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
	return err == nil && written.SameAs(was)
}

// keptSettings returns the defaults of an earlier release with which a stored deployment runs, and which
// a parsed file leaves unset. stored may be nil.
func keptSettings(binaries *adapters.Binaries, written *config.Deployment, stored *pb.Deployment) (lines []string) {
	was, err := config.DecodeStored(stored)
	if err != nil {
		return nil
	}
	facts, end := binaries.With(was.Adapters).Facts()
	end() // only their schemas are needed
	kept := was.KeptSettings(facts.Adapters)
	for _, name := range slices.Sorted(maps.Keys(written.ReceiveLocations)) {
		l := written.ReceiveLocations[name]
		for _, k := range kept {
			continues := k.Location == name || k.Location == l.Was
			if continues && l.Adapter == was.ReceiveLocations[k.Location].Adapter && !k.IsSetIn(l) {
				lines = append(lines, fmt.Sprintf("receive_locations.%s.%s: is %v by an earlier release's default; set it to that, or to %v, with which %s",
					name, k.Path(), k.Value, k.Default, k.Risk))
			}
		}
	}
	return lines
}

// checkKeptSettings refuses a change that would drop a kept setting without the user's decision.
func (dp *Deployer) checkKeptSettings(ch *change, current *pb.Deployment) error {
	if ch.rollbackTo == 0 {
		if lines := keptSettings(dp.cfg.Adapters, ch.written, current); len(lines) > 0 {
			return api.Invalid(lines...)
		}
		return nil
	}
	target, err := dp.storedDeployment(ch.rollbackTo)
	if err != nil {
		return err
	}
	if lines := keptSettings(dp.cfg.Adapters, ch.written, target); len(lines) > 0 {
		return api.Conflict("the file of deployment %d lacks a setting; nothing was changed: get it with `fairlead application show %s %[1]d --dir DIR`, edit it and deploy it\n%[3]s",
			ch.rollbackTo, ch.written.ApplicationName(), strings.Join(lines, "\n"))
	}
	return nil
}
