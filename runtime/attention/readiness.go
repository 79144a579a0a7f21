package attention

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// failoverPrefix starts the last part of the key of every failover alert.
const failoverPrefix = "failover: "

// IsFailoverRisk reports whether the alert warns of a future failure, and not of a present one.
func IsFailoverRisk(a *api.Attention) bool { return strings.Contains(a.Key, "/"+failoverPrefix) }

// readiness adds one alert for each cause of a failover risk that no other alert reports.
func (l *list) readiness() {
	var causes []string
	byCause := map[string]*exposure{}
	for _, n := range l.s.Nodes {
		if n.Readiness == nil {
			continue
		}
		for _, r := range n.Readiness.Risks {
			if !r.Alert {
				continue
			}
			if byCause[r.Cause] == nil {
				byCause[r.Cause], causes = &exposure{first: r}, append(causes, r.Cause)
			}
			byCause[r.Cause].add(n.Name, r)
		}
	}
	for _, cause := range causes {
		e := byCause[cause]
		l.add(line{kind: "cluster", name: l.s.Cluster.Name, about: failoverPrefix + cause, planned: e.first.Planned},
			"%s: %s; %s", cause, e, e.first.Remedy)
	}
}

// exposure collects the consequences of one cause.
type exposure struct {
	first api.Risk
	// quorum has the nodes whose failure ends the quorum, which outweighs all other effects.
	quorum       []string
	quorumEffect string
	others       []string
}

func (e *exposure) add(node string, r api.Risk) {
	if r.Kind == api.RiskQuorum {
		e.quorum, e.quorumEffect = append(e.quorum, node), r.Effect
	} else {
		e.others = append(e.others, fmt.Sprintf("if %s fails, %s", node, r.Effect))
	}
}

// String summarizes the consequences.
func (e *exposure) String() string {
	if len(e.quorum) > 0 {
		return fmt.Sprintf("if %s fails, %s", strings.Join(e.quorum, " or "), e.quorumEffect)
	}
	if more := len(e.others) - 1; more > 0 {
		return fmt.Sprintf("%s (and %s)", e.others[0], Count(more, "more host"))
	}
	return e.others[0]
}

// setup adds the alerts about a node that cannot do any work as it is configured.
func (l *list) setup(n *api.NodeStatus) {
	if n.Role == "member" && n.State == "alive" && len(n.Adapters) == 0 {
		l.add(line{kind: "node", name: n.Name, about: "adapters"},
			"node %s has no adapters and cannot run any endpoint: install them or set node.adapter_dirs to their directory, then restart the node", n.Name)
	}
	// Several nodes often follow the same file.
	first := slices.IndexFunc(l.s.Nodes, func(o api.NodeStatus) bool { return o.DeployFileError == n.DeployFileError })
	if n.DeployFileError != "" && l.s.Nodes[first].Name == n.Name {
		l.add(line{kind: "node", name: n.Name, about: "deploy file"}, "node %s cannot apply its deploy file: %s", n.Name, n.DeployFileError)
	}
}

func (l *list) clones() {
	for _, c := range l.s.Cluster.Clones {
		l.add(line{kind: "node", name: c.Name, about: "clone"},
			"two nodes named %s are running, at %s and %s: stop the clone; to keep its machine, empty its data directory and join it under another name",
			c.Name, c.Addresses[0], c.Addresses[1])
	}
}
