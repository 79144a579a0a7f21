package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func newNodeCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "node",
		Short:   "Inspect, drain and remove nodes",
		Example: "  fairlead node list",
	}
	groupOnly(cmd)
	cmd.AddCommand(
		newAcknowledgeCommand(c, "node", "node-a", nodeNames),
		&cobra.Command{
			Use:     "list",
			Short:   "List nodes, their state and the groups they own",
			Example: "  fairlead node list -o json",
			Args:    cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) ([]api.NodeStatus, error) { return n.Nodes(ctx) },
					renderNodes)
			},
		},
		newNodeShowCommand(c),
		newNodePprofCommand(c),
		newDrainCommand(c),
		newNodeActionCommand(c, "cordon", api.NodePause, "Stop assigning groups to a node",
			`Stop assigning groups to a node. It keeps the groups that it owns, and its state is shown as
paused. This lasts across restarts until you run 'fairlead node uncordon'.`),
		newNodeActionCommand(c, "uncordon", api.NodeResume, "Let a drained, cordoned or quarantined node own groups again",
			`End a drain, cordon or quarantine, so that the node can own groups again. A group moves back to it
only if the group is configured for failback.`),
		newNodeActionCommand(c, "remove", api.NodeRemove, "Remove a node from the cluster",
			`Remove a node that is permanently gone. It no longer counts toward quorum and is no longer listed.
The command refuses a node that is running or may still be active, so stop it first. A node can
join again later under the same name.`),
	)
	return cmd
}

func newNodeActionCommand(c *cli, name, action, short, long string) *cobra.Command {
	return &cobra.Command{
		Use:               name + " NODE",
		Short:             short,
		Long:              long,
		Example:           "  fairlead node " + name + " node-a",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(nodeNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.NodeReply, error) {
					return n.SetNode(ctx, args[0], action)
				},
				renderNodeReply)
		},
	}
}

func newDrainCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "drain NODE",
		Short: "Move all groups off a node for maintenance",
		Long: `Move every group off a node, each after its in-flight work has finished. The command returns when
the node owns nothing. The node gets no groups, even after a restart, until you run
'fairlead node uncordon'. A group that no other node can own stays where it is.

The command also waits up to 30s for the other members to copy the node's journal, and warns about
receipts and stored content that only this node has.

If --timeout expires first, the command lists the remaining groups and exits with status 1. The
drain continues in the background.`,
		Example:           "  fairlead node drain node-a --timeout 10m",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(nodeNames),
		RunE:              func(cmd *cobra.Command, args []string) error { return c.drain(cmd, args[0]) },
	}
}

// drain drains a node and shows the remaining groups as progress.
func (c *cli) drain(cmd *cobra.Command, name string) error {
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, changeTimeout)
	defer cancel()
	if s, err := client.Status(ctx); err == nil && s.Cluster.Quorum { // the drain request reports any error
		if why := alerts.DrainObstacle(s, name); why != "" {
			c.warnf("warning: %s; see `fairlead node show %s`", why, name)
		}
	}
	c.startProgress(ctx, "Draining "+name, func(ctx context.Context) string {
		left, err := groupsOf(ctx, client, name)
		if err != nil || len(left) == 0 {
			return "" // the drain request reports any error
		}
		return plural(len(left), "group") + " left: " + strings.Join(left, ", ")
	})
	reply, err := client.SetNode(ctx, name, api.NodeDrain)
	switch {
	case cmd.Context().Err() != nil:
		return fmt.Errorf("interrupted: the drain of %s continues; cancel it with `fairlead node uncordon %s`", name, name)
	case isTimeout(err):
		return c.notDrained(cmd.Context(), client, name, err)
	case err != nil:
		return c.explainNoQuorum(cmd.Context(), client, err)
	}
	return c.print(reply, func(p *page) { renderNodeReply(p, reply) })
}

// isTimeout reports whether err is a timeout in the client or on the node.
func isTimeout(err error) bool {
	var p *api.Problem
	if errors.As(err, &p) {
		return p.Type == api.TypeTimeout
	}
	return errors.Is(err, context.DeadlineExceeded)
}

// notDrained returns the error for a drain that timed out, listing the remaining groups.
func (c *cli) notDrained(ctx context.Context, client *api.Client, name string, cause error) error {
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()
	left, err := groupsOf(ctx, client, name)
	switch {
	case err != nil:
		return cause
	case len(left) == 0:
		return fmt.Errorf("timed out before the drain of %s was confirmed, but it owns nothing now", name)
	}
	return fmt.Errorf("timed out: %s still owns %s: %s; the drain continues, and you can wait longer with --timeout",
		name, plural(len(left), "group"), strings.Join(left, ", "))
}

// groupsOf returns the groups that a node owns.
func groupsOf(ctx context.Context, client *api.Client, name string) ([]string, error) {
	n, err := getNode(ctx, client, name)
	if err != nil {
		return nil, err
	}
	return n.Owns, nil
}

func renderNodeReply(p *page, r *api.NodeReply) {
	moved := ""
	if len(r.Moved) > 0 {
		moved = fmt.Sprintf("; moved %s: %s", plural(len(r.Moved), "group"), strings.Join(r.Moved, ", "))
	}
	p.linef(plain, "node %s is %s%s", r.Node, r.State, moved)
	if r.Readiness != nil {
		renderReadiness(p, "If you stop "+r.Node+" now", r.Readiness)
	}
	for _, warning := range r.Warnings {
		p.linef(warn, "%s", warning)
	}
	if r.State == "removed" {
		p.linef(plain, "If it held the last copy of the message history of a node that was removed earlier, that history is gone.")
	}
}

func renderNodes(p *page, nodes []api.NodeStatus) {
	rows := make([][]cell, 0, len(nodes))
	for _, n := range nodes {
		voter := ""
		if n.Voter {
			voter = "yes"
		}
		rows = append(rows, []cell{{n.Name, bold}, {text: n.Role}, state(n.State), {text: voter}, {text: lease(n.LeaseMS)},
			{text: p.fit(strings.Join(n.Owns, ","), 40)}, {text: n.Version}, {n.Reason, warn}})
	}
	p.table([]string{"NAME", "ROLE", "STATE", "VOTER", "LEASE", "OWNS", "VERSION", "REASON"}, rows)
}
