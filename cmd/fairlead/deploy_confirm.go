package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// deployChange runs a deployment, a rollback or a removal.
type deployChange struct{ dry, yes, rollback bool }

// deployCall sends a change to a node. reviewed is the version against which the user has seen the
// change, or nil.
type deployCall func(ctx context.Context, n *api.Client, dry bool, reviewed *uint64) (*api.DeployReply, error)

func (o *deployChange) flags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&o.dry, "dry-run", false, "validate and show the changes without applying them")
	cmd.Flags().BoolVarP(&o.yes, "yes", "y", false, "do not ask before removing locations or ports")
}

func (o *deployChange) run(c *cli, cmd *cobra.Command, call deployCall) error {
	var reviewed *uint64
	asked := false
	if !o.dry && !o.yes && c.canPrompt() {
		preview, err := c.previewChange(cmd, call)
		if err != nil {
			return err
		}
		if asked = len(preview.Removals) > 0; asked {
			if err := c.confirmRemovals(cmd.Context(), preview); err != nil {
				return err
			}
			reviewed = new(preview.Version - 1)
		}
	}
	return callNode(c, cmd, changeTimeout,
		func(ctx context.Context, n *api.Client) (*api.DeployReply, error) {
			return call(ctx, n, o.dry, reviewed)
		},
		func(p *page, r *api.DeployReply) {
			if asked { // the question listed them
				r.Differences, r.Effects = nil, nil
			}
			if o.rollback {
				p.linef(plain, "Rollback of application %s", cmp.Or(r.Application, appname.Default))
			}
			c.renderDeploy(p, r, o.dry)
		})
}

func (c *cli) previewChange(cmd *cobra.Command, call deployCall) (*api.DeployReply, error) {
	client, err := c.dial()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, changeTimeout)
	defer cancel()
	reply, err := call(ctx, client, true, nil)
	if err != nil {
		return nil, c.explainNoQuorum(cmd.Context(), client, err)
	}
	return reply, nil
}

// confirmRemovals returns an error unless the user agrees.
func (c *cli) confirmRemovals(ctx context.Context, r *api.DeployReply) error {
	p := c.newPage()
	renderChanges(p, r)
	fmt.Fprintf(p, "Remove %s from application %s? [y/N] ", plural(len(r.Removals), "endpoint"), sanitize(cmp.Or(r.Application, appname.Default)))
	if _, err := c.stderr().Write(p.Bytes()); err != nil {
		return fmt.Errorf("ask for confirmation: %w", err)
	}
	answer, err := c.readAnswer(ctx)
	if err != nil {
		return fmt.Errorf("%w: nothing was changed", err)
	}
	if !strings.EqualFold(answer, "y") && !strings.EqualFold(answer, "yes") {
		return errors.New("canceled; nothing was changed")
	}
	return nil
}

func renderChanges(p *page, r *api.DeployReply) {
	for _, d := range r.Differences {
		p.linef(styleOfDifference(d), "%s", d)
	}
	for _, e := range r.Effects {
		p.linef(warn, "%s", e)
	}
}
