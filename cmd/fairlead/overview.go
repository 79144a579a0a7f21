package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func newTrafficCommand(c *cli) *cobra.Command {
	var f apitypes.OverviewFilter
	cmd := &cobra.Command{
		Use:   "traffic",
		Short: "Count the messages and failures of a period",
		Long: `Count the messages of all locations, as the console's first page does. The default period is the last
24 hours. A message that is resumed and fails again counts as another failure. JSON and YAML also
have the counts of each interval.

A crash can lose the last few seconds of counts. To reconcile messages, use 'fairlead message export'.`,
		Example: "  fairlead traffic --since yesterday --until today\n  fairlead traffic --since 7d --application billing",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, readTimeout, func(ctx context.Context, n *api.Client) (*apitypes.Overview, error) {
				if _, err := (statusFilter{f.Application}).get(ctx, n); err != nil { // checks the name, and gathers the latest counts
					return nil, err
				}
				return n.Overview(ctx, f)
			}, renderOverview)
		},
	}
	flags := cmd.Flags()
	flags.Var((*timeFlag)(&f.Since), "since", "start of the period: a duration such as 2h or 7d, today, yesterday, or 2026-03-29T01:30:00Z")
	flags.Var((*timeFlag)(&f.Until), "until", "end of the period, in the format of --since")
	flags.StringVar(&f.Application, "application", "", "count only this application's messages")
	must(cmd.RegisterFlagCompletionFunc("application", c.completeFlag(deployedApplications)))
	return cmd
}

func renderOverview(p *page, o *apitypes.Overview) {
	if len(o.Points) == 0 {
		p.linef(dim, "No traffic is stored for this period. Traffic is kept for 30 days.")
		return
	}
	end := o.End()
	until := localTime(&end)
	if end.After(time.Now()) {
		until = "now"
	}
	latency := ""
	if o.Total.Delivered > 0 {
		latency = humanize.Milliseconds(o.LatencyMS)
	}
	p.facts([]fact{
		{"from", localTime(&o.Start)}, {"until", until},
		{"received", fmt.Sprint(o.Total.Received)}, {"delivered", fmt.Sprint(o.Total.Delivered)},
		{"message failures", fmt.Sprint(o.Total.Failures)}, {"largest backlog", fmt.Sprint(o.Total.Waiting)}, {"mean latency", latency},
	})
}
