package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func newNotifyCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "notify", Short: "Test alert notifications", Example: "  fairlead notify test"}
	groupOnly(cmd)
	var application string
	test := &cobra.Command{
		Use:   "test",
		Short: "Send a test notification by email and webhook",
		Long: `Have the node send a test alert through each channel in its notify settings. The test looks like
a real alert, but is not recorded and is not followed by a message that it has ended. Any node may
have to send alerts, so run this against each of them.

Testing the cluster's recipients needs the admin role. With --application, the test goes to the
recipients in that application's notify section, and needs the right to operate it.

The exit status is 1 if a channel fails or none is configured.`,
		Example: "  fairlead notify test\n  fairlead notify test --application billing",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var results []api.NotifyResult
			err := callNode(c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) (_ []api.NotifyResult, err error) {
				if application != "" {
					results, err = n.TestApplicationNotify(ctx, application)
				} else {
					results, err = n.TestNotify(ctx)
				}
				return results, err
			}, renderNotifyResults)
			if p, ok := errors.AsType[*api.Problem](err); ok && application == "" && p.Status == http.StatusForbidden {
				return fmt.Errorf("%w; to test an application's recipients, add --application NAME", err)
			}
			if err == nil && slices.ContainsFunc(results, func(r api.NotifyResult) bool { return r.Error != "" }) {
				return &statusError{exitFailed}
			}
			return err
		},
	}
	test.Flags().StringVar(&application, "application", "", "test this application's recipients instead of the cluster's")
	cmd.AddCommand(test)
	return cmd
}

func renderNotifyResults(p *page, results []api.NotifyResult) {
	for _, r := range results {
		if r.Error != "" {
			p.linef(bad, "%s: cannot send from %s: %s", r.Channel, r.Node, r.Error)
		} else {
			p.linef(good, "%s: test notification sent from %s", r.Channel, r.Node)
		}
	}
}
