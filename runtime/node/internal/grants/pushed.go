package grants

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A pushed adapter needs a grant, because the other grants cover only the properties that its author has tagged.

// missingAdapters returns the pushed adapters that d pins without a grant. d may be nil.
func (st *Store) missingAdapters(d *config.Deployment, granted Set) (all []use) {
	if d == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(d.Adapters)) {
		if !granted.Allows(Adapter, name) && st.isPushed(name, d.Adapters[name]) {
			all = append(all, use{"adapters." + name, Adapter, name})
		}
	}
	return all
}

// addedAdapters is missingAdapters without those that the application already runs, in any version.
// Releases up to 0.5.0 required no grant for them.
func (st *Store) addedAdapters(d, running *config.Deployment, granted Set) []use {
	inUse := st.missingAdapters(running, granted)
	return slices.DeleteFunc(st.missingAdapters(d, granted), func(u use) bool { return slices.Contains(inUse, u) })
}

// isPushed reports whether a pin allows a pushed binary that is not also the installed one.
func (st *Store) isPushed(adapter string, pin config.AdapterPin) (pushed bool) {
	installed, _ := st.Adapters.Lookup(adapter) // there may be none
	st.Deployed.View(func(s *pb.State) {
		for _, p := range s.GetPushedAdapters() {
			if p.GetName() == adapter && p.GetSha256() != installed.SHA256 {
				pushed = pushed || slices.Contains(pin.SHA256, p.GetSha256())
			}
		}
	})
	return pushed
}

// inUseWithout returns everything that an application's running deployment uses without a grant.
func (st *Store) inUseWithout(application string, granted Set) []use {
	d := st.running(application)
	return slices.Concat(st.missingAdapters(d, granted), st.missing(d, granted))
}
