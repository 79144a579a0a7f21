package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func newAlertCommand(c *cli) *cobra.Command {
	list := &cobra.Command{
		Use:     "list",
		Short:   "List the alerts and the mutes",
		Example: "  fairlead alert list -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, readTimeout, listAlerts, renderAlertList)
		},
	}
	cmd := &cobra.Command{
		Use:     "alert",
		Short:   "List alerts, and mute them during planned work",
		Example: "  fairlead alert list",
	}
	groupOnly(cmd)
	// Users type "fairlead alerts" to see the list.
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknownCommand(cmd, args[0])
		}
		return list.RunE(cmd, nil)
	}
	cmd.AddCommand(list, newMuteCommand(c), newUnmuteCommand(c))
	return cmd
}

type alertList struct {
	Alerts []api.Attention `json:"alerts"`
	Mutes  []apitypes.Mute `json:"mutes"`
}

func listAlerts(ctx context.Context, n *api.Client) (*alertList, error) {
	s, err := n.Status(ctx)
	if err != nil {
		return nil, err
	}
	list, err := n.ListMutes(ctx)
	if err != nil {
		return nil, err
	}
	return &alertList{Alerts: alerts.WithoutSymptoms(s.Attention), Mutes: list.Mutes}, nil
}

func renderAlertList(p *page, list *alertList) {
	renderAlerts(p, list.Alerts)
	var rows [][]cell
	for _, m := range list.Mutes {
		rows = append(rows, []cell{{text: m.Kind}, {m.Name, bold}, {text: localTime(&m.Until)}, {text: m.By}, {text: m.Reason}})
	}
	if len(rows) > 0 {
		p.section("MUTES", []string{"KIND", "NAME", "UNTIL", "BY", "REASON"}, rows)
	}
}

func newMuteCommand(c *cli) *cobra.Command {
	var request apitypes.MuteRequest
	var duration, until string
	cmd := &cobra.Command{
		Use:   "mute KIND NAME",
		Short: "Mute the alerts of an application, host, location, port or node",
		Long: "Mute the alerts of an application, host, location, port or node, for at most 7 days.\n" +
			"Muted alerts stay in the status, but send no notifications. Muting again replaces the mute.",
		Example:           `  fairlead alert mute port bank --for 2h --reason "Bank maintenance"`,
		Args:              muteArguments,
		ValidArgsFunction: c.completeMuteTarget,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := setMuteEnd(&request, duration, until); err != nil {
				return &usageError{err}
			}
			if request.Reason == "" {
				return &usageError{errors.New("a mute needs a --reason")}
			}
			request.Kind = args[0]
			request.Name = args[1]
			return callNode(c, cmd, readTimeout, func(ctx context.Context, n *api.Client) (*apitypes.Mute, error) {
				return n.Mute(ctx, request)
			}, func(p *page, m *apitypes.Mute) {
				p.linef(plain, "Muted %s %s until %s", m.Kind, m.Name, localTime(&m.Until))
			})
		},
	}
	cmd.Flags().StringVar(&duration, "for", "", "duration of the mute, such as 90m or 2d")
	cmd.Flags().StringVar(&until, "until", "", `end of the mute, such as "2026-03-29 06:00", instead of --for`)
	cmd.Flags().StringVar(&request.Reason, "reason", "", "reason to show with the muted alerts and in the event log (required)")
	return cmd
}

func setMuteEnd(r *apitypes.MuteRequest, duration, until string) error {
	if (duration == "") == (until == "") {
		return errors.New("a mute needs either --for or --until")
	}
	if until != "" {
		end, ok := parseLocalTime(until)
		if !ok {
			return fmt.Errorf(`invalid --until %q: must be a time such as "2026-03-29 06:00" or 2026-03-29T06:00:00Z`, until)
		}
		r.Until = &end
		return nil
	}
	d, err := config.ParseDuration(duration)
	if err != nil || d <= 0 {
		return fmt.Errorf("invalid --for %q: must be a duration such as 90m or 2d", duration)
	}
	r.DurationMS = d.Milliseconds()
	return nil
}

func newUnmuteCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:               "unmute KIND NAME",
		Short:             "End a mute early",
		Example:           "  fairlead alert unmute port bank",
		Args:              muteArguments,
		ValidArgsFunction: c.completeMuteTarget,
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, readTimeout, func(ctx context.Context, n *api.Client) (*apitypes.Mute, error) {
				return n.Unmute(ctx, apitypes.UnmuteRequest{Kind: args[0], Name: args[1]})
			}, func(p *page, m *apitypes.Mute) { p.linef(plain, "Ended the mute of %s %s", m.Kind, m.Name) })
		},
	}
}

func muteArguments(_ *cobra.Command, args []string) error {
	if len(args) != 2 || !slices.Contains(apitypes.MuteKinds, args[0]) {
		return fmt.Errorf(`expected a kind (%s) and a name, such as "port bank"`, strings.Join(apitypes.MuteKinds, ", "))
	}
	return nil
}

func (c *cli) completeMuteTarget(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	kinds := func(context.Context, *api.Client) ([]string, error) { return apitypes.MuteKinds, nil }
	names := func(ctx context.Context, n *api.Client) (all []string, _ error) {
		s, err := n.Status(ctx)
		if err != nil {
			return nil, err
		}
		for _, t := range alerts.MuteTargetsOfKind(s, args[0]) {
			all = append(all, t.Name)
		}
		return all, nil
	}
	return c.complete(kinds, names)(cmd, args, typed)
}
