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

// releaseOfTables came without a new ledger version too.
const releaseOfTables = "0.8"

// checkReleases refuses features that a node or adapter is too old for. An old adapter would either reject the settings of
// a defaults line or run without them. An old node could neither redact a file with tables nor roll back to it.
func (dp *Deployer) checkReleases(d *config.Deployment) error {
	if releasesWithout[d.Defaults] != nil {
		subject := fmt.Sprintf("%s: %q needs release %[2]s.0 or later", defaults.Key, d.Defaults)
		outdated := func(session *pb.Session) []string { return outdatedPrograms(d, session) }
		if err := dp.refuseOutdated(subject, "use an earlier version of the defaults", outdated); err != nil {
			return err
		}
	}
	if len(d.Tables) == 0 {
		return nil
	}
	outdated := func(session *pb.Session) []string { return outdatedNode(releaseOfTables, session) }
	return dp.refuseOutdated("tables need release "+releaseOfTables+".0 or later", "deploy the output of `fairlead expand`", outdated)
}

// refuseOutdated returns an error if outdatedOn finds a program on any node.
func (dp *Deployer) refuseOutdated(subject, alternative string, outdatedOn func(*pb.Session) []string) error {
	servers, err := dp.cfg.Ledger.Servers()
	if err != nil {
		return api.Unavailable("cannot list the cluster's nodes: %v; nothing was changed: try again", err)
	}
	var outdated []string
	dp.cfg.Ledger.View(func(s *pb.State) {
		for _, server := range servers {
			outdated = append(outdated, outdatedOn(lastSession(s, server.Node))...)
		}
	})
	if len(outdated) == 0 {
		return nil
	}
	slices.Sort(outdated)
	return api.Conflict("%s, but %s; nothing was changed: upgrade first, or %s", subject, strings.Join(outdated, ", "), alternative)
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

func outdatedNode(release string, session *pb.Session) []string {
	if slices.Contains(releasesWithout[release], session.GetVersion()) {
		return []string{fmt.Sprintf("node %s runs %s", session.GetNode(), session.GetVersion())}
	}
	return nil
}

func outdatedPrograms(d *config.Deployment, session *pb.Session) (outdated []string) {
	old := releasesWithout[d.Defaults]
	if node := outdatedNode(d.Defaults, session); node != nil || session.GetRole() == "witness" {
		return node
	}
	for _, name := range slices.Sorted(maps.Keys(d.HostsByAdapter())) {
		version := ledger.AdapterOn(session, name, d.Adapters[name].SHA256).GetVersion()
		if slices.Contains(old, version) {
			outdated = append(outdated, fmt.Sprintf("adapter %s on %s is %s", name, session.GetNode(), version))
		}
	}
	return outdated
}

// downgradeWarnings covers an application that moves to such defaults or to tables, because the ledger
// does not keep the previous release out.
func downgradeWarnings(before, after *config.Deployment) []string {
	const warning = "warning: earlier releases lack %s; roll this deployment back before you return to one"
	switch {
	case after.Defaults != before.Defaults && releasesWithout[after.Defaults] != nil:
		return []string{fmt.Sprintf(warning, "the defaults of "+after.Defaults)}
	case len(before.Tables) == 0 && len(after.Tables) > 0 && after.Defaults != releaseOfTables:
		return []string{fmt.Sprintf(warning, "tables")}
	}
	return nil
}
