package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

func newSecretCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secret",
		Short: "Manage passwords and keys stored in the cluster",
		Long: `The cluster stores secrets encrypted, and every member node can decrypt them. A deployment refers
to a secret as ${secret:NAME}. No command prints a secret's value.`,
		Example: "  fairlead secret set bank-sftp",
	}
	groupOnly(cmd)
	cmd.AddCommand(secretSet(c), secretList(c), secretDelete(c), secretRotate(c), secretExport(c), secretImport(c))
	return cmd
}

func secretSet(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "set NAME [FILE]",
		Short: "Create or update a secret",
		Long: `Set a secret from FILE or from standard input. On a terminal, the value is not echoed. One trailing
newline is removed. Endpoints that use the secret are reopened with the new value. A binary
certificate file, such as a .pfx, is stored in Base64.

You must be an admin, or have the right to deploy an application with the grant set-secret:NAME.`,
		Example: "  fairlead secret set bank-sftp\n  fairlead secret set bank-key /root/id_ed25519\n  pass show bank | fairlead secret set bank-sftp",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !secrets.ValidName(args[0]) {
				return &usageError{fmt.Errorf("invalid secret name %q; %s", args[0], secrets.NameRemedy)}
			}
			value, err := c.readSecret(args)
			if err != nil {
				return err
			}
			return c.changeSecrets(cmd, args[0], "is set", func(ctx context.Context, n *api.Client) error {
				return n.SetSecret(ctx, args[0], value)
			})
		},
	}
}

// readSecret reads a value from the file, the terminal or standard input.
func (c *cli) readSecret(args []string) (string, error) {
	in := c.env.in
	if len(args) == 2 {
		f, err := os.Open(args[1])
		if err != nil {
			return "", &usageError{err}
		}
		defer f.Close()
		in = f
	} else if f, ok := in.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		fmt.Fprintf(c.env.err, "Value for %s: ", args[0])
		typed, err := term.ReadPassword(int(f.Fd()))
		fmt.Fprintln(c.env.err)
		if err != nil {
			return "", fmt.Errorf("read the value: %w", err)
		}
		in = strings.NewReader(string(typed))
	}
	data, err := io.ReadAll(io.LimitReader(in, secrets.MaxValue+2))
	value := credential.TrimNewline(certificates.AsText(data))
	switch {
	case err != nil:
		return "", fmt.Errorf("read the value: %w", err)
	case value == "":
		return "", &usageError{errors.New("the value is empty")}
	case len(value) > secrets.MaxValue:
		return "", &usageError{fmt.Errorf("the value is larger than the limit of %d bytes", secrets.MaxValue)}
	}
	return value, nil
}

func secretList(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List secrets and what uses them",
		Example: "  fairlead secret list -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) ([]api.Secret, error) { return n.Secrets(ctx) },
				renderSecrets)
		},
	}
}

func renderSecrets(p *page, all []api.Secret) {
	columns := []string{"NAME", "CHANGED", "USED BY"}
	if slices.ContainsFunc(all, func(s api.Secret) bool { return s.Settable }) {
		columns = append(columns, "SETTABLE")
	}
	var rows [][]cell
	for _, s := range all {
		changed := s.Changed.Local().Format(time.DateTime)
		if s.Unset {
			changed = "not set"
		}
		users := strings.Join(s.UsedBy, ", ")
		if versions := s.NeededForRollback(); versions != "" {
			users = "a rollback to " + versions
		}
		row := []cell{{text: s.Name}, {text: changed}, {text: users}, {text: yesNo(s.Settable)}}
		rows = append(rows, row[:len(columns)])
	}
	p.section("SECRETS", columns, rows)
}

func secretDelete(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:               "delete NAME",
		Short:             "Delete a secret that the deployment does not use",
		Example:           "  fairlead secret delete bank-sftp",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.complete(secretNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.changeSecrets(cmd, args[0], "is deleted", func(ctx context.Context, n *api.Client) error { return n.RemoveSecret(ctx, args[0]) })
		},
	}
}

func secretRotate(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate-key",
		Short: "Re-encrypt all secrets with a new key",
		Long: `Re-encrypt all secrets with a new key that only the current nodes receive. Do this after removing
a node whose disk someone else could read, and also change the secret values that it had.`,
		Example: "  fairlead secret rotate-key",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.changeSecrets(cmd, "", "all secrets are encrypted with a new key", func(ctx context.Context, n *api.Client) error { return n.RotateKey(ctx) })
		},
	}
}

// secretDone is the output of the commands that change secrets or keys.
type secretDone struct {
	Secret string `json:"secret,omitempty"`
	Done   string `json:"done"`
}

func (c *cli) changeSecrets(cmd *cobra.Command, name, done string, call func(context.Context, *api.Client) error) error {
	return callNode(c, cmd, changeTimeout,
		func(ctx context.Context, n *api.Client) (secretDone, error) {
			return secretDone{name, done}, call(ctx, n)
		},
		func(p *page, d secretDone) {
			if d.Secret != "" {
				p.linef(good, "secret %s %s", d.Secret, d.Done)
				return
			}
			p.linef(good, "%s", d.Done)
		})
}

func secretNames(ctx context.Context, n *api.Client) ([]string, error) {
	all, err := n.Secrets(ctx)
	var names []string
	for _, s := range all {
		names = append(names, s.Name)
	}
	return names, err
}
