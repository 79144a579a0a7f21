package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// drillTimeout allows for many endpoints that each time out.
const drillTimeout = 10 * time.Minute

func newDrillCommand(c *cli) *cobra.Command {
	var request api.DrillRequest
	cmd := &cobra.Command{
		Use:   "drill HOST",
		Short: "Test that the other nodes can take over a host",
		Long: `Have every node that could take over the host connect to its receive locations and send ports.
This finds firewall, mount, DNS and credential problems. Nothing is received or sent, and the
host keeps running.

With --move, the host's group then moves to its successor and back, and the drill
reports how long each move interrupted it. Nothing moves if a check has failed.

A failed drill exits with status 1 and raises an alert until a drill passes.`,
		Example:           "  fairlead host drill intake\n  fairlead host drill intake --move",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(hostNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			var drill *api.Drill
			err := callNode(c, cmd, drillTimeout, func(ctx context.Context, n *api.Client) (_ *api.Drill, err error) {
				drill, err = n.DrillHost(ctx, args[0], request)
				return drill, err
			}, renderDrill)
			if err == nil && !drill.Passed {
				return &statusError{exitFailed}
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&request.Move, "move", false, "also move the host's group to its successor and back")
	return cmd
}

func renderDrill(p *page, d *api.Drill) {
	styles := map[string]style{api.DrillPassed: good, api.DrillFailed: bad, api.DrillSkipped: warn}
	for _, n := range d.Nodes {
		p.linef(styles[n.Result], "%s: %s%s", n.Node, n.Result, withReason(n.Reason))
		for _, e := range n.Endpoints {
			if e.Problem == "" {
				p.linef(plain, "  %s %s: ok", e.Kind, e.Name)
			} else {
				p.linef(bad, "  %s %s: %s", e.Kind, e.Name, e.Problem)
			}
			for _, w := range e.Warnings {
				p.linef(warn, "    warning: %s", w)
			}
		}
	}
	for _, m := range d.Moves {
		if m.Problem == "" {
			p.linef(good, "moved from %s to %s with a gap of %d ms", m.From, m.To, m.GapMS)
		} else {
			p.linef(bad, "move from %s to %s failed: %s", m.From, m.To, m.Problem)
		}
	}
	switch {
	case d.Passed:
		p.linef(good, "Drill of host %s passed", d.Host)
	case d.Recorded:
		p.linef(bad, "Drill of host %s failed; it raises an alert until a drill passes", d.Host)
	default:
		p.linef(bad, "Drill of host %s failed: %s", d.Host, d.Summary)
	}
}
