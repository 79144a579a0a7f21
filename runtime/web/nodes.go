package web

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// nodeView is a node with its hosts, and with what would happen if it failed.
type nodeView struct {
	row[api.NodeStatus]

	// State is that of the status, or "drained".
	State  string
	Leader bool
	Hosts  []row[api.HostStatus]
	// Moves says where the hosts would go. It omits those that have nowhere to go, which are among
	// the node's risks.
	Moves  []move
	Alerts []alert
}

type move struct {
	To    string
	Hosts []string
}

func (r *request) nodeView(n *api.NodeStatus) nodeView {
	v := nodeView{row: row[api.NodeStatus]{Of: n, Health: r.health.Node(n), Actions: r.nodeActions(n)}, Leader: n.Name == r.status.Cluster.Leader}
	v.State = n.State
	seesAllHosts := r.application() == "" && api.RoleOf(r.Request) != api.RoleLimited
	if seesAllHosts && alerts.IsDrained(r.status, n) {
		v.State = "drained"
	}
	if v.Health.Text == n.State {
		v.Health.Text = v.State
	}
	successors, atRisk, losesQuorum := map[string][]string{}, map[string]bool{}, false
	for _, risk := range cmp.Or(n.Readiness, &api.Readiness{}).Risks {
		losesQuorum = losesQuorum || risk.Kind == api.RiskQuorum
		atRisk[risk.Name] = atRisk[risk.Name] || risk.Kind == api.RiskHost
	}
	for i, h := range r.status.Hosts {
		if h.Owner != n.Name {
			continue
		}
		v.Hosts = append(v.Hosts, r.hostRow(&r.status.Hosts[i]))
		if next, _, _ := strings.Cut(h.Standby, " "); next != "" && !atRisk[h.Name] && !losesQuorum {
			successors[next] = append(successors[next], h.Name)
		}
	}
	for _, next := range slices.Sorted(maps.Keys(successors)) {
		v.Moves = append(v.Moves, move{next, successors[next]})
	}
	return v
}

type clusterView struct {
	Nodes  []nodeView
	Alerts []alert
}

func nodesPage(r *request) (string, any, error) {
	v := clusterView{Alerts: r.alerts(slices.DeleteFunc(slices.Clone(r.status.Attention), func(a api.Attention) bool {
		return a.Kind != "cluster" && a.Kind != "node"
	}))}
	for i := range r.status.Nodes {
		v.Nodes = append(v.Nodes, r.nodeView(&r.status.Nodes[i]))
	}
	return "Nodes", v, nil
}

func nodePage(r *request) (string, any, error) {
	n, err := named(r, "node", r.status.Nodes, func(n *api.NodeStatus) string { return n.Name })
	if err != nil {
		return "", nil, err
	}
	v := r.nodeView(n)
	v.Alerts = r.alerts(r.health.Alerts("node", n.Name))
	return n.Name, v, nil
}
