package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/flowtest"
	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// flowTests holds the flags of `test`.
type flowTests struct {
	app         localApp
	only, junit string
	update      bool
}

func newTestCommand(c *cli) *cobra.Command {
	var t flowTests
	cmd := &cobra.Command{
		Use:   "test [FILE|DIR]...",
		Short: "Run an application's tests, or try its routes and steps",
		Long: `Validate an application (default: the current directory) and run its tests. The files in
tests/NAME/input pass through the real steps, routes and name templates, and the results are compared
with the files in tests/NAME/expected/PORT. No node is needed, and nothing is sent.

An optional tests/NAME/test.yaml selects the location, sets properties, or compares XML and JSON
canonically. The exit status is 1 if a test fails, and 2 if the application is invalid.`,
		Example:           "  fairlead test\n  fairlead test --run rush-order --update\n  fairlead test orders --values orders/values/production.yaml --junit report.xml",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault), // paths as well as subcommands
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := t.app.locate(c, args); err != nil {
				return err
			}
			return t.run(c, cmd)
		},
	}
	cmd.AddCommand(newRouteTestCommand(c), newStepTestCommand(c))
	t.app.flags(cmd)
	cmd.Flags().StringVar(&t.only, "run", "", "run only the tests whose names match this `regexp`")
	cmd.Flags().BoolVar(&t.update, "update", false, "replace the expected files of failing tests with the actual results")
	cmd.Flags().StringVar(&t.junit, "junit", "", "also write a JUnit XML report to this `file`")
	return cmd
}

func (t *flowTests) run(c *cli, cmd *cobra.Command) error {
	dirs, err := t.find()
	if err != nil {
		return &usageError{err}
	}
	cfg, err := t.configure(c, cmd)
	if err != nil {
		return err
	}
	runner := flowtest.NewRunner(cfg)
	defer runner.Close()
	c.startProgress(cmd.Context(), "Running the tests", nil)
	results := []flowtest.Result{}
	counts := map[string]int{}
	for _, dir := range dirs {
		r := runner.Run(cmd.Context(), dir, t.update)
		if err := cmd.Context().Err(); err != nil {
			return err
		}
		results = append(results, r)
		counts[r.State]++
	}
	if err := c.print(results, func(p *page) { renderTests(p, results, counts) }); err != nil {
		return err
	}
	if t.junit != "" {
		report, err := flowtest.JUnit(cfg.Deployment.ApplicationName(), results)
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(t.junit), 0o777), os.WriteFile(t.junit, report, 0o666)); err != nil {
			return fmt.Errorf("write the JUnit report: %w", err)
		}
	}
	if counts[flowtest.Failed]+counts[flowtest.Broken] > 0 {
		return &statusError{exitFailed}
	}
	return nil
}

func (t *flowTests) find() ([]string, error) {
	only, err := regexp.Compile(t.only)
	if err != nil {
		return nil, fmt.Errorf("invalid --run: %w", err)
	}
	dirs, err := flowtest.Find(t.app.dir)
	if dirs = slices.DeleteFunc(dirs, func(dir string) bool { return !only.MatchString(filepath.Base(dir)) }); err == nil && len(dirs) == 0 && t.only != "" {
		err = fmt.Errorf("no test matches --run %q", t.only)
	}
	return dirs, err
}

// configure finds the plugins and validates the application.
func (t *flowTests) configure(c *cli, cmd *cobra.Command) (cfg steptrial.Config, err error) {
	cfg = steptrial.Config{Log: c.warningLog(), Resolver: config.Resolver{CommandDir: t.app.commandDir}}
	if cfg.Resolver.Secret, err = c.secretsFromFiles(t.app.secrets); err != nil {
		return cfg, err
	}
	source, err := c.readDeployment(t.app.paths, t.app.over)
	if err == nil && !slices.Contains(firstKeys(source.name, source.source), "base_directory") {
		source, err = t.app.read(c)
	}
	if err != nil {
		return cfg, err
	}
	installed := c.findAdapters(cmd, t.app.adapters)
	defer installed.close()
	facts := config.Facts{Load: installed.Load, Failures: installed.failures, Files: source.files()}
	if cfg.Deployment, err = config.ParseDeployment(source.name, source.source, facts); err != nil {
		c.noteSearchPath(err, t.app.adapters)
		return cfg, source.mapPositions(err)
	}
	cfg.Binaries = installed.Binaries()
	warnings := cfg.Deployment.Warnings
	if source.merged != nil {
		warnings = source.merged.Place(warnings)
	}
	for _, w := range warnings {
		c.warnf("%s", w)
	}
	return cfg, nil
}

var testLabels = map[string]cell{
	flowtest.Passed: {"ok", good}, flowtest.Updated: {"updated", warn}, flowtest.Failed: {"FAIL", bad}, flowtest.Broken: {"ERROR", bad},
}

func renderTestResults(p *page, results []flowtest.Result) {
	const maxShown = 10
	for _, r := range results {
		label, details := testLabels[r.State], r.Problems
		p.linef(label.style, "%-7s  %s", label.text, r.Name)
		if r.State == flowtest.Updated {
			details = r.Outputs
		}
		for line := range strings.Lines(strings.Join(firstLines(p, details, maxShown), "\n")) {
			p.linef(plain, "           %s", strings.TrimSuffix(line, "\n"))
		}
		for _, text := range r.Warnings {
			p.linef(warn, "           warning: %s", text)
		}
	}
}

func renderTests(p *page, results []flowtest.Result, counts map[string]int) {
	if len(results) == 0 {
		p.linef(warn, "The application is valid, but has no tests yet. See fairlead import tests --help.")
		return
	}
	renderTestResults(p, results)
	fmt.Fprintf(p, "\n%d passed, %d failed", counts[flowtest.Passed], counts[flowtest.Failed]+counts[flowtest.Broken])
	switch {
	case counts[flowtest.Updated] > 0:
		fmt.Fprintf(p, ", %d updated. Review the expected files before you commit them.", counts[flowtest.Updated])
	case counts[flowtest.Failed] > 0:
		p.WriteString(". If the new results are correct, add --update.")
	}
	p.WriteByte('\n')
}
