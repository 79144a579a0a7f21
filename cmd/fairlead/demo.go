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
		Short: "Three nodes move files and mails while their owner is killed; ends with a verdict",
		Long: `Starts three nodes on loopback, an FTP server, a POP3 server and a JetStream broker,
and generates traffic. The owner is hurt twice and moved once. At the end what
went in is compared with what came out.

Exit status 0 only if nothing was lost or doubled.`,
		Args: cobra.NoArgs,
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
				return errors.New("no adapters in " + o.Adapters + ": build them with `make`, or give their folder with --adapters")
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
			return c.env.become(program, args)
		},
	}
	o.Flags(cmd.Flags())
	return cmd
}

func hasDemoAdapters(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "fairlead-adapter-ftp"))
	return err == nil
}

// demoProgram finds the demo's program: beside the adapters, beside this binary, or where the shell
// looks for programs.
func (c *cli) demoProgram(adapters string) (string, error) {
	for _, dir := range append([]string{adapters, filepath.Dir(c.env.executable)}, c.adapterDirs(nil)...) {
		if program, err := exec.LookPath(filepath.Join(dir, options.Program)); err == nil {
			return filepath.Abs(program)
		}
	}
	program, err := exec.LookPath(options.Program)
	if err != nil {
		return "", fmt.Errorf("the demo is a program of its own, %s, which is not here: build it with `make`, or with `go install github.com/fairlead-io/fairlead/cmd/%s`", options.Program, options.Program)
	}
	return program, nil
}
