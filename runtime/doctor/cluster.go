package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Cluster presents a running node's status as findings. The alerts and the failover readiness are
// those of `fairlead status`; Cluster adds only the comparison of versions.
func Cluster(s *api.Status) []Finding {
	if s.Cluster.Refused {
		return []Finding{quorum(s)} // the node knows nothing about the others
	}
	return slices.Concat([]Finding{quorum(s), versions(s)}, adapters(s), failover(s), alertFindings(s))
}

func orUnknown(reason string) string {
	if reason == "" {
		return "reason unknown"
	}
	return reason
}

func quorum(s *api.Status) Finding {
	switch {
	case s.Cluster.Refused:
		return Finding{"majority", Wrong, s.Cluster.QuorumText, "follow the alert in `fairlead status` on this node; if the node was removed or missed a key rotation, join it again"}
	case !s.Cluster.Quorum:
		return Finding{"majority", Wrong, "no quorum: " + orUnknown(s.Cluster.QuorumText), "run `fairlead status` on the other nodes, which may still have a quorum; then start or reconnect the missing ones"}
	}
	return Finding{About: "majority", State: Fine, Text: "the cluster has a quorum; voters: " + strings.Join(s.Cluster.Voters, ", ")}
}

// failover names the nodes whose failure the cluster does not survive.
func failover(s *api.Status) []Finding {
	var critical []string
	known := false
	for _, n := range s.Nodes {
		known = known || n.Readiness != nil
		if n.Readiness != nil && len(n.Readiness.Risks) > 0 {
			critical = append(critical, n.Name)
		}
	}
	switch {
	case !s.Cluster.Quorum:
		return nil
	case !known:
		return []Finding{{"failover", Warning, "the node's version does not report failover readiness", "upgrade the node"}}
	case len(critical) > 0:
		return []Finding{{"failover", Warning, "the cluster does not survive the loss of " + strings.Join(critical, " or "), "see `fairlead node show " + critical[0] + "`"}}
	}
	return []Finding{{About: "failover", State: Fine, Text: "the cluster survives the loss of any one node"}}
}

func alertFindings(s *api.Status) (findings []Finding) {
	all := alerts.Actionable(s.Attention)
	for i, a := range all {
		if a.Kind != "cluster" || !strings.HasSuffix(a.Key, "/quorum") { // quorum reports that one
			findings = append(findings, Finding{"attention", Warning, alerts.Line(&all[i]), "see `fairlead status`"})
		}
	}
	return findings
}

// versions compares the nodes' versions of Fairlead.
func versions(s *api.Status) Finding {
	by := map[string][]string{}
	for _, n := range s.Nodes {
		if n.Version != "" {
			by[n.Version] = append(by[n.Version], n.Name)
		}
	}
	if len(by) <= 1 {
		return Finding{About: "versions", State: Fine, Text: "all nodes run " + strings.Join(slices.Collect(maps.Keys(by)), "")}
	}
	return Finding{"versions", Warning, "the nodes run " + listed(by), "finish the upgrade; new features are enabled once every node runs the new version"}
}

// adapters compares the versions of the members' adapters.
func adapters(s *api.Status) (findings []Finding) {
	having := map[string]map[string][]string{} // by adapter and version
	for _, n := range s.Nodes {
		if n.Role == "witness" || n.State == "dead" || n.State == "left" {
			continue
		}
		for _, a := range n.Adapters {
			if a.NeedsPin {
				continue // the status reports a pinned version that a node lacks
			}
			if having[a.Name] == nil {
				having[a.Name] = map[string][]string{}
			}
			if !a.Pending {
				having[a.Name][a.Version] = append(having[a.Name][a.Version], n.Name)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(having)) {
		if len(having[name]) > 1 {
			findings = append(findings, Finding{"adapter " + name, Warning, "versions differ: " + listed(having[name]), "install the same version on every member"})
		}
	}
	if len(findings) == 0 && len(having) > 0 {
		findings = append(findings, Finding{About: "adapters", State: Fine, Text: fmt.Sprintf("%d installed, versions match", len(having))})
	}
	return findings
}

// listed formats versions with the nodes that run them.
func listed(by map[string][]string) string {
	var parts []string
	for _, version := range slices.Sorted(maps.Keys(by)) {
		parts = append(parts, fmt.Sprintf("%s (%s)", strings.Join(by[version], ", "), version))
	}
	return strings.Join(parts, "; ")
}
