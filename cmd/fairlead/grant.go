package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func newGrantCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "grant",
		Short: "Manage the resources that an application may use",
		Long: `A grant allows an application to use a resource. It has the form KIND:VALUE, where KIND is secret,
env, file, directory, command, queue, server, listen, address, node, adapter or feature. A deployment
that lacks a grant is refused, and the error names the grant.

The grant set-secret:NAME lets users who can deploy the application set that secret.

Admins can deploy the default application, and applications that have no grants, without this check.`,
		Example: "  fairlead grant add billing directory:/srv/billing",
	}
	groupOnly(cmd)
	edit := func(cmd *cobra.Command, application string, e apitypes.GrantsEdit) error {
		return callNode(c, cmd, changeTimeout,
			func(ctx context.Context, n *api.Client) (*apitypes.Grants, error) {
				return n.EditGrants(ctx, application, e)
			}, renderGrants)
	}
	cmd.AddCommand(&cobra.Command{
		Use:     "add APPLICATION GRANT...",
		Short:   "Allow an application to use resources",
		Example: "  fairlead grant add billing secret:bank server:sftp.bank.example queue:invoices:put",
		Args:    cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return edit(cmd, args[0], apitypes.GrantsEdit{Add: args[1:]})
		},
	}, &cobra.Command{
		Use:     "revoke APPLICATION GRANT...",
		Short:   "Revoke grants that an application no longer uses",
		Example: "  fairlead grant revoke billing secret:bank",
		Args:    cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return edit(cmd, args[0], apitypes.GrantsEdit{Remove: args[1:]})
		},
	}, &cobra.Command{
		Use:     "list APPLICATION",
		Short:   "List an application's grants, and the resources that it uses without one",
		Example: "  fairlead grant list billing",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) (*apitypes.Grants, error) { return n.Grants(ctx, args[0]) }, renderGrants)
		},
	})
	return cmd
}

func renderGrants(p *page, g *apitypes.Grants) {
	if len(g.Granted) == 0 {
		p.linef(plain, "Application %s has no grants", g.Application)
	}
	for _, grant := range g.Granted {
		p.linef(plain, "%s", grant)
	}
	for _, resource := range g.Missing {
		p.linef(warn, "In use without a grant: %s", resource)
	}
	for _, warning := range g.Warnings {
		p.linef(warn, "%s", warning)
	}
}
