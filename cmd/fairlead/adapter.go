package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

func newAdapterCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "adapter", Short: "List, describe, install and push adapters", Example: "  fairlead adapter describe sftp"}
	groupOnly(cmd)
	var dirs []string
	cmd.PersistentFlags().StringSliceVar(&dirs, "adapters", nil, "read the adapters in these directories instead of querying a node")
	cmd.AddCommand(
		newAdapterInstallCommand(c),
		newAdapterPushCommand(c),
		newAdapterCreateCommand(c),
		newAdapterTestCommand(c),
		&cobra.Command{
			Use:     "list",
			Short:   "List the adapters, their versions and the applications that use them",
			Example: "  fairlead adapter list\n  fairlead adapter list --adapters bin/adapters",
			Args:    cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				if len(dirs) == 0 {
					return c.listAdapters(cmd)
				}
				adapters, err := c.localAdapters(cmd, dirs, adapterinfo.All)
				if err != nil {
					return err
				}
				return c.print(adapters, func(p *page) { renderAdapters(p, adapters) })
			},
		},
		&cobra.Command{
			Use:     "describe NAME",
			Short:   "Show an adapter's endpoint properties",
			Example: "  fairlead adapter describe sftp\n  fairlead adapter describe redis@3f2a9c1e7b04\n  fairlead adapter describe sftp --adapters bin/adapters",
			Args:    cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				if dirs = c.offlineAdapterDirs(dirs); len(dirs) == 0 {
					return callNode(c, cmd, changeTimeout,
						func(ctx context.Context, n *api.Client) (*api.Adapter, error) { return n.Adapter(ctx, args[0]) },
						renderAdapter)
				}
				adapters, err := c.localAdapters(cmd, dirs, adapterinfo.Named(args[0]))
				if err != nil {
					return err
				}
				if len(adapters) > 0 {
					return c.print(&adapters[0], func(p *page) { renderAdapter(p, &adapters[0]) })
				}
				return api.NotFound("no adapter %q in %s", args[0], strings.Join(dirs, ", "))
			},
		},
	)
	return cmd
}

// localAdapters starts the wanted adapters in dirs to describe them.
func (c *cli) localAdapters(cmd *cobra.Command, dirs []string, wanted adapterinfo.Selector) ([]api.Adapter, error) {
	found, err := c.scan(cmd, dirs, wanted)
	adapters := make([]api.Adapter, 0, len(found))
	for _, b := range found {
		adapters = append(adapters, adapterinfo.Describe(b))
	}
	return adapters, err
}

// scan loads the wanted adapters in dirs. As on a node, a missing directory is only a warning.
func (c *cli) scan(cmd *cobra.Command, dirs []string, wanted adapterinfo.Selector) ([]handler.Binary, error) {
	ctx, cancel := c.withTimeout(cmd, changeTimeout)
	defer cancel()
	found := handler.ScanFunc(ctx, dirs, c.warningLog(), func(b handler.Binary) bool { return wanted(b.Name, b.Path) })
	return found, ctx.Err()
}

// adapterDirs returns given, or else the default directories that exist: the one next to this
// program, where `make` puts the adapters, and the one that packages install to.
func (c *cli) adapterDirs(given []string) []string {
	if len(given) > 0 {
		return given
	}
	bin := filepath.Dir(c.env.executable)
	var dirs []string
	for _, dir := range []string{filepath.Join(bin, "adapters"), filepath.Join(bin, "..", "lib", "fairlead", "adapters")} {
		if info, err := os.Stat(dir); err == nil && info.IsDir() {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func renderAdapters(p *page, adapters []api.Adapter) {
	rows := make([][]cell, 0, len(adapters))
	for _, a := range adapters {
		summary := cell{text: a.Summary}
		if n := len(a.Steps.List()); n > 0 {
			summary.text += " (" + plural(n, "step") + "; see `fairlead step list`)"
		}
		if a.Error != "" {
			summary = cell{"unusable: " + a.Error, bad}
		}
		rows = append(rows, []cell{{a.Name, bold}, {text: a.Version}, {text: yesNo(a.Receive != nil)}, {text: yesNo(a.Send != nil)}, summary})
	}
	p.table([]string{"NAME", "VERSION", "RECEIVES", "SENDS", "SUMMARY"}, rows)
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
