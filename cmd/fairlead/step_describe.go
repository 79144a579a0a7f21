package main

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// installedStep is a step with the plugin that provides it.
type installedStep struct {
	api.AdapterStep

	Plugin  string `json:"plugin"`
	Version string `json:"version"`
}

const stepAdaptersHelp = "read the plugins in these directories instead of querying a node"

func newStepListCommand(c *cli) *cobra.Command {
	var dirs []string
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List the steps installed on the node",
		Example: "  fairlead step list\n  fairlead step list --adapters bin/adapters",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return showSteps(c, cmd, dirs, func(all []installedStep) ([]installedStep, error) { return all, nil }, renderSteps)
		},
	}
	cmd.Flags().StringSliceVar(&dirs, "adapters", nil, stepAdaptersHelp)
	return cmd
}

func newStepDescribeCommand(c *cli) *cobra.Command {
	var dirs []string
	cmd := &cobra.Command{
		Use:     "describe NAME",
		Short:   "Show a step's settings and the properties that it sets",
		Example: "  fairlead step describe split\n  fairlead step describe pgp --adapters bin/adapters",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return showSteps(c, cmd, dirs, func(all []installedStep) (*installedStep, error) { return findStep(all, args[0]) }, renderStep)
		},
	}
	cmd.Flags().StringSliceVar(&dirs, "adapters", nil, stepAdaptersHelp)
	return cmd
}

// showSteps prints a selection of the steps in dirs or, without any, of those on the node.
func showSteps[T any](c *cli, cmd *cobra.Command, dirs []string, choose func([]installedStep) (T, error), render func(*page, T)) error {
	from := func(adapters []api.Adapter, err error) (chosen T, _ error) {
		if err != nil {
			return chosen, err
		}
		return choose(c.stepsOf(adapters))
	}
	if dirs = c.offlineAdapterDirs(dirs); len(dirs) == 0 {
		return callNode(c, cmd, changeTimeout, func(ctx context.Context, n *api.Client) (T, error) { return from(n.Adapters(ctx)) }, render)
	}
	chosen, err := from(c.localAdapters(cmd, dirs, builtin.MayHaveSteps))
	if err != nil {
		return err
	}
	return c.print(chosen, func(p *page) { render(p, chosen) })
}

// stepsOf returns the adapters' steps by name. It warns about unusable binaries, which may have more.
func (c *cli) stepsOf(adapters []api.Adapter) []installedStep {
	all, providers := []installedStep{}, map[string]int{}
	for _, a := range adapters {
		if a.Error != "" {
			c.warnf("warning: %s", a.Error)
		}
		for _, s := range a.Steps.List() {
			all = append(all, installedStep{s, a.Name, a.Version})
			providers[s.Name]++
		}
	}
	all = slices.DeleteFunc(all, func(s installedStep) bool { return providers[s.Name] > 1 && builtin.StepYields(s.Plugin, s.Name) })
	slices.SortStableFunc(all, func(a, b installedStep) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

const noSteps = "no steps are installed; install fairlead-adapter-steps in one of node.adapter_dirs"

func findStep(all []installedStep, name string) (*installedStep, error) {
	var names []string
	for i, s := range all {
		if s.Name == name {
			return &all[i], nil
		}
		names = append(names, s.Name)
	}
	if len(all) == 0 {
		return nil, api.NotFound("no step %q: %s", name, noSteps)
	}
	return nil, api.NotFound("no step %q; the installed steps are %s", name, strings.Join(names, ", "))
}

func renderSteps(p *page, all []installedStep) {
	if len(all) == 0 {
		p.linef(dim, noSteps)
		return
	}
	rows := make([][]cell, 0, len(all))
	for _, s := range all {
		rows = append(rows, []cell{{s.Name, bold}, {text: s.Plugin}, {text: s.Version}, {text: s.Summary}})
	}
	p.table([]string{"NAME", "PLUGIN", "VERSION", "SUMMARY"}, rows)
}

func renderStep(p *page, s *installedStep) {
	p.linef(bold, "step %s", s.Name)
	p.linef(plain, "%s", s.Summary)
	p.linef(dim, "from plugin %s %s", s.Plugin, s.Version)
	renderSide(p, "SETTINGS (under with)", &api.AdapterSide{Schema: s.Schema})
	if len(s.Context) > 0 {
		names := slices.Clone(s.Context)
		for i, name := range names {
			if strings.HasSuffix(name, ".") {
				names[i] += "*"
			}
		}
		p.linef(plain, "")
		p.paragraph(plain, "Sets the properties ", strings.Join(names, ", "))
	}
	if s.Splits {
		p.linef(warn, "This step splits messages, so only receive locations can use it.")
	}
}
