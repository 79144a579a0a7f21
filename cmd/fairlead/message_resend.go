package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// resendCommand resends one message, or all that match a filter.
type resendCommand struct {
	c *cli

	request       apitypes.ResendPreviewRequest
	resentBefore  string
	all, dry, yes bool
	coverage      coverageCheck
}

// resendResult is the output of resend --all.
type resendResult struct {
	Resent  []*api.ResendReply         `json:"resent"`
	Skipped []apitypes.ResendCandidate `json:"skipped"`
}

func newResendCommand(c *cli) *cobra.Command {
	o := &resendCommand{c: c, coverage: coverageCheck{c: c}}
	cmd := &cobra.Command{
		Use:   "resend [ID]",
		Short: "Send settled messages again, as new messages",
		Long: `Send the stored content of a settled message again. Its location must have had track: content
when the message was received. The copy is a new message with a new ID, and its property
fairlead.resend_of has the original's ID. It follows the location's current ports or routes, unless
--to names a port.

With an ID, every run sends another copy, which the destination does not recognize as a duplicate.

With --all, the command lists the messages that match the filters, asks for confirmation, and
resends exactly those. Versions of one record arrive in their original order, and the list marks
those that a newer version has superseded. The command skips messages that were already resent, so
you can repeat an interrupted run. If any message is skipped, the exit status is 1.`,
		Example: `  fairlead message resend 0199a0b0-0000-7000 --to archive
  fairlead message resend --all --location supplier-orders --since yesterday --until today`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, ids []string) error {
			if err := o.parse(ids); err != nil {
				return &usageError{err}
			}
			if err := rejectEmptyFilters(cmd, "find", "search", "application", "location", "port", "where", "state", "notice", "outcome"); err != nil {
				return &usageError{err}
			}
			if o.all {
				return o.runAll(cmd)
			}
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.ResendReply, error) {
					reply, err := n.ResendMessage(ctx, ids[0], api.ResendRequest{Port: o.request.Port})
					if err == nil && reply.Warning != "" {
						c.warnf("warning: %s", sanitize(reply.Warning))
					}
					return reply, err
				},
				func(p *page, reply *api.ResendReply) { p.linef(plain, "%s", reply.Summary) })
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	c.filterFlags(cmd, &o.request.Filter)
	o.coverage.addFlag(cmd)
	outcomeFlag(cmd, &o.request.Filter)
	flags := cmd.Flags()
	flags.StringVar(&o.request.Filter.State, "state", "", "only messages in this state; discarded messages are otherwise skipped")
	flags.StringVar(&o.request.Filter.Notice, "notice", "", "only messages with this notice")
	flags.StringVar(&o.request.Port, "to", "", "send to this port instead of the location's ports")
	flags.StringVar(&o.resentBefore, "resent-before", "", "include messages that were last resent before this time, such as \"2026-03-29 14:00\"")
	flags.BoolVar(&o.all, "all", false, "select all finished messages that match the filters")
	flags.BoolVar(&o.dry, "dry-run", false, "only list the selected messages")
	flags.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	must(cmd.RegisterFlagCompletionFunc("to", c.completeFlag(portNames)))
	return cmd
}

// parse completes the request, and rejects command lines that could send more than intended.
func (o *resendCommand) parse(ids []string) error {
	narrowed := o.request.Filter != api.MessageFilter{} || o.resentBefore != ""
	selects := o.all || o.dry || narrowed
	asks := o.all && !o.yes && !o.dry
	switch {
	case len(ids) > 0 && selects:
		return errors.New("a message ID cannot be combined with --all, --dry-run or filters")
	case len(ids) == 0 && !o.all:
		return errors.New("specify a message ID, or add --all to resend every message that matches the filters")
	case asks && !o.c.canPrompt():
		return errors.New("resent messages cannot be recalled: add --yes to confirm, or --dry-run to list them")
	}
	// A duration would move with each run, so repeating the command would send more copies.
	before, ok := parseLocalTime(o.resentBefore)
	if !ok && o.resentBefore != "" {
		return errors.New(`--resent-before must be a time such as "2026-03-29 14:00"`)
	}
	o.request.ResentBefore = before
	_, err := o.request.Filter.Matcher()
	return err
}

func (o *resendCommand) runAll(cmd *cobra.Command) error {
	client, err := o.c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := o.c.withTimeout(cmd, changeTimeout)
	defer cancel()
	preview, err := client.PreviewResend(ctx, o.request)
	if err != nil {
		return o.c.explainNoQuorum(cmd.Context(), client, err)
	}
	if err := o.coverage.check(api.MessageFilter{History: true}, preview.Coverage); err != nil {
		return err
	}
	if len(preview.Messages) == 0 && len(preview.Skipped) == 0 {
		o.c.explainNoMatches(ctx, client, o.request.Filter)
	}
	if o.dry {
		return o.c.print(preview, func(p *page) { o.renderPreview(p, preview) })
	}
	if !o.yes && len(preview.Messages) > 0 {
		p := o.c.newPage()
		o.renderPreview(p, preview)
		fmt.Fprintf(p, "Resend %s? This cannot be undone. [y/N] ", plural(len(preview.Messages), "message"))
		if agreed, err := o.c.confirmMessages(cmd.Context(), p, "resent"); err != nil || !agreed {
			return err
		}
	}
	if o.yes {
		for _, warning := range preview.Warnings {
			o.c.warnf("%s", warning)
		}
	}
	resent, err := o.resendEach(cmd, client, preview.Messages)
	if err == nil && len(preview.Skipped) > 0 {
		err = fmt.Errorf("%s not resent; see the reasons above", plural(len(preview.Skipped), "message"))
	}
	return errors.Join(err, o.c.print(resendResult{resent, preview.Skipped}, func(p *page) {
		p.linef(plain, "resent %d of %s", len(resent), plural(len(preview.Messages), "message"))
		renderSkippedResends(p, preview.Skipped)
	}))
}

// resendEach stops at the first error, so that no message overtakes another.
func (o *resendCommand) resendEach(cmd *cobra.Command, client *api.Client, messages []apitypes.ResendCandidate) ([]*api.ResendReply, error) {
	const advice = "repeat the command to continue; it skips the messages that were resent"
	resent := []*api.ResendReply{}
	var done atomic.Int64
	o.c.startProgress(cmd.Context(), progressLabel(cmd), func(context.Context) string {
		return fmt.Sprintf("%d of %d", done.Load(), len(messages))
	})
	for _, m := range messages {
		if cmd.Context().Err() != nil {
			return resent, errors.New("interrupted; " + advice)
		}
		// An interrupt waits for the request, whose outcome would otherwise be unknown.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(cmd.Context()), cmp.Or(o.c.timeout, changeTimeout))
		reply, err := client.ResendMessage(ctx, m.ID, api.ResendRequest{Port: o.request.Port, IfResends: &m.Resends})
		cancel()
		if err != nil {
			o.c.warnf("stopped at %s; %s", m.Name, advice)
			return resent, err
		}
		resent = append(resent, reply)
		done.Add(1)
	}
	return resent, nil
}

func (o *resendCommand) renderPreview(p *page, preview *apitypes.ResendPreview) {
	rows := make([][]cell, 0, len(preview.Messages))
	for _, m := range preview.Messages {
		rows = append(rows, []cell{{text: m.ID}, {text: m.Location}, {text: localTime(m.Received)}, {m.Name, bold}, count(int(m.Resends), warn), {m.SupersededBy, warn}})
	}
	p.table([]string{"ID", "LOCATION", "RECEIVED", "NAME", "EARLIER-RESENDS", "SUPERSEDED-BY"}, rows)
	renderSkippedResends(p, preview.Skipped)
	if preview.Derived > 0 {
		p.linef(dim, "Copies, responses and parts are left out: %d", preview.Derived)
	}
	for _, warning := range preview.Warnings {
		p.linef(warn, "%s", warning)
	}
	target := "all ports that their locations send them to; use --to for a single port"
	if o.request.Port != "" {
		target = "port " + o.request.Port
	}
	p.linef(bold, "%s to resend, %d skipped. The copies go to %s.", plural(len(rows), "message"), len(preview.Skipped), target)
}

func renderSkippedResends(p *page, skipped []apitypes.ResendCandidate) {
	if len(skipped) == 0 {
		return
	}
	rows := make([][]cell, 0, len(skipped))
	for _, m := range skipped {
		rows = append(rows, []cell{{text: m.ID}, {m.Name, bold}, {m.Reason, warn}})
	}
	p.section("SKIPPED", []string{"ID", "NAME", "REASON"}, rows)
	if slices.ContainsFunc(skipped, func(m apitypes.ResendCandidate) bool { return m.Resends > 0 }) {
		p.linef(dim, "To send another copy of messages that were already resent, add --resent-before TIME.")
	}
}
