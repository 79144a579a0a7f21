package planning

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// localPaths is the set of properties that hold a path on the node. It comes from the ledger,
// because the leader may not have every adapter.
type localPaths map[pathProperty]bool

type pathProperty struct {
	adapter string
	receive bool
	name    string
}

func localPathsOf(s *pb.State) localPaths {
	declared := localPaths{}
	for _, session := range s.GetSessions() {
		for _, a := range slices.Concat(session.GetAdapters(), session.GetAdapterStore().GetBinaries()) {
			for _, name := range a.GetReceivePaths() {
				declared[pathProperty{a.GetName(), true, name}] = true
			}
			for _, name := range a.GetSendPaths() {
				declared[pathProperty{a.GetName(), false, name}] = true
			}
		}
	}
	return declared
}

// system returns the system that an adapter's endpoints need, or "" if they run on any.
func (l localPaths) system(adapter string, properties []config.PathProperty) localpath.System {
	for _, p := range properties {
		if p.Adapter == adapter && l[pathProperty{adapter, p.Receive, p.Name}] {
			if p.Windows {
				return localpath.Windows
			}
			return localpath.Unix
		}
	}
	return ""
}

// fit reports whether all local paths among the properties fit an operating system.
func (l localPaths) fit(goos string, properties []config.PathProperty) bool {
	windows := localpath.ForOS(goos) == localpath.Windows
	for _, p := range properties {
		if p.Windows != windows && l[pathProperty{p.Adapter, p.Receive, p.Name}] {
			return false
		}
	}
	return true
}

// PathsFit reports whether the local paths among a host's properties fit an operating system, given
// as in runtime.GOOS.
func PathsFit(s *pb.State, goos string, properties []config.PathProperty) bool {
	windows := localpath.ForOS(goos) == localpath.Windows
	// This runs for every message, and usually nothing needs to be looked up.
	if !slices.ContainsFunc(properties, func(p config.PathProperty) bool { return p.Windows != windows }) {
		return true
	}
	return localPathsOf(s).fit(goos, properties)
}
