package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func newUpgradeCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "upgrade", Short: "Preview or finish an upgrade of the cluster"}
	groupOnly(cmd)
	cmd.AddCommand(newUpgradePreviewCommand(c), newUpgradeFinishCommand(c))
	return cmd
}

func newUpgradeFinishCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "finish",
		Short: "Enable the new release's features; this cannot be undone",
		Long: `Raise the ledger's version, once every node runs the new release. Until then, you can put the
previous release back on any node. Afterward, the cluster rejects it.

An upgrade also finishes one week after the last node was upgraded. An upgrade that keeps the
ledger's version has nothing to finish.`,
		Example: "  fairlead upgrade finish",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*apitypes.FinishedUpgrade, error) {
					return n.FinishUpgrade(ctx)
				},
				func(p *page, r *apitypes.FinishedUpgrade) {
					if r.Changed {
						p.linef(good, "Upgrade finished; the ledger is at version %d", r.LedgerVersion)
					} else {
						p.linef(plain, "No upgrade is pending; the ledger is at version %d", r.LedgerVersion)
					}
				})
		},
	}
}

func renderPendingUpgrade(p *page, cluster api.ClusterStatus) {
	if due := cluster.UpgradeFinishes; due != nil {
		p.paragraph(plain, "", "All nodes are upgraded. You can return to the previous release until "+
			due.Local().Format("2006-01-02 15:04 MST")+", or until you run `fairlead upgrade finish`.")
	}
}
