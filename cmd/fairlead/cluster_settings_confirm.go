package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// settingsChange runs an edit of the cluster's settings.
type settingsChange struct{ dry, yes bool }

func (o *settingsChange) flags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&o.dry, "dry-run", false, "validate the change and show its warnings without applying it")
	cmd.Flags().BoolVarP(&o.yes, "yes", "y", false, "do not ask before a change that has warnings")
}

func (o *settingsChange) run(c *cli, cmd *cobra.Command, edit api.SettingsEdit) error {
	if !o.dry && !o.yes && c.canPrompt() {
		if err := c.confirmSettings(cmd, edit); err != nil {
			return err
		}
	}
	edit.DryRun = o.dry
	return callNode(c, cmd, changeTimeout,
		func(ctx context.Context, n *api.Client) (*api.ClusterSettings, error) {
			return n.EditSettings(ctx, edit)
		},
		func(p *page, s *api.ClusterSettings) {
			showSettings(p, s)
			if o.dry {
				p.linef(plain, "Dry run: nothing was changed")
			}
		})
}

// confirmSettings returns an error unless the edit has no warnings, or the user accepts them.
func (c *cli) confirmSettings(cmd *cobra.Command, edit api.SettingsEdit) error {
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, changeTimeout)
	defer cancel()
	edit.DryRun = true
	preview, err := client.EditSettings(ctx, edit)
	if err != nil || len(preview.Warnings) == 0 {
		return err
	}
	p := c.newPage()
	for _, warning := range preview.Warnings {
		p.linef(warn, "%s", warning)
	}
	fmt.Fprint(p, "Apply this change? [y/N] ")
	agreed, err := c.confirmMessages(cmd.Context(), p, "changed")
	if err == nil && !agreed {
		return errors.New("canceled")
	}
	return err
}
