// Command fairlead-demo implements `fairlead demo`. It starts a few nodes and the servers they
// connect to.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/fairlead-io/fairlead/demo"
	"github.com/fairlead-io/fairlead/demo/options"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "fairlead:", err)
		os.Exit(1)
	}
}

func run() error {
	o := demo.Options{Out: os.Stdout}
	flags := pflag.NewFlagSet(options.Program, pflag.ContinueOnError)
	flags.StringVar(&o.Binary, "binary", "", "fairlead binary to run the nodes with")
	o.Flags(flags)
	if err := flags.Parse(os.Args[1:]); err != nil {
		if errors.Is(err, pflag.ErrHelp) {
			return nil
		}
		return err
	}
	if o.Binary == "" || o.Adapters == "" {
		return errors.New("--binary or --adapters is missing; start the demo with `fairlead demo`")
	}
	ignoreNodeSettings()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := demo.Run(ctx, o)
	if errors.Is(err, context.Canceled) {
		return errors.New("interrupted")
	}
	return err
}

// ignoreNodeSettings removes variables such as FAIRLEAD_LISTEN__HTTP. They are meant for a real node,
// and would override the files of the demo's nodes.
func ignoreNodeSettings() {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if strings.HasPrefix(name, "FAIRLEAD_") && strings.Contains(name, "__") || name == "FAIRLEAD_DEPLOY" {
			_ = os.Unsetenv(name)
		}
	}
}
