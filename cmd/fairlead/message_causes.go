package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func newMessageCausesCommand(c *cli) *cobra.Command {
	var f api.MessageFilter
	cmd := &cobra.Command{
		Use:   "causes",
		Short: "Group suspended messages by their cause",
		Long: `Show each cause of suspended messages once, with the latest error. Messages share a cause if they
have the same reason code at one send port, or at one step of a receive location. Locations that are
repeated for a table count as one. One cause can cover different errors, such as HTTP 409 and 422.
The five most frequent are then listed.

Pass a cause to --cause of message list, resume or discard. It selects all of the cause's messages,
whatever their errors.`,
		Example: `  fairlead message causes
  fairlead message resume --all --cause send-failed:erp`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := validateFilter(f); err != nil {
				return err
			}
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) (*apitypes.CauseList, error) { return n.Causes(ctx, f) },
				renderCauses)
		},
	}
	c.filterFlags(cmd, &f)
	return cmd
}

func causeFlag(cmd *cobra.Command, f *api.MessageFilter) {
	cmd.Flags().StringVar(&f.Cause, "cause", "", "only suspended messages with this cause, from 'fairlead message causes'")
}

func renderCauses(p *page, list *apitypes.CauseList) {
	if len(list.Causes) == 0 {
		p.linef(plain, "No suspended messages match.")
		return
	}
	var rows [][]cell
	for _, c := range list.Causes {
		from := strings.Join(c.Locations, ",")
		if len(c.Locations) > 2 {
			from = plural(len(c.Locations), "location")
		}
		rows = append(rows, []cell{
			{c.ID, bold}, count(c.Messages, warn), {text: from}, {text: localTime(&c.First)}, {errtext.Readable(c.Reason), warn},
		})
	}
	p.table([]string{"CAUSE", "MESSAGES", "FROM", "SINCE", "LATEST-REASON"}, rows)
	for i := range list.Causes {
		renderMixedCause(p, &list.Causes[i])
	}
	if list.Truncated {
		p.linef(warn, "Only the oldest %d messages are counted.", api.MaxMessages)
	}
}

func renderMixedCause(p *page, c *apitypes.Cause) {
	if c.DistinctReasons < 2 {
		return
	}
	p.WriteByte('\n')
	p.linef(warn, "%s has %d different errors, and --cause selects all of them:", c.ID, c.DistinctReasons)
	for _, r := range c.Reasons {
		p.paragraph(plain, "  "+plural(r.Messages, "message")+": ", errtext.Readable(r.Reason))
	}
	if n := c.Unlisted(); n > 0 {
		p.linef(plain, "  %s: other errors", plural(n, "message"))
	}
}
