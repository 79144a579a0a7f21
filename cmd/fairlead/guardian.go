package main

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/floatingip"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/guardian"
	"github.com/fairlead-io/fairlead/runtime/node/credentials"
)

// stopReserve is the maximum time that a node needs to shut down after draining.
const stopReserve = 20 * time.Second

// guard runs this process as the node's guardian. It validates the configuration before starting
// anything.
func (c *cli) guard(cmd *cobra.Command, f runFlags) error {
	debug.SetTraceback("crash") // a panic must exit by signal; its default status 2 means invalid configuration
	cfg, log, err := c.loadNodeConfig(cmd.Flags(), f.file)
	if err != nil {
		return err
	}
	log = log.With("component", "guardian")
	notifier := &guardian.Notifier{}
	if _, err := credentials.ClusterTLS(cfg); err != nil && !cfg.IsEnrolling() {
		return &usageError{err} // restarting would not help
	}
	refresh := func() { refreshTLS(notifier, cfg, log) }
	stop := startTLSReload(cmd.Context(), refresh, cfg)
	defer stop()
	code, err := guardian.Run(cmd.Context(), guardian.Config{
		Node: cfg.Node.Name, StopLimit: f.stopTimeout + stopReserve, Log: log,
		Exited:  func(pid int) { floatingip.Sweep(cfg.Node.DataDir, pid, log) },
		Prepare: notifier.Prepare, Starting: refresh,
	})
	if err != nil {
		return fmt.Errorf("guardian of node %s: %w", cfg.Node.Name, err)
	}
	if code != exitOK {
		return &statusError{code}
	}
	return nil
}

// tlsReloadInterval is how often the guardian reloads the certificate, which can be renewed while the
// runtime is running.
const tlsReloadInterval = time.Minute

// enrollPollInterval is how often the guardian checks whether an empty node has its first certificate.
const enrollPollInterval = 250 * time.Millisecond

// startTLSReload keeps the notifier's certificate current until stop is called.
func startTLSReload(ctx context.Context, refresh func(), cfg *config.Node) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var task sync.WaitGroup
	task.Go(func() {
		for cfg.IsEnrolling() {
			if !pause.For(ctx, enrollPollInterval) {
				return
			}
		}
		refresh()
		pause.Every(ctx, tlsReloadInterval, refresh)
	})
	return func() { cancel(); task.Wait() }
}

// refreshTLS loads the certificate that a newly started runtime would use.
func refreshTLS(m *guardian.Notifier, cfg *config.Node, log *slog.Logger) {
	if cfg.IsEnrolling() {
		return
	}
	secured, err := credentials.ClusterTLS(cfg)
	if err != nil {
		log.Warn("cannot reload the certificate; keeping the previous one", "error", err)
		return
	}
	m.SetTLS(secured)
}
