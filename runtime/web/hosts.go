package web

import (
	"context"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func (r *request) hostRow(h *api.HostStatus) row[api.HostStatus] {
	return row[api.HostStatus]{Of: h, Health: r.health.Host(h), Actions: r.hostActions(h), Owner: r.health.Owner(h.Name)}
}

func hostsPage(r *request) (string, any, error) {
	return "Hosts", listOf(r, r.status.Hosts, r.hostRow, func(h *api.HostStatus) []string {
		return []string{h.Name, h.Group, h.State, h.Reason}
	}), nil
}

type hostView struct {
	row[api.HostStatus]

	Alerts    []alert
	Endpoints []member
	Pager     pager
	// Placement explains why each node can or cannot own the host.
	Placement []string
	Settings  []setting
	// Targets are the nodes that the user may move the host to.
	Targets []string
	// Moving names what a move takes along.
	Moving string
}

// explainer is the part of [api.Operator] that a host's page uses.
type explainer interface {
	Explain(ctx context.Context, host string) ([]string, error)
}

func hostPage(r *request) (string, any, error) {
	h, err := named(r, "host", r.status.Hosts, func(h *api.HostStatus) string { return h.Name })
	if err != nil {
		return "", nil, err
	}
	v := hostView{row: r.hostRow(h), Alerts: r.alerts(r.health.Alerts("host", h.Name)), Settings: settingsOf(r.deployment().Hosts[h.Name])}
	v.Endpoints, v.Pager = paginate(r, r.members(func(_, _, host string) bool { return host == h.Name }), shownRows)
	if !h.Clustered {
		return h.Name, v, nil
	}
	v.Placement = extra(r, func(b explainer, ctx context.Context) ([]string, error) { return b.Explain(ctx, h.Name) })
	if r.mayOperate(h.Name, "") {
		if members := only(r.status.Nodes, func(n api.NodeStatus) bool { return n.Role != "witness" }); len(members) > 1 {
			v.Actions = append(v.Actions, command("Run drill", "drillHost", h.Name))
		}
		v.Targets = h.MoveTargets
		v.Moving = r.withGroup(h)
	}
	return h.Name, v, nil
}

// withGroup names a host and the other hosts of its group, which move with it.
func (r *request) withGroup(h *api.HostStatus) string {
	var others []string
	for i := range r.status.Hosts {
		if other := &r.status.Hosts[i]; other.Group == h.Group && other.Name != h.Name {
			others = append(others, other.Name)
		}
	}
	if len(others) == 0 {
		return "host " + h.Name
	}
	return "host " + h.Name + " and the rest of its group (" + strings.Join(others, ", ") + ")"
}

// isPlaced reports whether a host's reason explains its last takeover, and not its state.
func isPlaced(h *api.HostStatus) bool { return h.Clustered && h.State == "running" }
