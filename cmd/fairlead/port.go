package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func newPortCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "port",
		Short:   "Inspect, stop and start send ports, and close their batches",
		Example: "  fairlead port list",
	}
	groupOnly(cmd)
	cmd.AddCommand(
		newBatchCommand(c),
		&cobra.Command{
			Use:     "list",
			Short:   "List send ports and their health",
			Example: "  fairlead port list -o json",
			Args:    cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) ([]api.PortStatus, error) { return n.Ports(ctx) },
					renderPorts)
			},
		},
		&cobra.Command{
			Use:               "show PORT",
			Short:             "Show a send port",
			Example:           "  fairlead port show erp",
			Args:              cobra.ExactArgs(1),
			ValidArgsFunction: c.complete(portNames),
			RunE: func(cmd *cobra.Command, args []string) error {
				return callNode(c, cmd, readTimeout,
					func(ctx context.Context, n *api.Client) (*api.PortStatus, error) { return n.Port(ctx, args[0]) },
					renderPort)
			},
		},
		newPortTrafficCommand(c),
		newPortActionCommand(c, api.PortStart, "Start a send port, and retry its waiting messages",
			`Start sending again through a port that an operator stopped. Waiting messages are sent first.
The command also retries waiting messages and a refused login immediately, even if the port is
not stopped.`),
		newPortActionCommand(c, api.PortStop, "Stop sending through a port until it is started again",
			`Stop sending through a port. Sends in progress finish. Other messages wait without using up their
retries, and their locations stop receiving when they reach their in-flight limit. The port stays
stopped across failovers, restarts and deployments until you start it.`),
		newPortActionCommand(c, api.PortAcknowledge, "Clear the port's alerts about past events, until the next event",
			`Clear a port's alerts about past events, such as possible duplicates and replaced files, after you
have checked the destination. Otherwise they clear within 24 hours. The next event raises a
new alert, and 'fairlead message list --notice' still finds the acknowledged messages.`),
	)
	return cmd
}

func newPortActionCommand(c *cli, action, short, long string) *cobra.Command {
	return &cobra.Command{
		Use:               action + " PORT",
		Short:             short,
		Long:              long,
		Example:           "  fairlead port " + action + " erp",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(portNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			onlyRetries := false
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.PortStatus, error) {
					if action == api.PortStart {
						before, err := n.Port(ctx, args[0])
						onlyRetries = err == nil && !before.Stopped
					}
					return n.SetPort(ctx, args[0], action)
				},
				func(p *page, s *api.PortStatus) {
					p.linef(stateStyle(s.State), "%s", portLine(s))
					if onlyRetries {
						p.linef(plain, "The port was not stopped; retrying its destination and any waiting messages now.")
					}
				})
		},
	}
}

// portLine summarizes a port's state in one line.
func portLine(s *api.PortStatus) string {
	line := fmt.Sprintf("port %s is %s", s.Name, s.State)
	switch {
	case s.Stopped:
		line += " by an operator"
	case s.Down:
		line += alerts.DownText(s)
	}
	return line + withReason(cmp.Or(s.LastError, s.RetryError))
}

func renderPorts(p *page, ports []api.PortStatus) {
	rows := make([][]cell, 0, len(ports))
	for i := range ports {
		s := &ports[i]
		rows = append(rows, []cell{{s.Name, bold}, {text: s.Host}, state(s.State), count(s.Sent, plain), count(s.Retrying, warn),
			{localTime(s.DownSince), warn}, {text: localTime(s.RetryAt)}, {text: s.Rate}, {s.LastError, warn}})
	}
	p.table([]string{"NAME", "HOST", "STATE", "SENT", "RETRYING", "DOWN-SINCE", "RETRY-AT", "RATE", "LAST-ERROR"}, rows)
}

func renderPort(p *page, s *api.PortStatus) {
	p.linef(bold, "port %s (adapter %s, host %s)", s.Name, s.Adapter, s.Host)
	p.linef(stateStyle(s.State), "%s", portLine(s))
	p.facts([]fact{
		{"window", s.Window}, {"rate", s.Rate}, {"sent", fmt.Sprint(s.Sent)}, {"retrying", fmt.Sprint(s.Retrying)},
		{"waiting", humanize.Backlog(fmt.Sprint(s.Waiting), s.BacklogUnknown)},
		{"description", s.Description},
	})
	renderStepProblems(p, s.Steps)
	if n := s.PossibleDuplicates; n != nil {
		p.linef(warn, "%s: fairlead message list --notice %s --port %s", humanize.AtLeast(n.Messages, n.Incomplete, "possible duplicate"), api.NoticePossibleDuplicate, s.Name)
	}
	if n := s.ReplacedFiles; n != nil {
		p.linef(warn, "%s: fairlead message list --notice %s --port %s", humanize.AtLeast(n.Messages, n.Incomplete, "replaced file"), api.NoticeFileReplaced, s.Name)
	}
	if n := s.InferredDeliveries; n != nil {
		p.linef(dim, "delivery inferred for %s: fairlead message list --notice %s --port %s", humanize.AtLeast(n.Messages, n.Incomplete, "message"), api.NoticeDeliveryInferred, s.Name)
	}
	if n := s.LostResponses; n != nil {
		p.linef(warn, "%s: fairlead message list --notice %s --port %s", humanize.AtLeast(n.Messages, n.Incomplete, "lost response"), api.NoticeResponseLost, s.Name)
	}
	if s.Retrying > 0 {
		p.linef(dim, "List the messages: fairlead message list --port %s", s.Name)
	}
}
