package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// newAcknowledgeCommand returns the command for a location, a node or the cluster, which needs no name.
func newAcknowledgeCommand(c *cli, kind, example string, names nameLister) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "acknowledge",
		Short:   "Clear the " + kind + "'s alerts about past events, until the next event",
		Example: strings.TrimRight("  fairlead "+kind+" acknowledge "+example, " "),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) ([]api.Attention, error) {
				return n.Acknowledge(ctx, apitypes.AcknowledgeRequest{Kind: kind, Name: strings.Join(args, "")})
			}, func(p *page, acknowledged []api.Attention) {
				p.linef(plain, "Acknowledged %s about past events.", plural(len(acknowledged), "alert"))
			})
		},
	}
	if names != nil {
		cmd.Use += " " + strings.ToUpper(kind)
		cmd.Args = cobra.ExactArgs(1)
		cmd.ValidArgsFunction = c.complete(names)
	}
	return cmd
}
