package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

func newBackupCommand(c *cli) *cobra.Command {
	var phrase passphraseFlag
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Write an encrypted backup of the cluster's state",
		Long: `Write the cluster's state to a file encrypted with a passphrase. The backup contains deployments,
delivery states, settings, tokens, secrets and the certificate authority. It does not contain
message content, which stays at the sources. Restore it with 'fairlead restore'.`,
		Example: "  fairlead backup /backup/edi.age --passphrase-file /root/backup.pass",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := c.passphrase(phrase, true)
			if err != nil {
				return err
			}
			client, err := c.dial()
			if err != nil {
				return err
			}
			defer client.Close()
			ctx, cancel := c.withTimeout(cmd, changeTimeout)
			defer cancel()
			data, err := client.Backup(ctx, text)
			if err != nil {
				return c.explainNoQuorum(cmd.Context(), client, err)
			}
			if err := durable.Replace(args[0], data); err != nil {
				return fmt.Errorf("write the backup: %w", err)
			}
			made := backupResult{args[0], len(data)}
			return c.print(made, func(p *page) { p.linef(good, "Backup written to %s (%d bytes)", made.File, made.Bytes) })
		},
	}
	phrase.add(cmd)
	return cmd
}

type backupResult struct {
	File  string `json:"file"`
	Bytes int    `json:"bytes"`
}
