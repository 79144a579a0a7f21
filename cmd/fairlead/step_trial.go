package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

const (
	maxShownOutputs = 1000
	maxPreviewBytes = 64 << 10
)

// stepTrial holds the flags of `test step`.
type stepTrial struct {
	files, dirs, settings, secrets        []string
	over                                  overlays
	location, port, name, out, commandDir string
	show, preview                         int
	eachStep                              bool
}

func newStepTestCommand(c *cli) *cobra.Command {
	var t stepTrial
	cmd := &cobra.Command{
		Use:   "step INPUT",
		Short: "Run a location's or port's steps on a local file",
		Long: `Run the steps of a receive location or send port on INPUT ("-" for standard input). Show the outputs,
their properties and where they would be sent, and the input of a step that fails. No node is needed,
and nothing is sent.

Plugins come from --adapters, or else from node.adapter_dirs in the node file of -c, or else from
next to this binary. Programs come from --command-dir, or else from secrets.command_dir in that file.
References are resolved on this machine. For each ${secret:NAME}, add --secret NAME=FILE.

The exit status is 1 if the message or one of its parts fails or matches no route, even if failed_to
would take it. It is 2 if the deployment is invalid or a step cannot start.`,
		Example: `  fairlead test step -f app.yaml --location orders order.xml
  fairlead test step -f app.yaml --port bank --secret key=key.asc --out-dir out pay.csv`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return t.run(c, cmd, args[0]) },
	}
	f := cmd.Flags()
	f.StringArrayVarP(&t.files, "file", "f", nil, "deployment file or directory; repeat it to merge several, as deploy does")
	t.over.flags(cmd)
	t.over.applicationFlag(cmd)
	f.StringVar(&t.location, "location", "", "receive location whose steps to run")
	f.StringVar(&t.port, "port", "", "send port whose steps to run")
	f.StringVar(&t.name, "name", "", "file name of the message (default: that of INPUT)")
	f.StringArrayVar(&t.settings, "property", nil, "message property, as `NAME=VALUE`; repeatable")
	f.StringArrayVar(&t.secrets, "secret", nil, "read the value of ${secret:NAME} from a file, as `NAME=FILE`; repeatable")
	f.StringSliceVar(&t.dirs, "adapters", nil, adapterSearchHelp)
	f.StringVar(&t.commandDir, "command-dir", "", "`directory` with the programs that steps may run")
	f.StringVar(&t.out, "out-dir", "", "write all outputs to this new or empty `directory`")
	f.IntVar(&t.show, "show", 5, "maximum number of outputs to show of each kind: ok, dropped and failed")
	f.IntVar(&t.preview, "preview", 400, "maximum `bytes` to show of each output")
	f.BoolVar(&t.eachStep, "each-step", false, "also show the outputs of every step")
	must(cmd.MarkFlagFilename("file", "yaml", "yml", "toml", "json"))
	return cmd
}

func (t *stepTrial) check(input string) (problem string) {
	switch {
	case len(t.files) == 0:
		return "specify the deployment file with -f"
	case (t.location == "") == (t.port == ""):
		return "specify either --location or --port"
	case input == "-" && slices.Contains(slices.Concat(t.files, t.over.values), "-"):
		return "standard input can be either the deployment file or INPUT, not both"
	case t.show < 0 || t.show > maxShownOutputs || t.preview < 0 || t.preview > maxPreviewBytes:
		return fmt.Sprintf("--show must be between 0 and %d, and --preview between 0 and %d; use --out-dir to get everything", maxShownOutputs, maxPreviewBytes)
	}
	return ""
}

func (t *stepTrial) run(c *cli, cmd *cobra.Command, path string) error {
	if problem := t.check(path); problem != "" {
		return &usageError{errors.New(problem)}
	}
	in, closeInput, err := t.input(c, path)
	if err != nil {
		return err
	}
	defer closeInput()
	cfg, err := t.configure(c, cmd)
	if err != nil {
		return err
	}
	r := newTrialReport(t, cfg)
	if t.eachStep {
		cfg.Observe = r.addIntermediate
	}
	trial, err := steptrial.Open(cmd.Context(), cfg)
	if err != nil {
		return &usageError{err}
	}
	defer trial.Close()
	r.Warnings = api.List(trial.Warnings)
	if t.out != "" {
		if r.root, err = openEmptyDir(t.out); err != nil {
			return err
		}
		defer r.root.Close()
	}
	c.startProgress(cmd.Context(), "Running the steps", nil)
	if err := trial.Run(cmd.Context(), in, r.add); err != nil {
		return err
	}
	r.Warnings = append(r.Warnings, trial.NewWarnings(cmd.Context())...)
	r.StepCounts = trial.Counts
	if err := c.print(r, r.render); err != nil {
		return err
	}
	if r.Counts[steptrial.Failed] > 0 {
		return &statusError{exitFailed}
	}
	return nil
}

func (t *stepTrial) input(c *cli, path string) (in steptrial.Input, closeInput func(), err error) {
	in = steptrial.Input{Name: cmp.Or(t.name, "stdin"), Modified: time.Now(), Content: c.env.in}
	if in.Context, err = parseProperties("--property", t.settings); err != nil || path == "-" {
		return in, func() {}, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return in, nil, &usageError{err}
	}
	if info.IsDir() {
		return in, nil, &usageError{fmt.Errorf("%s is a directory; specify one file", path)}
	}
	f, err := os.Open(path)
	if err != nil {
		return in, nil, &usageError{err}
	}
	in.Name, in.Modified, in.Content = cmp.Or(t.name, filepath.Base(path)), info.ModTime(), f
	return in, func() { _ = f.Close() }, nil
}

// configure finds the plugins and loads the deployment.
func (t *stepTrial) configure(c *cli, cmd *cobra.Command) (cfg steptrial.Config, err error) {
	cfg = steptrial.Config{Location: t.location, Port: t.port, Log: c.warningLog()}
	dirs := t.dirs
	if c.flags.nodeFile != "" {
		node, err := c.loadNodeFile()
		if err != nil {
			return cfg, err
		}
		if cfg.Resolver.CommandDir = node.Secrets.CommandDir; len(dirs) == 0 {
			dirs = existingAdapterDirs(node)
		}
	}
	if t.commandDir != "" {
		if cfg.Resolver.CommandDir, err = filepath.Abs(t.commandDir); err != nil {
			return cfg, err
		}
	}
	if cfg.Resolver.Secret, err = c.secretsFromFiles(t.secrets); err != nil {
		return cfg, err
	}
	installed := c.findAdapters(cmd, c.adapterSearchPath(dirs, t.files))
	defer installed.close()
	cfg.Deployment, err = t.deployment(c, installed)
	cfg.Binaries = installed.Binaries()
	return cfg, err
}

// deployment loads the deployment and validates the steps that are installed. The adapters of its
// endpoints are not needed.
func (t *stepTrial) deployment(c *cli, installed *installedAdapters) (*config.Deployment, error) {
	source, err := c.readDeployment(t.files, t.over)
	if err != nil {
		return nil, err
	}
	facts := config.Facts{Partial: true, Files: source.files()}
	facts.Load = func(wanted adapterinfo.Selector) (map[string]config.AdapterFacts, error) {
		loaded, err := installed.Load(wanted)
		withSteps := maps.Clone(loaded)
		maps.DeleteFunc(withSteps, func(_ string, a config.AdapterFacts) bool { return len(a.Steps) == 0 })
		return withSteps, err
	}
	d, err := config.ParseDeployment(source.name, source.source, facts)
	if err != nil {
		return nil, source.mapPositions(err)
	}
	noun, name, names := portSide, t.port, slices.Sorted(maps.Keys(d.SendPorts))
	if t.location != "" {
		noun, name, names = locationSide, t.location, slices.Sorted(maps.Keys(d.ReceiveLocations))
	}
	if !slices.Contains(names, name) {
		return nil, api.NotFound("%s has no %s %q; it has %s", source.name, noun, name, cmp.Or(strings.Join(names, ", "), "none"))
	}
	return d, nil
}

// readSecretFlags reads the files of --secret flags. Its errors never repeat what follows the name,
// because that may be a value that was passed by mistake.
func (c *cli) readSecretFlags(flags []string) (map[string]string, error) {
	values := map[string]string{}
	for _, flag := range flags {
		name, file, ok := strings.Cut(flag, "=")
		if !ok || !secrets.ValidName(name) || strings.Trim(file, "=") == "" {
			return nil, &usageError{errors.New("invalid --secret: must be NAME=FILE")}
		}
		value, err := c.readSecret([]string{name, file})
		if path, ok := errors.AsType[*fs.PathError](err); ok {
			err = fmt.Errorf("%w; specify a file that contains the value, not the value itself", path.Err)
		}
		if err != nil {
			return nil, &usageError{fmt.Errorf("--secret %s: %w", name, err)}
		}
		values[name] = value
	}
	return values, nil
}

// secretsFromFiles returns a resolver for the secrets of --secret flags.
func (c *cli) secretsFromFiles(flags []string) (func(name string) (string, error), error) {
	values, err := c.readSecretFlags(flags)
	return func(name string) (string, error) {
		if value, ok := values[name]; ok {
			return value, nil
		}
		return "", fmt.Errorf("secret %s is not set: add --secret %[1]s=FILE", name)
	}, err
}
