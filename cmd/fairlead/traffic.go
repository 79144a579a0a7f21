package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/chart"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// trafficSource reads the traffic of either locations or ports.
type trafficSource struct {
	kind, example string
	read          func(n *api.Client, ctx context.Context, name, period string) (*api.Traffic, error)
	// host returns the host of the named endpoint.
	host func(s *api.Status, name string) string
}

func newLocationTrafficCommand(c *cli) *cobra.Command {
	cmd := trafficSource{"location", "supplier-orders", (*api.Client).LocationTraffic, func(s *api.Status, name string) string {
		for i := range s.ReceiveLocations {
			if s.ReceiveLocations[i].Name == name {
				return s.ReceiveLocations[i].Host
			}
		}
		return ""
	}}.command(c)
	cmd.ValidArgsFunction = c.complete(locationNames)
	return cmd
}

func newPortTrafficCommand(c *cli) *cobra.Command {
	cmd := trafficSource{"port", "erp", (*api.Client).PortTraffic, func(s *api.Status, name string) string {
		for i := range s.SendPorts {
			if s.SendPorts[i].Name == name {
				return s.SendPorts[i].Host
			}
		}
		return ""
	}}.command(c)
	cmd.ValidArgsFunction = c.complete(portNames)
	return cmd
}

func (src trafficSource) command(c *cli) *cobra.Command {
	var period string
	var svg bool
	cmd := &cobra.Command{
		Use:   "traffic " + strings.ToUpper(src.kind),
		Short: "Show a " + src.kind + "'s messages, bytes, latency and failures over time",
		Long: `Show the traffic of the last hour, day or 30 days, for the whole cluster. The table omits intervals
without traffic; JSON and YAML include them.`,
		Example: fmt.Sprintf("  fairlead %s traffic %s\n  fairlead %[1]s traffic %[2]s --period month --svg > traffic.svg", src.kind, src.example),
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case !slices.Contains(api.TrafficPeriods, period):
				return &usageError{fmt.Errorf("unknown period %q; use one of %s", period, strings.Join(api.TrafficPeriods, ", "))}
			case svg && cmd.Flags().Changed("output"):
				return &usageError{errors.New("--svg and --output both choose the format; use only one")}
			case svg:
				return src.writeImage(c, cmd, args[0], period)
			}
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) (*api.Traffic, error) {
					return src.read(n, ctx, args[0], period)
				},
				renderTraffic)
		},
	}
	cmd.Flags().StringVar(&period, "period", api.PeriodHour, "hour, day or month (30 days)")
	cmd.Flags().BoolVar(&svg, "svg", false, "print the charts as an SVG image, with deployments and failovers marked")
	return cmd
}

func (src trafficSource) writeImage(c *cli, cmd *cobra.Command, name, period string) error {
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, readTimeout)
	defer cancel()
	traffic, err := src.read(client, ctx, name, period)
	if err != nil {
		return err
	}
	status, err := client.Status(ctx)
	if err != nil {
		return err
	}
	events, err := client.Events(ctx, 0)
	if err != nil {
		return err
	}
	panels := chart.Traffic(traffic, events, health.NewIndex(status).Group(src.host(status, name)))
	return c.write([]byte(chart.Image("Traffic of "+src.kind+" "+name, panels)))
}

func renderTraffic(p *page, t *api.Traffic) {
	var rows [][]cell
	for i, point := range t.Points {
		if point == (api.TrafficPoint{}) {
			continue
		}
		from := t.Start.Add(time.Duration(int64(i)*t.StepMS) * time.Millisecond)
		rows = append(rows, []cell{
			{text: from.Local().Format("2006-01-02 15:04")}, count(point.Messages, plain), {text: humanize.Bytes(float64(point.Bytes))},
			{text: humanize.Milliseconds(point.LatencyMS)}, {text: humanize.Milliseconds(point.MaxLatencyMS)}, count(point.Failures, warn),
		})
	}
	if len(rows) == 0 {
		p.linef(dim, "No traffic in the last %s.", t.Period)
		return
	}
	p.table([]string{"FROM", "MESSAGES", "BYTES", "LATENCY", "MAX-LATENCY", "FAILURES"}, rows)
	var totals []fact
	for _, panel := range chart.Traffic(t, nil, "") {
		totals = append(totals, fact{strings.ToLower(panel.Title), panel.Summary})
	}
	p.linef(bold, "Total for the last %s", t.Period)
	p.facts(totals)
}
