package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func newResendCommand(c *cli) *cobra.Command {
	var r api.ResendRequest
	cmd := &cobra.Command{
		Use:   "resend ID",
		Short: "Send a settled message again, as a new message",
		Long: `Send the stored content of a settled message again. Its location must have had track: content
when the message was received. The copy is a new message with a new ID, and its property
fairlead.resend_of has the original's ID. It follows the location's current ports or routes, unless
--to names a port.

Every run sends another copy, which the destination does not recognize as a duplicate.`,
		Example: "  fairlead message resend 0199a0b0-0000-7000\n  fairlead message resend 0199a0b0-0000-7000 --to archive",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callNode(c, cmd, changeTimeout,
				func(ctx context.Context, n *api.Client) (*api.ResendReply, error) {
					return n.ResendMessage(ctx, args[0], r)
				},
				func(p *page, reply *api.ResendReply) { p.linef(plain, "%s", reply.Summary) })
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.Flags().StringVar(&r.Port, "to", "", "send it to this port instead of the location's ports")
	must(cmd.RegisterFlagCompletionFunc("to", c.completeFlag(portNames)))
	return cmd
}
