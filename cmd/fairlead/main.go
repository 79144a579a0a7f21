// Command fairlead runs a node (fairlead run) and provides the client commands that manage a
// cluster through any of its nodes. See docs/reference/cli.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // windows of failback, also where the machine has no time zones
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// The first signal starts a graceful shutdown. Default signal handling is then restored, so
	// that a second signal terminates the process immediately.
	context.AfterFunc(ctx, stop)
	code := underServiceManager(ctx, osEnvironment(), func(ctx context.Context, env environment) int {
		return report(env.err, run(ctx, os.Args[1:], env))
	})
	stop()
	os.Exit(code)
}

// run executes a command line. The returned error determines the exit status.
func run(ctx context.Context, args []string, env environment) error {
	c := &cli{env: env}
	root := newRootCommand(c)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	c.stopProgress()
	_, explained := errors.AsType[*usageError](err)
	if err != nil && !c.started && !explained {
		// The command did not run, so the error is about a flag, an argument or a command name.
		err = &usageError{fmt.Errorf("%w\nusage: %s", err, cmd.UseLine())}
	}
	if usage := (*usageError)(nil); errors.As(err, &usage) {
		return fmt.Errorf("%w\nfor help, run `%s --help`", err, cmd.CommandPath())
	}
	return c.explainOlderNode(ctx, err)
}
