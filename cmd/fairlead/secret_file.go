package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

func secretExport(c *cli) *cobra.Command {
	var phrase passphraseFlag
	cmd := &cobra.Command{
		Use:     "export FILE",
		Short:   "Export all secrets to an encrypted file",
		Long:    `Write all secrets to a file encrypted with a passphrase, to import them into another cluster.`,
		Example: "  fairlead secret export secrets.age",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := c.passphrase(phrase, true)
			if err != nil {
				return err
			}
			return c.changeSecrets(cmd, "", "exported all secrets to "+args[0], func(ctx context.Context, n *api.Client) error {
				data, err := n.ExportSecrets(ctx, text)
				if err != nil {
					return err
				}
				return durable.Replace(args[0], data)
			})
		},
	}
	phrase.add(cmd)
	return cmd
}

func secretImport(c *cli) *cobra.Command {
	var phrase passphraseFlag
	var replace bool
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Import secrets exported from another cluster",
		Long: `Import a file written by 'fairlead secret export'. If any of its secrets already exists, nothing is
imported unless you add --replace.`,
		Example: "  fairlead secret import secrets.age",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := c.passphrase(phrase, false)
			if err != nil {
				return err
			}
			c.startProgress(cmd.Context(), progressLabel(cmd), nil)
			values, err := readSecrets(args[0], text)
			if err != nil {
				return &usageError{fmt.Errorf("%s: %w", args[0], err)}
			}
			names := slices.Sorted(maps.Keys(values))
			return c.changeSecrets(cmd, "", "imported: "+joinOrNone(names), func(ctx context.Context, n *api.Client) error {
				if err := checkNoOverwrite(ctx, n, names, replace); err != nil {
					return err
				}
				for _, name := range names {
					if err := n.SetSecret(ctx, name, values[name]); err != nil {
						return err
					}
				}
				return nil
			})
		},
	}
	phrase.add(cmd)
	cmd.Flags().BoolVar(&replace, "replace", false, "overwrite existing secrets")
	return cmd
}

func readSecrets(path, passphrase string) (map[string]string, error) {
	sealed, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return openSecrets(sealed, passphrase)
}

// openSecrets decrypts and parses a secrets export.
func openSecrets(sealed []byte, passphrase string) (map[string]string, error) {
	data, err := secrets.OpenFile(passphrase, sealed)
	if err != nil {
		return nil, err
	}
	var values map[string]string
	if err := json.Unmarshal(data, &values); err != nil { // the error could contain a secret value
		return nil, errors.New("not a secrets export")
	}
	return values, nil
}

func checkNoOverwrite(ctx context.Context, n *api.Client, names []string, replace bool) error {
	if replace {
		return nil
	}
	there, err := n.Secrets(ctx)
	if err != nil {
		return err
	}
	var known []string
	for _, s := range there {
		if !s.Unset && slices.Contains(names, s.Name) {
			known = append(known, s.Name)
		}
	}
	if len(known) > 0 {
		return &usageError{fmt.Errorf("these secrets already exist: %s; add --replace to overwrite them", strings.Join(known, ", "))}
	}
	return nil
}
