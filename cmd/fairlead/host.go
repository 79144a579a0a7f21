package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/attention"
)

func newHostCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "host", Short: "List, show, move, drill, stop and start hosts",
		Example: "  fairlead host list"}
	groupOnly(cmd)
	cmd.AddCommand(
		&cobra.Command{
			Use:     "list",
			Short:   "List the hosts and who owns them",
			Example: "  fairlead host list -o json",
			Args:    cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return ask(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) ([]api.HostStatus, error) { return n.Hosts(ctx) },
					func(p *page, hosts []api.HostStatus) { p.table(hostHeader, hostRows(hosts)) })
			},
		},
		&cobra.Command{
			Use:               "show HOST",
			Short:             "Show one host with its handlers, and which nodes may own it",
			Example:           "  fairlead host show intake",
			Args:              cobra.ExactArgs(1),
			ValidArgsFunction: c.complete(hostNames),
			RunE: func(cmd *cobra.Command, args []string) error {
				return ask(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) (*hostDetail, error) { return getHost(ctx, n, args[0]) },
					renderHost)
			},
		},
		newMoveCommand(c),
		newDrillCommand(c),
		newHostOrderCommand(c, api.HostStart, "Start a host that was stopped",
			`Start a host that was stopped by order, on the node that is best now.`),
		newHostOrderCommand(c, api.HostStop, "Stop a host until it is started again",
			`Finish what is under way in a host, then end its handlers wherever they run. It
stays stopped, whatever happens to nodes, until it is started. Other hosts of its
group go on.`),
		newHostOrderCommand(c, api.HostReset, "Forget a host's failures and try it again at once",
			`Forget the failures of a host's group: one that has used up its failovers is tried
again at once, and has all of them before it.`),
		newHostOrderCommand(c, api.HostResume, "Let a host that was moved to a named node move by itself again",
			`A host that was moved to a named node stays there, as far as that node may own it,
until it is resumed. Then failback and balance apply to it again.`),
	)
	return cmd
}

func newHostOrderCommand(c *cli, order, short, long string) *cobra.Command {
	name := order
	if order == api.HostResume {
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
			return ask(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.HostStatus, error) {
					return n.SetHost(ctx, args[0], order)
				},
				func(p *page, h *api.HostStatus) { p.say(look(h.State), "%s", attention.HostLine(h)) })
		},
	}
}

func newMoveCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "move HOST [NODE]",
		Short: "Move a host and its group to a node, or to the best other one",
		Long: `Move a clustered host, and all hosts of its group, to a node, or without NODE to
the best other one. The owner finishes what is under way, then the other takes
over; the command returns when it has. At a NODE that was named it stays until
` + "`fairlead host resume`" + `.`,
		Example:           "  fairlead host move intake node-b",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: c.complete(hostNames, nodeNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			to := ""
			if len(args) == 2 {
				to = args[1]
			}
			return ask(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.MoveReply, error) { return n.MoveHost(ctx, args[0], to) },
				func(p *page, m *api.MoveReply) {
					p.say(plain, "group %s moved from %s to %s (epoch %d)", m.Group, orNone(m.From), m.To, m.Epoch)
				})
		},
	}
}

// hostDetail is a host with the explanation for each node.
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
	p.say(bold, "host %s (group %s): %s", h.Name, h.Group, kind)
	p.say(look(h.State), "%s%s", h.State, because(attention.HostReason(&h.HostStatus)))
	if h.Clustered {
		p.say(plain, "before: %s; would take over: %s; %s counted against it",
			orNone(h.LastOwner), orNone(h.Standby), plural(h.Failures, "failover"))
	}
	if d := h.LastDrill; d != nil && d.Passed {
		p.say(plain, "last drill passed at %s: %s", attention.Local(&d.At), d.Summary)
	} else if d != nil {
		p.say(bad, "last drill failed at %s: %s", attention.Local(&d.At), d.Summary)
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
		p.say(bold, "NODES")
		for _, why := range h.Explain {
			p.say(plain, "%s", why)
		}
	}
	p.section("HANDLERS", []string{"ADAPTER", "NODE", "PID", "STATE", "RESTARTS", "LAST-ERROR"}, rows)
	for _, d := range h.Handlers {
		if end := d.LastEnd; end != nil { // the reason is too long for a column
			p.say(plain, "%s on %s last ended at %s: %s", d.Adapter, d.Node, attention.Local(&end.At), end.Reason)
		}
	}
}
