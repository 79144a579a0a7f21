package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func newMessageContentCommand(c *cli) *cobra.Command {
	var selected api.OutputSelector
	var file string
	cmd := &cobra.Command{
		Use:   "content ID",
		Short: "Print a message's content",
		Long: `Print a message's exact content. It comes from a stored copy if the location has track: content or
keep: suspended, and is otherwise read from the source again. The message is not affected. The
origin of the content is reported on standard error.

With --port, print what that port was sent after all steps, or its response. This needs track:
content. Credentials that a step or the destination has added are masked.

Binary content is not printed to a terminal. Use --file or redirect the output.`,
		Example: `  fairlead message content 0199a0b0-0000-7000 --file order.edi
  fairlead message content 0199a0b0-0000-7000 --port erp --response`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if selected.Port == "" && (selected.Response || selected.Receipt != 0) {
				return &usageError{errors.New("--response and --receipt need --port")}
			}
			client, err := c.dial()
			if err != nil {
				return err
			}
			defer client.Close()
			ctx, cancel := c.withTimeout(cmd, changeTimeout)
			defer cancel()
			found, err := openContent(ctx, client, args[0], selected)
			if err != nil {
				return err
			}
			defer func() { _ = found.Body.Close() }()
			parts := ""
			if found.Parts > 1 {
				parts = fmt.Sprintf(", part %d (parts are 0 to %d)", selected.Part, found.Parts-1)
			}
			c.warnf("%s: %s%s, from %s", found.Name, plural(int(found.Size), "byte"), parts, found.From)
			if found.Masked {
				c.warnf("Credentials are masked, so the size and SHA-256 differ from the receipt.")
			}
			if file != "" {
				return saveNew(file, found.Body)
			}
			out := c.env.out
			if c.env.terminal {
				out = &textOnly{to: out}
			}
			if _, err := io.Copy(out, found.Body); err != nil {
				return fmt.Errorf("the content is incomplete: %w", err)
			}
			return nil
		},
		ValidArgsFunction: c.complete(messageIDs),
	}
	cmd.Flags().IntVar(&selected.Part, "part", 0, "part of the message to print, starting at 0")
	cmd.Flags().StringVar(&selected.Port, "port", "", "print what this send port was sent")
	cmd.Flags().BoolVar(&selected.Response, "response", false, "print the body of the port's response")
	cmd.Flags().IntVar(&selected.Receipt, "receipt", 0, "which of the port's receipts, starting at 1 (default: the latest)")
	cmd.Flags().StringVar(&file, "file", "", "write the content to this file, which must not exist")
	return cmd
}

func openContent(ctx context.Context, client *api.Client, id string, s api.OutputSelector) (*api.Content, error) {
	if s.Port == "" {
		return client.Content(ctx, id, s.Part)
	}
	return client.Output(ctx, id, s)
}

// saveNew writes a new file, and removes it if the write fails.
func saveNew(name string, from io.Reader) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return &usageError{err}
	}
	_, err = io.Copy(f, from)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(fmt.Errorf("the content is incomplete: %w", err), os.Remove(name))
	}
	return nil
}

// textOnly rejects control characters, which a terminal could interpret as commands.
type textOnly struct{ to io.Writer }

func (t *textOnly) Write(data []byte) (int, error) {
	if strings.ContainsFunc(string(data), func(r rune) bool { return r < ' ' && r != '\n' && r != '\t' && r != '\r' || r >= 0x7f && r < 0xa0 }) {
		return 0, errors.New("it is binary; use --file or redirect the output")
	}
	return t.to.Write(data)
}
