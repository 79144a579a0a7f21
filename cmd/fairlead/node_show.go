package main

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func newNodeShowCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:               "show NODE",
		Short:             "Show a node and the impact if it fails now",
		Example:           "  fairlead node show node-a",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(nodeNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) (*api.NodeStatus, error) { return getNode(ctx, n, args[0]) },
				renderNode)
		},
	}
}

func getNode(ctx context.Context, client *api.Client, name string) (*api.NodeStatus, error) {
	nodes, err := client.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(nodes, func(n api.NodeStatus) bool { return n.Name == name })
	if i < 0 {
		return nil, api.NotFound("no node %q in the cluster", name)
	}
	return &nodes[i], nil
}

func renderNode(p *page, n *api.NodeStatus) {
	p.linef(stateStyle(n.State), "node %s is %s%s", n.Name, n.State, withReason(n.Reason))
	role, queueServer := n.Role, ""
	if n.Voter {
		role += ", voter"
	}
	if q := n.QueueServer; q != nil {
		queueServer = q.State + withReason(q.Reason)
	}
	p.facts([]fact{
		{"role", role}, {"version", n.Version}, {"owns", strings.Join(n.Owns, ", ")},
		{"adapters", adapterNames(*n)}, {"queue server", queueServer}, {"journal", journalText(n.Journal)},
	})
	if n.State == "dead" || n.State == "left" {
		return
	}
	p.WriteByte('\n')
	if n.Readiness == nil {
		p.linef(warn, "Failover readiness is unknown: the cluster has no quorum.")
		return
	}
	renderReadiness(p, "If "+n.Name+" fails now", n.Readiness)
	if len(n.OnlyHistoryOf) > 0 {
		p.linef(plain, "Only %s has the oldest message history of %s.", n.Name, strings.Join(n.OnlyHistoryOf, ", "))
	}
}

func journalText(j *apitypes.JournalStatus) string {
	if j == nil || j.Since == nil {
		return ""
	}
	return "back to " + alerts.Local(j.Since) + ", " + humanize.Bytes(float64(j.Bytes)) + " of " + humanize.Bytes(float64(j.MaxBytes))
}

// renderJournal describes the journal that reaches back the furthest.
func renderJournal(p *page, nodes []api.NodeStatus) {
	var oldest *apitypes.JournalStatus
	for _, n := range nodes {
		if j := n.Journal; j != nil && j.Since != nil && n.Role != "witness" && (oldest == nil || j.Since.Before(*oldest.Since)) {
			oldest = j
		}
	}
	if oldest != nil {
		p.WriteByte('\n')
		p.linef(plain, "journal: %s", journalText(oldest))
	}
}

// renderReadiness lists the risks. Consecutive risks with the same cause share its explanation.
func renderReadiness(p *page, condition string, r *api.Readiness) {
	if len(r.Risks) == 0 {
		p.linef(good, "%s, nothing stops and nothing is lost.", condition)
		return
	}
	p.linef(bad, "%s:", condition)
	for i, risk := range r.Risks {
		p.linef(plain, "  %s", risk.Effect)
		if i+1 == len(r.Risks) || r.Risks[i+1].Cause != risk.Cause {
			p.linef(plain, "    cause: %s", risk.Cause)
			p.linef(plain, "    fix:   %s", risk.Remedy)
		}
	}
}
