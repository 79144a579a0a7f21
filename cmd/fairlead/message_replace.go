package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// replaceCommand replaces a suspended message with the content of a file.
type replaceCommand struct {
	c *cli

	request apitypes.ReplaceRequest
	yes     bool
}

func newReplaceCommand(c *cli) *cobra.Command {
	o := &replaceCommand{c: c}
	cmd := &cobra.Command{
		Use:   "replace ID FILE",
		Short: "Replace a suspended message with corrected content",
		Long: `Send the content of FILE as a new message, and discard the suspended one in the same step. The new
message has the original's name and properties, and passes through the location's steps and routes.
Ports that already have the original do not receive it. For a split item, correct the whole file;
only its unfinished parts are sent.

The command runs the steps of the location and of each port on the content, shows the result, and
asks for confirmation. It refuses content that no port would get. It is safe to repeat.
It needs the admin role, or the right to deploy the message's application.`,
		Example: `  fairlead message replace 0199a0b0-0000-7000 order.xml --dry-run
  fairlead message replace 0199a0b0-0000-7000 order.xml`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error { return o.run(cmd, args[0], args[1]) },
	}
	flags := cmd.Flags()
	flags.IntVar(&o.request.Part, "part", 0, "the part to replace, such as an attachment, starting at 0")
	flags.BoolVar(&o.request.DryRun, "dry-run", false, "only check the content and show its ports")
	flags.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func (o *replaceCommand) run(cmd *cobra.Command, id, path string) (err error) {
	asks := !o.yes && !o.request.DryRun
	if asks && !o.c.canPrompt() {
		return &usageError{errors.New("replacing cannot be undone: add --yes to confirm, or --dry-run to check the content")}
	}
	if o.request.Content, err = readReplacement(path); err != nil {
		return err
	}
	if asks {
		if agreed, err := o.confirm(cmd, id); err != nil || !agreed {
			return err
		}
	}
	return callNode(o.c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) (*apitypes.ReplaceReply, error) {
		return n.ReplaceMessage(ctx, id, o.request)
	}, renderReplacement)
}

func (o *replaceCommand) confirm(cmd *cobra.Command, id string) (bool, error) {
	client, err := o.c.dial()
	if err != nil {
		return false, err
	}
	defer client.Close()
	ctx, cancel := o.c.withTimeout(cmd, changeTimeout)
	defer cancel()
	request := o.request
	request.DryRun = true
	preview, err := client.ReplaceMessage(ctx, id, request)
	if err != nil {
		return false, o.c.explainNoQuorum(cmd.Context(), client, err)
	}
	p := o.c.newPage()
	renderReplacement(p, preview)
	fmt.Fprint(p, "Send it and discard the original? This cannot be undone. [y/N] ")
	return o.c.confirmMessages(cmd.Context(), p, "replaced")
}

func readReplacement(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, apitypes.MaxReplacement+1))
	if len(content) > apitypes.MaxReplacement {
		return nil, fmt.Errorf("%s exceeds the limit of %s; discard the message, and submit the file at its source", path, formatBytes(apitypes.MaxReplacement))
	}
	return content, err
}

func renderReplacement(p *page, r *apitypes.ReplaceReply) {
	p.linef(plain, "%s", r.Summary)
	for _, text := range r.Warnings {
		p.linef(warn, "Warning: %s", text)
	}
	p.facts([]fact{{"old SHA-256", r.OriginalSHA256}, {"new SHA-256", r.SHA256}})
}
