package deployments

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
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

// isUnchanged reports whether a parsed file has the settings of a stored deployment. A release can
// add a setting to an earlier version of the defaults, and the stored deployment already runs with it.
func isUnchanged(binaries *adapters.Binaries, written *config.Deployment, stored *pb.Deployment) bool {
	if written.IsAsWritten(stored.GetParsed(), stored.GetName(), stored.GetSource()) {
		return true
	}
	was, err := config.DecodeDeployment(stored.GetParsed())
	if err != nil || was.Defaults == "" {
		return false
	}
	facts, end := binaries.With(was.Adapters).Facts()
	defer end()
	resolved, err := was.WithStoredDefaults(facts.Adapters).EncodeFor(ledger.MachineVersion)
	return err == nil && written.IsAsWritten(resolved, stored.GetName(), stored.GetSource())
}

// withInheritedDefaults returns a deployment with the version of the defaults that it runs with. stored is
// the deployment itself or its predecessor, and may be nil.
func (dp *Deployer) withInheritedDefaults(d *config.Deployment, stored *pb.Deployment) *config.Deployment {
	out := *d
	dp.cfg.Ledger.View(func(s *pb.State) { out.Defaults = cmp.Or(d.Defaults, ledger.InheritedDefaults(s, stored)) })
	return &out
}

// inheritedDefaults returns config.Facts.InheritedDefaults. rollbackTo is 0 unless the file is an earlier version.
func (dp *Deployer) inheritedDefaults(application string, rollbackTo uint64) (version string) {
	dp.cfg.Ledger.View(func(s *pb.State) {
		stored := ledger.Current(s, application)
		if rollbackTo != 0 {
			stored = ledger.CurrentAt(s, application, rollbackTo)
		}
		version = ledger.InheritedDefaults(s, stored)
	})
	return version
}

// widensSelection reports whether an endpoint gains one of the defaults that select more items:
// ignore_case for files, search for emails, or on_change for rows.
func widensSelection(before, after map[string]any) bool {
	gains := func(property string, value any) bool { return after[property] == value && before[property] != value }
	return gains("ignore_case", true) || gains("search", "auto") || gains("on_change", "send")
}

// widenedLocations warns of running locations that select more items with the new defaults line. The
// differences list the settings, but do not say that old items can be sent.
func widenedLocations(before, after *config.Deployment) []string {
	if after.Defaults == "" || after.Defaults == before.Defaults {
		return nil
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(before.ReceiveLocations)) {
		if widensSelection(before.ReceiveLocations[name].Endpoint, after.ReceiveLocations[name].Endpoint) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"warning: with the new defaults, these locations may also pick up old items that they have passed over: " +
		strings.Join(names, ", ") + "; `fairlead validate --live` lists the items that they select, including delivered ones"}
}
