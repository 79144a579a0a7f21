package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/linediff"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func renderHistory(p *page, all []api.Deployment) {
	columns := []string{"VERSION", "DEPLOYED", "FILE", "BY", "ROLLBACK-TO"}
	if slices.ContainsFunc(all, func(d api.Deployment) bool { return d.Commit+d.Note != "" }) {
		columns = append(columns, "COMMIT", "NOTE")
	}
	var rows [][]cell
	for _, d := range all {
		rollback := ""
		if d.RollbackTo != 0 {
			rollback = strconv.FormatUint(d.RollbackTo, 10)
		}
		if d.Removed {
			d.Name = "(removed)"
		}
		rows = append(rows, []cell{{text: strconv.FormatUint(d.Version, 10)}, {text: d.At.Local().Format(time.DateTime)}, {text: d.Name},
			{text: d.By}, {text: rollback}, {text: d.Commit}, {text: d.Note}}[:len(columns)])
	}
	p.section("DEPLOYMENTS", columns, rows)
}

func deploymentShow(c *cli, scope *applicationScope) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:     "show [VERSION]",
		Short:   "Print a deployment's file (default: the current deployment)",
		Example: "  fairlead application show billing 7 > app.yaml\n  fairlead application show billing --dir app",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			version, err := versionArg(args, 0)
			if err != nil {
				return err
			}
			if dir != "" {
				return callNode(c, cmd, readTimeout, func(ctx context.Context, n *api.Client) (*savedDeployment, error) {
					d, err := scope.file(ctx, c, n, version)
					if err != nil {
						return nil, err
					}
					return saveDeployment(d, dir)
				}, renderSavedDeployment)
			}
			return callNode(c, cmd, readTimeout,
				func(ctx context.Context, n *api.Client) (*api.DeploymentFile, error) {
					return scope.file(ctx, c, n, version)
				},
				func(p *page, d *api.DeploymentFile) {
					p.WriteString(d.Source)
					if n := len(d.Files.Map()); n > 0 {
						c.warnf("note: the deployment's steps use %s; add --dir DIR to get everything", plural(n, "file"))
					}
				})
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "write the deployment's file and the files of its steps to this new or empty `directory`")
	must(cmd.MarkFlagDirname("dir"))
	return cmd
}

func deploymentDiff(c *cli, scope *applicationScope) *cobra.Command {
	var over overlays
	var exitCode bool
	cmd := &cobra.Command{
		Use:   "diff FROM [TO] | FILE|DIR...",
		Short: "Compare two deployments, or files with the current deployment",
		Long: `Describe the differences between two deployment versions. TO defaults to the current deployment.
With files instead of versions, describe what deploying them would change.

Secret values are hidden. To see the effect on items in flight, deploy or roll back with --dry-run.`,
		Example: "  fairlead application diff billing 6 7\n  fairlead application diff billing app.yaml --values test.yaml --exit-code",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			var compare diffCall
			if _, notNumber := strconv.ParseUint(args[0], 10, 64); notNumber != nil || over.given() {
				compare, err = c.diffFiles(scope, args, over)
			} else {
				compare, err = diffVersions(scope, args)
			}
			if err != nil {
				return err
			}
			var lines []string
			err = callNode(c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) (_ []string, err error) {
				lines, err = compare(ctx, n)
				return lines, err
			}, renderDifferences)
			if err == nil && exitCode && len(lines) > 0 {
				return &statusError{exitFailed}
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&exitCode, "exit-code", false, "exit with status 1 if there are differences")
	over.flags(cmd)
	over.applicationFlag(cmd)
	return cmd
}

func renderDifferences(p *page, lines []string) {
	for _, line := range lines {
		p.linef(styleOfDifference(line), "%s", line)
	}
	if len(lines) == 0 {
		p.linef(plain, "No differences")
	}
}

func styleOfDifference(line string) style {
	switch linediff.Kind(line) {
	case "removed":
		return bad
	case "added":
		return good
	}
	return plain
}

// diffCall asks a node for differences.
type diffCall func(context.Context, *api.Client) ([]string, error)

func diffVersions(scope *applicationScope, args []string) (diffCall, error) {
	if len(args) > 2 {
		return nil, &usageError{fmt.Errorf("expected one or two versions, got %d", len(args))}
	}
	from, err := versionArg(args, 0)
	if err != nil {
		return nil, err
	}
	to, err := versionArg(args, 1)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, n *api.Client) ([]string, error) {
		if _, err := scope.version(ctx, n, from, 0); err != nil {
			return nil, err
		}
		return n.Compare(ctx, from, to)
	}, nil
}

// diffFiles finds what deploying the files would change.
func (c *cli) diffFiles(scope *applicationScope, files []string, over overlays) (diffCall, error) {
	d, err := c.readDeployment(files, over)
	if err != nil {
		return nil, err
	}
	d.application = scope.name
	return func(ctx context.Context, n *api.Client) ([]string, error) {
		reply, err := d.deploy(ctx, n, true)
		if err != nil {
			return nil, err
		}
		return reply.Differences, nil
	}, nil
}

func deploymentRollback(c *cli, scope *applicationScope) *cobra.Command {
	change := deployChange{rollback: true}
	cmd := &cobra.Command{
		Use:   "rollback [VERSION]",
		Short: "Redeploy an earlier version of an application (default: the previous one)",
		Long: `Deploy the file of an earlier deployment again. VERSION defaults to the one before the current
deployment. The rollback is validated like any other deployment and gets a new version number.
The delivery state of items carries over.

Without arguments, the command rolls back the application named default, or else the only application.`,
		Example: "  fairlead application rollback billing --dry-run\n  fairlead application rollback billing 7",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			version, err := versionArg(args, 0)
			if err != nil {
				return err
			}
			return change.run(c, cmd, func(ctx context.Context, n *api.Client, dry bool, reviewed *uint64) (*api.DeployReply, error) {
				if version, err = scope.rollbackVersion(ctx, n, version); err != nil {
					return nil, err
				}
				return n.Restore(api.WithRestoreBase(ctx, reviewed), version, dry)
			})
		},
	}
	change.flags(cmd)
	return cmd
}

// versionArg parses args[at] as a deployment version. It returns 0 if the argument is absent.
func versionArg(args []string, at int) (uint64, error) {
	if len(args) <= at {
		return 0, nil
	}
	version, err := strconv.ParseUint(args[at], 10, 64)
	if err != nil || version == 0 {
		return 0, &usageError{fmt.Errorf("invalid deployment version %q; see `fairlead application history`", args[at])}
	}
	return version, nil
}
