package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func newDeployCommand(c *cli) *cobra.Command {
	var change deployChange
	var commit, note string
	var base uint64
	var over overlays
	cmd := &cobra.Command{
		Use:   "deploy FILE|DIR...",
		Short: "Deploy an application's hosts, receive locations, send ports and routes",
		Long: `Send a deployment file ("-" for standard input) to the cluster, which validates it and applies it
atomically. If it is invalid, up to 100 errors are printed with their positions, the exit status
is 2, and the current deployment keeps running.

The deployment replaces the application that its files name, or else the application "default". The
changes are printed. On a terminal, the command asks before it removes a location or port.

Multiple files, or the YAML and TOML files of a directory, are merged into one deployment.
A directory's files without deployment keys, such as azure-pipelines.yml, are skipped with a note.
Use --values and --set to override values, for example to use the same files in test and production.
If the running version used a values file and you give none, the command prints a warning.

The files that steps list, such as stylesheets, are read relative to the deployment file and stored
with the deployment.`,
		Example: "  fairlead deploy app.yaml\n  fairlead deploy hosts.yaml suppliers.yaml --values test.yaml --set routes=[]",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c.deploying = true
			d, err := c.readDeployment(args, over)
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("base") {
				d.base = &base
			}
			d.commit, d.note = commit, note
			valuesChecked := len(over.values) > 0
			return change.run(c, cmd, func(ctx context.Context, n *api.Client, dry bool, reviewed *uint64) (reply *api.DeployReply, err error) {
				d.base = cmp.Or(d.base, reviewed)
				err = retryUnreachable(ctx, func() error {
					if err := d.checkEmptyFiles(ctx, n); err != nil {
						return err
					}
					if !valuesChecked {
						if err := c.warnWithoutValues(ctx, n, d); err != nil {
							return err
						}
						valuesChecked = true
					}
					reply, err = d.deploy(ctx, n, dry)
					return err
				})
				return reply, err
			})
		},
	}
	change.flags(cmd)
	cmd.Flags().StringVar(&commit, "commit", "", "record this `revision` of the files in the history")
	cmd.Flags().StringVar(&note, "note", "", "record this `text` in the history")
	cmd.Flags().Uint64Var(&base, "base", 0, "fail if the application has changed since this `version` (0: if it exists)")
	over.flags(cmd)
	over.applicationFlag(cmd)
	return cmd
}

const (
	// nodeStartTimeout is how long deploy retries an unreachable node, because scripts often deploy
	// right after starting one. A node verifies and copies its adapters before it listens.
	nodeStartTimeout = 30 * time.Second
	// nodeStartRetry is the delay between retries.
	nodeStartRetry = 100 * time.Millisecond
)

// retryUnreachable retries call while the node is unreachable, for up to nodeStartTimeout.
func retryUnreachable(ctx context.Context, call func() error) error {
	over := time.NewTimer(nodeStartTimeout)
	defer over.Stop()
	for {
		err := call()
		if !errors.Is(err, api.ErrUnreachable) {
			return err
		}
		select {
		case <-time.After(nodeStartRetry):
		case <-over.C:
			return err
		case <-ctx.Done():
			return err
		}
	}
}

func (c *cli) renderDeploy(p *page, r *api.DeployReply, dry bool) {
	for _, w := range r.Warnings {
		c.warnf("%s", w) // the text already has its position and "warning:"
	}
	renderChanges(p, r)
	of := ""
	if r.Application != "" {
		of = " of application " + r.Application
	}
	switch {
	case dry && r.Changed:
		p.linef(plain, "Deployment%s is valid; changes are pending", of)
	case dry:
		p.linef(plain, "Deployment%s is valid; no changes from version %d", of, r.Version)
	case r.Changed:
		p.linef(good, "deployment %d%s accepted", r.Version, of)
		for _, w := range r.Pending {
			p.linef(warn, "pending: %s", w)
		}
	default:
		p.linef(plain, "unchanged: deployment %d%s is already running", r.Version, of)
	}
}

// readInput reads a file, or standard input for "-", of at most limit bytes.
func (c *cli) readInput(path string, limit int64) (name string, data []byte, err error) {
	r := c.env.in
	name = "stdin.yaml"
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return "", nil, &usageError{err}
		}
		defer func() { _ = f.Close() }()
		r, name = f, path
	}
	data, err = io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return "", nil, &usageError{fmt.Errorf("read %s: %w", name, err)}
	}
	if int64(len(data)) > limit {
		return "", nil, &usageError{fmt.Errorf("%s is larger than the limit of %d bytes", name, limit)}
	}
	return name, bom.Strip(data), nil
}
