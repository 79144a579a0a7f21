package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func newBackupCommand(c *cli) *cobra.Command {
	var phrase passphraseFlag
	var request api.BackupRequest
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Write an encrypted backup of the cluster's state",
		Long: `Write the cluster's state to a file encrypted with a passphrase. The backup contains deployments,
delivery states, settings, tokens, secrets, the certificate authority, the journal, and the messages
in embedded queues, batches and on the nodes' disks. Other content stays at the sources. Check the file
with 'fairlead restore --verify-only'. If FILE is -, the backup goes to standard output.

If the node has no quorum, or cannot read a queue or messages that only another node has, the command
writes the rest, prints what is missing, and exits with status 3.`,
		Example: "  fairlead backup /backup/edi.age --passphrase-file /root/backup.pass",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := c.checkBackupFile(args[0]); err != nil {
				return &usageError{err}
			}
			text, err := c.passphrase(phrase, true)
			if err != nil {
				return err
			}
			request.Passphrase = text
			client, err := c.dial()
			if err != nil {
				return err
			}
			defer client.Close()
			made, err := c.downloadBackup(cmd, client, args[0], request)
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				err = fmt.Errorf("%w; if the node was killed, give it more memory: encrypting a backup takes another 256 MiB", err)
			}
			if err != nil {
				return c.explainNoQuorum(cmd.Context(), client, err)
			}
			if args[0] == standardOutput {
				c.env.out = c.env.err // the report must not follow the backup
			}
			if err := c.print(made, made.table); err != nil {
				return err
			}
			for _, warning := range made.Warnings {
				c.warnf("warning: %s", warning)
			}
			if made.Incomplete {
				return &statusError{exitUnreachable}
			}
			return nil
		},
	}
	phrase.add(cmd)
	cmd.Flags().BoolVar(&request.NoJournal, "no-journal", false, "leave out the journal, with its receipts and events")
	return cmd
}

const standardOutput = "-"

// checkBackupFile refuses a pipe, device or link. The backup would replace it and report success,
// and nothing would reach the intended destination.
func (c *cli) checkBackupFile(file string) error {
	if file == standardOutput && c.env.terminal {
		return errors.New("cannot write a backup to a terminal; specify a file, or redirect the output (with docker exec, omit -t)")
	}
	if info, err := os.Lstat(file); err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is a directory, link, pipe or device; specify a regular file", file)
	}
	return nil
}

// backupStall is how long a backup may make no progress.
const backupStall = 10 * time.Minute

// downloadBackup replaces the file only once the whole backup has arrived.
func (c *cli) downloadBackup(cmd *cobra.Command, client *api.Client, file string, request api.BackupRequest) (backupResult, error) {
	ctx, cancel := c.withTimeout(cmd, api.BackupTimeout)
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	stall := time.AfterFunc(backupStall, func() { abort(fmt.Errorf("the node sent nothing for %v", backupStall)) })
	defer stall.Stop()
	var progress byteProgress
	c.startProgress(ctx, progressLabel(cmd), progress.text)
	received := writerFunc(func(data []byte) (int, error) {
		stall.Reset(backupStall)
		return progress.Write(data)
	})

	made := backupResult{File: file}
	var downloadErr error
	if file == standardOutput {
		made.File = "standard output"
		made.BackupReport, downloadErr = client.CreateBackup(ctx, request, io.MultiWriter(c.env.out, received))
		made.Bytes = progress.bytes.Load()
		return made, downloadErr
	}
	err := durable.ReplaceWith(file, func(w io.Writer) error {
		made.BackupReport, downloadErr = client.CreateBackup(ctx, request, io.MultiWriter(w, received))
		if downloadErr != nil || !made.Incomplete {
			return downloadErr
		}
		return made.keepPrevious()
	})
	if err != nil && downloadErr == nil {
		return made, fmt.Errorf("write the backup: %w", err)
	}
	if err == nil && !made.Incomplete {
		_ = os.Remove(file + previousSuffix) // usually there is none
	}
	made.Bytes = progress.bytes.Load()
	return made, downloadErr
}

type backupResult struct {
	File  string `json:"file"`
	Bytes int64  `json:"bytes"`
	api.BackupReport
}

// previousSuffix marks the backup that an incomplete one has replaced, until the next complete one.
const previousSuffix = ".before-incomplete"

// keepPrevious moves the existing file aside, because it may have the only copy of the queues.
func (r backupResult) keepPrevious() error {
	previous := r.File + previousSuffix
	if _, err := os.Stat(previous); err == nil { // the existing file is incomplete too
		return nil
	}
	if err := os.Rename(r.File, previous); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func (r backupResult) table(p *page) {
	if r.Incomplete {
		p.linef(warn, "Incomplete backup written to %s (%d bytes)", r.File, r.Bytes)
		return
	}
	p.linef(good, "Backup written to %s (%d bytes)", r.File, r.Bytes)
}
