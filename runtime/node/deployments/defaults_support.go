package deployments

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// releasesWithout lists, for a version of the defaults that came without a new ledger version, what the
// nodes and bundled adapters that lack it report as their version. The match is exact, because
// custom adapters and embedded nodes have version numbers of their own.
var releasesWithout = map[string][]string{
	"0.7": {"0.5.0-dev", "0.6.0-dev"},
	"0.8": {"0.5.0-dev", "0.6.0-dev", "0.7.0-dev"},
}

// checkDefaultsSupport refuses a defaults line that a node or adapter lacks. An old adapter would
// either reject the new settings or run without them.
func (dp *Deployer) checkDefaultsSupport(d *config.Deployment) error {
	if releasesWithout[d.Defaults] == nil {
		return nil
	}
	servers, err := dp.cfg.Ledger.Servers()
	if err != nil {
		return api.Unavailable("cannot list the cluster's nodes: %v; nothing was changed: try again", err)
	}
	var outdated []string
	dp.cfg.Ledger.View(func(s *pb.State) {
		for _, server := range servers {
			outdated = append(outdated, outdatedPrograms(d, lastSession(s, server.Node))...)
		}
	})
	if len(outdated) == 0 {
		return nil
	}
	slices.Sort(outdated)
	return api.Conflict("%s: %q needs release %[2]s.0 or later, but %s; nothing was changed: upgrade first, or use an earlier version of the defaults",
		defaults.Key, d.Defaults, strings.Join(outdated, ", "))
}

// lastSession returns a node's latest session or nil. An expired one counts, because the node may return.
func lastSession(s *pb.State, node string) (last *pb.Session) {
	for _, session := range s.GetSessions() {
		if session.GetNode() == node && session.GetRegistered() >= last.GetRegistered() {
			last = session
		}
	}
	return last
}

func outdatedPrograms(d *config.Deployment, session *pb.Session) (outdated []string) {
	old := releasesWithout[d.Defaults]
	if slices.Contains(old, session.GetVersion()) {
		return []string{fmt.Sprintf("node %s runs %s", session.GetNode(), session.GetVersion())}
	}
	if session.GetRole() == "witness" {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(d.HostsByAdapter())) {
		version := ledger.AdapterOn(session, name, d.Adapters[name].SHA256).GetVersion()
		if slices.Contains(old, version) {
			outdated = append(outdated, fmt.Sprintf("adapter %s on %s is %s", name, session.GetNode(), version))
		}
	}
	return outdated
}

// downgradeWarnings covers an application that moves to such defaults, because the ledger does not
// keep the previous release out.
func downgradeWarnings(before, after *config.Deployment) []string {
	if after.Defaults == before.Defaults || releasesWithout[after.Defaults] == nil {
		return nil
	}
	return []string{fmt.Sprintf("warning: earlier releases lack the defaults of %s; roll this deployment back before you return to one", after.Defaults)}
}

// retentionWarnings covers an application that returns to defaults that release 0.6.0 has, which is the
// step before going back to it. That release ignores the period with which the cluster was created.
func retentionWarnings(s *pb.State, before, after *config.Deployment) []string {
	needsNewer := func(d *config.Deployment) bool { return slices.Contains(releasesWithout[d.Defaults], "0.6.0-dev") }
	if !needsNewer(before) || needsNewer(after) || s.GetHistoryDays() == 0 || setsHistoryAge(s) {
		return nil
	}
	return []string{fmt.Sprintf("warning: release 0.6.0 would delete the message history that is older than a week; "+
		"before you return to it, run `fairlead cluster set history.max_age=%dd`", s.GetHistoryDays())}
}

// setsHistoryAge reports whether the cluster or a node file has chosen a period.
func setsHistoryAge(s *pb.State) bool {
	const key = "history.max_age"
	for _, session := range s.GetSessions() {
		if session.GetFileSettings()[key] != "" {
			return true
		}
	}
	return s.GetSettings().GetValues()[key] != ""
}
