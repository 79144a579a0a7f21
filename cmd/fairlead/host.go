package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func newHostCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "host", Short: "Inspect, move, stop and start hosts",
		Example: "  fairlead host list"}
	groupOnly(cmd)
	cmd.AddCommand(
		&cobra.Command{
			Use:     "list",
			Short:   "List hosts and their owners",
			Example: "  fairlead host list -o json",
			Args:    cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) ([]api.HostStatus, error) { return n.Hosts(ctx) },
					func(p *page, hosts []api.HostStatus) { p.table(hostHeader, hostRows(hosts)) })
			},
		},
		&cobra.Command{
			Use:               "show HOST",
			Short:             "Show a host, its handlers and the nodes that can own it",
			Example:           "  fairlead host show intake",
			Args:              cobra.ExactArgs(1),
			ValidArgsFunction: c.complete(hostNames),
			RunE: func(cmd *cobra.Command, args []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) (*hostDetail, error) { return getHost(ctx, n, args[0]) },
					renderHost)
			},
		},
		newMoveCommand(c),
		newDrillCommand(c),
		newHostActionCommand(c, api.HostStart, "Start a stopped host",
			`Start a host that an operator stopped. It runs on the best available node.`),
		newHostActionCommand(c, api.HostStop, "Stop a host until it is started again",
			`Finish the host's in-flight work, then stop its handlers on all nodes. The host stays stopped
across failovers and restarts until you start it. Other hosts in its group keep running.`),
		newHostActionCommand(c, api.HostReset, "Clear a host's failure count and retry it now",
			`Clear the failure count of a host's group. A group that has reached its failover limit is retried
immediately.`),
		newHostActionCommand(c, api.HostResume, "Let a host move automatically again",
			`'fairlead host move HOST NODE' pins a host to that node for as long as the node can own it. This
command removes the pin, so that failback and balancing apply again.`),
	)
	return cmd
}

func newHostActionCommand(c *cli, action, short, long string) *cobra.Command {
	name := action
	if action == api.HostResume {
		name = "unpin"
	}
	return &cobra.Command{
		Use:               name + " HOST",
		Short:             short,
		Long:              long,
		Example:           "  fairlead host " + name + " intake",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(hostNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.HostStatus, error) {
					return n.SetHost(ctx, args[0], action)
				},
				func(p *page, h *api.HostStatus) { p.linef(stateStyle(h.State), "%s", alerts.HostLine(h)) })
		},
	}
}

func newMoveCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "move HOST [NODE]",
		Short: "Move a host and its group to another node",
		Long: `Move a clustered host, and the other hosts in its group, to NODE or to the best other node. The
current owner finishes its in-flight work first. The command returns when the new owner has taken
over.

If you specify NODE, the host is pinned there until you run 'fairlead host unpin'.`,
		Example:           "  fairlead host move intake node-b",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: c.complete(hostNames, nodeNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			to := ""
			if len(args) == 2 {
				to = args[1]
			}
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.MoveReply, error) { return n.MoveHost(ctx, args[0], to) },
				func(p *page, m *api.MoveReply) {
					p.linef(plain, "group %s moved from %s to %s (epoch %d)", m.Group, orNone(m.From), m.To, m.Epoch)
				})
		},
	}
}

// hostDetail is a host's status, with an explanation of each node's eligibility.
type hostDetail struct {
	api.HostStatus
	Explain []string `json:"explain"`
}

func getHost(ctx context.Context, n *api.Client, name string) (*hostDetail, error) {
	h, err := n.Host(ctx, name)
	if err != nil {
		return nil, err
	}
	why, err := n.Explain(ctx, name)
	if err != nil {
		return nil, err
	}
	return &hostDetail{HostStatus: *h, Explain: why}, nil
}

func renderHost(p *page, h *hostDetail) {
	kind := "runs on every eligible node"
	if h.Clustered {
		kind = fmt.Sprintf("owned by %s, epoch %d", orNone(h.Owner), h.Epoch)
		if h.Since != nil {
			kind += ", since " + h.Since.Local().Format(time.DateTime)
		}
	}
	p.linef(bold, "host %s (group %s): %s", h.Name, h.Group, kind)
	p.linef(stateStyle(h.State), "%s%s", h.State, withReason(alerts.HostReason(&h.HostStatus)))
	if h.Clustered {
		p.linef(plain, "previous owner: %s; standby: %s; %s in 24 hours, %d counted toward the limit",
			orNone(h.LastOwner), orNone(h.Standby), plural(h.Failovers, "failover"), h.Failures)
	}
	for _, a := range h.Addresses {
		p.linef(stateStyle(a.State), "address %s: %s%s", strings.TrimSpace(a.Address+" "+a.Interface), a.State, withReason(a.Reason))
	}
	if d := h.LastDrill; d != nil && d.Passed {
		p.linef(plain, "last drill passed at %s: %s", alerts.Local(&d.At), d.Summary)
	} else if d != nil {
		p.linef(bad, "last drill failed at %s: %s", alerts.Local(&d.At), d.Summary)
	}
	rows := make([][]cell, 0, len(h.Handlers))
	for _, d := range h.Handlers {
		pid := ""
		if d.PID != 0 {
			pid = fmt.Sprint(d.PID)
		}
		rows = append(rows, []cell{{d.Adapter, bold}, {text: d.Node}, {text: pid}, state(d.State),
			count(d.Restarts, warn), {d.Error, warn}})
	}
	if len(h.Explain) > 0 {
		p.WriteByte('\n')
		p.linef(bold, "NODES")
		for _, why := range h.Explain {
			p.linef(plain, "%s", why)
		}
	}
	var dependencies [][]cell
	for _, d := range h.Dependencies {
		dependencies = append(dependencies, []cell{{d.Name, bold}, {text: d.Node}, state(d.State), {d.Error, warn}})
	}
	p.section("DEPENDENCIES", []string{"DEPENDENCY", "NODE", "STATE", "ERROR"}, dependencies)
	p.section("HANDLERS", []string{"ADAPTER", "NODE", "PID", "STATE", "RESTARTS", "LAST-ERROR"}, rows)
	for _, d := range h.Handlers {
		if end := d.LastEnd; end != nil { // the reason is too long for a column
			p.linef(plain, "%s on %s last exited at %s: %s", d.Adapter, d.Node, alerts.Local(&end.At), end.Reason)
		}
	}
}
