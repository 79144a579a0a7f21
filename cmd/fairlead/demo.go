package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/fairlead-io/fairlead/demo/options"
)

func newDemoCommand(c *cli) *cobra.Command {
	o := options.Options{}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a failover demo on this machine",
		Long: `Start three nodes on loopback with an FTP server, a POP3 server and a JetStream broker, and generate
traffic. The demo makes the owner node fail twice and moves the host once. At the end it compares
the input with the output.

The exit status is 0 only if no message was lost or duplicated.`,
		Example: "  fairlead demo\n  fairlead demo --nodes 5 --items 1000",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Adapters == "" {
				o.Adapters = filepath.Join(filepath.Dir(c.env.executable), "adapters")
				for _, dir := range c.adapterDirs(nil) {
					if hasDemoAdapters(dir) {
						o.Adapters = dir
						break
					}
				}
			}
			if !hasDemoAdapters(o.Adapters) {
				return errors.New("no adapters in " + o.Adapters + ": run `" + installHint() + "`, or specify their directory with --adapters")
			}
			program, err := c.demoProgram(o.Adapters)
			if err != nil {
				return err
			}
			args := []string{options.Program, "--binary", c.env.executable, "--adapters", o.Adapters}
			// Not Visit: cobra returns a new flag set, which has no record of the flags that were set.
			cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
				if f.Changed && f.Name != "adapters" {
					args = append(args, "--"+f.Name+"="+f.Value.String())
				}
			})
			return c.env.execProgram(program, args)
		},
	}
	o.Flags(cmd.Flags())
	return cmd
}

func hasDemoAdapters(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "fairlead-adapter-ftp"))
	return err == nil
}

// demoProgram looks for the demo binary next to the adapters, next to this binary, and in $PATH.
func (c *cli) demoProgram(adapters string) (string, error) {
	for _, dir := range append([]string{adapters, filepath.Dir(c.env.executable)}, c.adapterDirs(nil)...) {
		if program, err := exec.LookPath(filepath.Join(dir, options.Program)); err == nil {
			return filepath.Abs(program)
		}
	}
	program, err := exec.LookPath(options.Program)
	if err != nil {
		return "", fmt.Errorf("cannot find the demo program %s: run `%s`", options.Program, installHint())
	}
	return program, nil
}
