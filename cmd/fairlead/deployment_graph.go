package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/flowgraph"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// diagram is the output of `application graph`.
type diagram struct {
	Format string `json:"format"`
	Text   string `json:"text"`
}

func deploymentGraph(c *cli, scope *applicationScope) *cobra.Command {
	var (
		format string
		byHost bool
		filter flowgraph.Filter
	)
	cmd := &cobra.Command{
		Use:   "graph",
		Short: "Draw one or all applications as SVG or Mermaid",
		Long: `Write the flow diagram of the web console: locations, routes, ports and queues, with their health,
rates and backlogs. A filter keeps what it matches, everything that feeds it, and everything it feeds.`,
		Example: "  fairlead application graph > flow.svg\n  fairlead application graph --format mermaid --focus location/orders",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if format != "svg" && format != "mermaid" {
				return &usageError{fmt.Errorf("unknown format %q; use svg or mermaid", format)}
			}
			filter.Application = scope.name
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) (diagram, error) {
					g, err := readGraph(ctx, n, filter)
					if err != nil {
						return diagram{}, err
					}
					if byHost {
						g = g.ByHost()
					} else {
						g = g.Folded()
					}
					if format == "mermaid" {
						return diagram{format, g.Mermaid()}, nil
					}
					return diagram{format, flowgraph.SVG(g.Flows())}, nil
				},
				func(p *page, d diagram) { p.WriteString(d.Text) })
		},
	}
	f := cmd.Flags()
	f.StringVar(&format, "format", "svg", "svg or mermaid")
	f.BoolVar(&byHost, "by-host", false, "merge the locations of each host into one box, and likewise its ports")
	f.StringVar(&filter.Focus, "focus", "", "show only the flow through `KIND/NAME`, such as port/erp or queue/orders")
	f.StringVar(&filter.Host, "host", "", "show only the flows through this host")
	f.StringVar(&filter.Text, "find", "", "show only the flows with a box that contains this text")
	f.BoolVar(&filter.Trouble, "trouble", false, "show only the flows that need attention")
	return cmd
}

func readGraph(ctx context.Context, n *api.Client, filter flowgraph.Filter) (*flowgraph.Graph, error) {
	current, err := n.Configuration(ctx)
	if err != nil {
		return nil, err
	}
	in := flowgraph.Input{Queues: current.Queues}
	if in.Deployment, err = config.DecodeDeployment(current.Deployment); err != nil {
		return nil, err
	}
	if in.Status, err = n.Status(ctx); err != nil {
		return nil, err
	}
	if in.Traffic, err = n.TrafficSummary(ctx); err != nil {
		return nil, err
	}
	switch g := flowgraph.Build(in).Select(filter); {
	case len(g.Nodes) > 0:
		return g, nil
	case filter == flowgraph.Filter{}:
		return nil, errors.New("nothing is deployed; run `fairlead deploy FILE`")
	default:
		return nil, errors.New("no flow matches the filter; see `fairlead location list` and `fairlead port list` for names")
	}
}
