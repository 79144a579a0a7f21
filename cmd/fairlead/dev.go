package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/authoring/devmode"
	"github.com/fairlead-io/fairlead/internal/lib/jobobject"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
)

func newDevCommand(c *cli) *cobra.Command {
	app := localApp{reloads: true}
	var console, debugged string
	cmd := &cobra.Command{
		Use:   "dev [FILE|DIR]...",
		Short: "Run an application on this machine and reload it on save",
		Long: `Run an application (default: the current directory) on a local node, without a node file or root.
Each message is printed, and each saved change is deployed. An invalid change leaves the previous
version running. Adapters in ./adapters are reloaded when you rebuild them.

Other commands in the application's directory connect to this node, unless you have selected another
node or one is installed on this machine. 'fairlead deploy' connects to it only with its address.

Relative paths start at the application's directory instead of base_directory. Those of file endpoints are
created, and polled four times a second unless they have a cron schedule. Except on macOS, a closed file in
such a directory is picked up after 2 seconds instead of 30, unless the location sets a wait or a done file.

Endpoints are real: delivered items are removed from their sources. The node's history, secrets,
open batches and embedded queues are kept in .fairlead in the application's directory. The next run
delivers waiting messages with its own files and values. To discard them, delete that directory
while dev is stopped. Any user of this machine can control the node through the console's address.`,
		Example: "  fairlead dev\n  fairlead dev orders --values orders/values/test.yaml --secret supplier=password.txt",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := app.locate(c, args); err != nil {
				return err
			}
			return c.runDev(cmd.Context(), &app, console, debugged)
		},
	}
	app.flags(cmd)
	cmd.Flags().StringVar(&console, "listen", "", "loopback `address` of the web console (default: "+devmode.DefaultConsole+", or a free port)")
	cmd.Flags().StringVar(&debugged, "debug", "", "let a debugger stop this `adapter` or step plugin: print its process IDs and lift its timeouts")
	return cmd
}

func (c *cli) runDev(ctx context.Context, app *localApp, console, debugged string) (err error) {
	printLine := devmode.Printer(c.printDevLine).Serialized()
	debug, err := devmode.Debugging(debugged, app.adapters, printLine)
	if err != nil {
		return &usageError{err}
	}
	var reading sync.Mutex // c remembers the files that it has skipped
	readForWorkbench := func() ([]config.Part, []string, error) {
		reading.Lock()
		defer reading.Unlock()
		parts, _, err := c.readParts(app.paths, app.over.values)
		return parts, app.overrides(devmode.Unpin), err
	}
	session := devmode.Session{Dir: app.dir, Print: printLine, Load: func(set ...string) (*config.Merged, error) {
		reading.Lock()
		defer reading.Unlock()
		d, err := app.read(c, set...)
		if err != nil {
			return nil, err
		}
		return d.merged, nil
	}}
	if session.Secrets, err = c.readSecretFlags(app.secrets); err != nil {
		return err
	}
	if _, err := session.Load(); err != nil { // no edit would fix a wrong flag
		return err
	}
	if err := jobobject.ContainSelf(); err != nil {
		return fmt.Errorf("tie child processes to the node: %w", err)
	}
	w, err := devmode.Open(ctx, devmode.Options{Dir: app.absDir, Console: console, AdapterDirs: app.adapters, CommandDir: app.commandDir})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	log, _, err := telemetry.NewLogger(w.Log, telemetry.LogOptions{Level: w.Node.Log.Level, Format: "text", Node: w.Node.Node.Name})
	if err != nil {
		return err
	}
	if session.Client, err = api.Dial("unix:" + w.Node.Listen.Socket); err != nil {
		return err
	}
	defer session.Client.Close()
	// The previous run's deployment may have another environment's values, so it must not start.
	n, err := newNode(w.Node, log, attachments{Lock: w.Lock, AwaitDeploy: true, Debug: debug, DevDir: app.absDir, ReadDevFiles: readForWorkbench})
	if err != nil {
		return fmt.Errorf("set up the node: %w", err)
	}
	session.LoadedAdapters = n.LoadedAdapters
	logFile, _ := filepath.Rel(app.absDir, w.Log.Name()) // both are absolute
	c.warnf("Console:  http://%s", w.Node.Listen.HTTP)
	c.warnf("CLI:      export %s=%q", addressEnv, "unix:"+w.Node.Listen.Socket)
	c.warnf("Log:      %s", filepath.Join(app.dir, logFile))
	c.warnf("Adapters: %s", strings.Join(app.adapters, ", "))
	c.warnf("Press Ctrl+C to stop. History, batches and embedded queues are kept in %s.", filepath.Join(app.dir, filepath.Dir(logFile)))
	c.warnf("")
	tasks, ctx := errgroup.WithContext(ctx)
	tasks.Go(func() error { return runNode(ctx, n, nil, stopTimeout, log) })
	tasks.Go(func() error { return session.Run(ctx) })
	return tasks.Wait()
}

var devStyles = map[string]style{
	devmode.Deployed: command, devmode.Reloaded: command, devmode.Watching: command, devmode.Debug: command,
	devmode.Delivered: good, devmode.Resolved: good,
	devmode.Skipped: warn, devmode.Retrying: warn, devmode.Warning: warn, devmode.Suspended: bad, devmode.Error: bad,
}

func (c *cli) printDevLine(l devmode.Line) {
	if c.output == "yaml" {
		_ = c.write([]byte("---\n"))
	}
	// Messages keep moving even if the terminal is gone.
	_ = c.print(l, func(p *page) {
		fmt.Fprintf(p, "%s  %s  %s\n", p.paint(dim, l.At.Format(time.TimeOnly)), p.paint(devStyles[l.Kind], fmt.Sprintf("%-9s", l.Kind)), sanitize(l.Text))
	})
}
