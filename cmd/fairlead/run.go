package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/fairlead-io/fairlead/internal/lib/jobobject"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/guardian"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
)

// stopTimeout is the default for --stop-timeout. It is twice a host's default drain time, and
// less than the 90 s after which systemd kills the process.
const stopTimeout = time.Minute

// daemon is the part of a node that this command uses.
type daemon interface {
	Start(ctx context.Context) error
	// Done is closed when the node has stopped for any reason. Err then returns the reason.
	Done() <-chan struct{}
	Err() error
	// Answer returns once the node has proved responsive; see node.Answer.
	Answer()
	Stop(ctx context.Context) error
}

// attachments are the external resources that a node gets: the link to its guardian and the lock
// on its data directory.
type attachments struct {
	// Link is nil without a guardian. The methods of a nil Link do nothing.
	Link *guardian.Link
	Lock *datadir.Lock
	// AwaitDeploy and Debug are as in node.Config.
	AwaitDeploy bool
	Debug       processes.Debug
	// DevDir is the application's directory under fairlead dev, which must not page anyone.
	DevDir string
	// ReadDevFiles is node.Config.ReadApplication.
	ReadDevFiles func() ([]config.Part, []string, error)
}

// nodeFactory creates a node from its configuration. Tests supply a fake.
type nodeFactory func(*config.Node, *slog.Logger, attachments) (daemon, error)

// runFlags are the flags of `run` that are not node file keys.
type runFlags struct {
	file        string
	stopTimeout time.Duration
	noGuardian  bool
}

func newRunCommand(c *cli, newNode nodeFactory) *cobra.Command {
	var f runFlags
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run a node in the foreground",
		Long: `Run a node until it receives SIGTERM or SIGINT. It then drains: it finishes in-flight work and hands
its hosts to other nodes. A second signal stops it immediately, which also loses no messages.

On Linux, this process is the node's guardian and runs the node as a child process. If the child
crashes or hangs, the guardian kills its remaining processes, tells the other nodes that they can
take over immediately, and restarts it.

You can set any node file key with a flag or an environment variable. For example, node.name is
--node.name or FAIRLEAD_NODE__NAME. Flags override the environment, which overrides the file.`,
		Example: "  fairlead run -c /etc/fairlead/node.yaml\n  fairlead run -c node.yaml --log.level debug",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.stopTimeout <= 0 {
				return &usageError{fmt.Errorf("invalid --stop-timeout %s: must be positive", f.stopTimeout)}
			}
			if guardian.Supported && !f.noGuardian && c.env.getenv(guardian.LinkEnv) == "" {
				return c.guard(cmd, f)
			}
			return c.runRuntime(cmd, f, newNode)
		},
	}
	cmd.Flags().StringVarP(&f.file, "config", "c", "", "node file (default: use the default for every key)")
	cmd.Flags().DurationVar(&f.stopTimeout, "stop-timeout", stopTimeout, "maximum time to drain after a signal")
	cmd.Flags().BoolVar(&f.noGuardian, "no-guardian", false, "run the node in this process, for debugging; if it crashes, other nodes must wait for its lease to expire")
	must(cmd.MarkFlagFilename("config", "yaml", "yml", "toml", "json"))
	must(config.AddFlags(cmd.Flags()))
	return cmd
}

// runRuntime runs the node in this process, attached to its guardian if it has one.
func (c *cli) runRuntime(cmd *cobra.Command, f runFlags, newNode nodeFactory) (err error) {
	paceCollector(c.env.getenv)
	if err := jobobject.ContainSelf(); err != nil {
		return fmt.Errorf("tie child processes to the node: %w", err)
	}
	link, err := guardian.Attach(c.env.getenv)
	if err != nil {
		return err
	}
	defer link.Close()
	defer func() {
		if exitCode(err) == exitInvalid {
			link.Refuse()
		}
	}()
	beats := startHeartbeat(link)
	defer beats.stop()
	cfg, log, err := c.loadNodeConfig(cmd.Flags(), f.file)
	if err != nil {
		return err
	}
	if !hasAdapters(cfg.Node.AdapterDirs) {
		log.Warn("no adapters are installed: run `"+installHint()+"` and restart the node, or set node.adapter_dirs", "looked_in", cfg.Node.AdapterDirs)
	}
	lock, err := lockDataDir(cmd.Context(), cfg, log)
	if err != nil && cmd.Context().Err() != nil {
		log.Info("interrupted while waiting for the data directory", "reason", err)
		return nil
	}
	if err != nil {
		return err
	}
	defer lock.Close()
	if storeLedgerName(cfg) {
		if cfg, log, err = c.loadNodeConfig(cmd.Flags(), f.file); err != nil {
			return err
		}
	}
	for _, w := range cfg.Warnings {
		log.Warn("configuration warning", "finding", w.String())
	}
	n, err := newNode(cfg, log, attachments{Link: link, Lock: lock})
	if err != nil {
		return fmt.Errorf("set up node %s: %w", cfg.Node.Name, err)
	}
	err = runNode(cmd.Context(), n, beats, f.stopTimeout, log)
	if errors.Is(err, errNotStarted) {
		err = errors.Join(awaitAddresses(cmd.Context(), cfg.Listen), err)
	}
	return err
}

// hasAdapters reports whether dirs contain an adapter binary. `go install` installs only the node.
func hasAdapters(dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		found, err := filepath.Glob(filepath.Join(dir, handler.Prefix+"*"))
		return err == nil && len(found) > 0
	})
}

// lockWait limits the wait for leftover processes of an earlier run to release the data
// directory. They exit within milliseconds if they exit at all. After a timeout, the guardian
// retries.
const lockWait = 30 * time.Second

func lockDataDir(ctx context.Context, cfg *config.Node, log *slog.Logger) (*datadir.Lock, error) {
	if err := datadir.RefuseSMB(cfg.Node.DataDir); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, lockWait)
	defer cancel()
	return datadir.Open(ctx, cfg.Node.DataDir, datadir.WithLog(log))
}

// heartbeatInterval is the heartbeat interval. It is well below the guardian's hang timeout.
const heartbeatInterval = 500 * time.Millisecond

// heartbeat sends heartbeats to the guardian. They show that this process is running and, once the
// node has started, that it is responsive. The methods of a nil *heartbeat do nothing.
type heartbeat struct {
	link   *guardian.Link
	probe  atomic.Pointer[func()]
	cancel context.CancelFunc
	task   sync.WaitGroup
}

// startHeartbeat starts the heartbeats. It returns nil if there is no guardian.
func startHeartbeat(link *guardian.Link) *heartbeat {
	if link == nil {
		return nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	b := &heartbeat{link: link, cancel: cancel}
	b.task.Go(func() {
		tick := time.NewTicker(heartbeatInterval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				if probe := b.probe.Load(); probe != nil {
					(*probe)() // blocks if the node hangs, which stops the heartbeats
				}
				link.Beat()
			case <-ctx.Done():
				return
			}
		}
	})
	return b
}

// ready tells the guardian that the node is serving. Later heartbeats require probe to return.
func (b *heartbeat) ready(probe func()) {
	if b != nil {
		b.probe.Store(&probe)
		b.link.Ready()
	}
}

func (b *heartbeat) stop() {
	if b != nil {
		b.cancel()
		b.task.Wait()
	}
}

// loadNodeConfig loads the node file with its environment and flag overrides, and creates the logger.
func (c *cli) loadNodeConfig(flags *pflag.FlagSet, file string) (*config.Node, *slog.Logger, error) {
	cfg, err := config.LoadNode(file, config.WithEnvironment(os.Environ), config.WithFlags(flags), config.WithAdapterDirs(c.adapterDirs(nil)))
	if err != nil {
		return nil, nil, err
	}
	log, _, err := telemetry.NewLogger(c.env.err, telemetry.LogOptions{
		Level: cfg.Log.Level, Format: cfg.Log.Format, Node: cfg.Node.Name,
	})
	if err != nil {
		return nil, nil, &usageError{err}
	}
	return cfg, log, nil
}

var errNotStarted = errors.New("start node")

// runNode starts the node and waits until it stops or ctx is canceled. It then shuts the node
// down within timeout. It returns nil only for a requested shutdown.
func runNode(ctx context.Context, n daemon, b *heartbeat, timeout time.Duration, log *slog.Logger) error {
	err := n.Start(ctx)
	if err == nil {
		b.ready(n.Answer)
		log.Info("node started", "version", buildVersion().Version)
		select {
		case <-ctx.Done():
			log.Info("draining; send a second signal to stop immediately", "longest", timeout)
		case <-n.Done():
			if err = n.Err(); err == nil {
				err = errors.New("the node stopped unexpectedly")
			}
		}
	} else if ctx.Err() != nil {
		err = nil // interrupted while starting
	} else {
		err = fmt.Errorf("%w: %w", errNotStarted, err)
	}
	// ctx may already be canceled, so shutdown gets its own timeout.
	stopCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	if stopErr := n.Stop(stopCtx); stopErr != nil {
		err = errors.Join(err, fmt.Errorf("stop node: %w", stopErr))
	}
	if err == nil {
		log.Info("node stopped")
	}
	return err
}
