// Package pipeline runs the processing steps of a receive location or send port.
//
// A [Runner] owns the plugin processes, and a [Chain] is the steps of one endpoint. Each step
// finishes with the whole message, or all of its parts, before the next step starts. So when a
// caller gets a [Result], every step has accepted everything in it. Large content and long lists
// of parts stay on disk.
package pipeline

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Process is a running plugin. *handler.Prepared implements it.
type Process interface {
	Steps() adapterpb.StepsClient
	// Done is closed when the process has exited.
	Done() <-chan struct{}
	// Close stops the process and its descendants.
	Close() error
}

// Config configures a Runner.
type Config struct {
	// PluginOf returns the name of the plugin that provides a step.
	PluginOf func(step string) (string, error)
	// Extracts reports whether a step can set the properties custom.NAME. If it is nil, none does.
	Extracts func(step string) bool
	// Pure reports whether a step declares that it is pure. If it is nil, none does.
	Pure func(step string) bool
	// Launch starts a plugin. ctx applies only to the launch.
	Launch func(ctx context.Context, plugin string) (Process, error)
	// CommandDir is the only directory from which steps may run programs.
	CommandDir string
	// OpenTimeout limits the first attempt to open a step; the default is 30 seconds. Callers that
	// make only one attempt should set MaxOpenTimeout.
	OpenTimeout time.Duration
}

// Runner starts one process per plugin when it is first needed, and again after it has exited.
// Safe for concurrent use.
type Runner struct {
	cfg    Config
	lastID atomic.Uint64
	// launching is held during a launch, and isolating while a message runs in processes of its own.
	launching, isolating chan struct{}

	mu        sync.Mutex
	processes map[string]Process
	isolated  *Runner
	closed    bool
}

var errClosed = errors.New("the steps have been stopped")

// NewRunner returns a Runner without processes. Call Close when done.
func NewRunner(cfg Config) *Runner {
	cfg.OpenTimeout = cmp.Or(cfg.OpenTimeout, defaultOpenTimeout)
	return &Runner{cfg: cfg, launching: make(chan struct{}, 1), isolating: make(chan struct{}, 1), processes: map[string]Process{}}
}

// Close stops all processes. Calls in progress fail.
func (r *Runner) Close() error {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	return r.Restart()
}

// Restart stops the running processes, so that the next message uses rebuilt binaries. Messages
// that are being processed start over.
func (r *Runner) Restart() error {
	r.mu.Lock()
	processes, isolated := r.processes, r.isolated
	r.processes = map[string]Process{}
	r.mu.Unlock()
	var errs []error
	for _, p := range processes {
		errs = append(errs, p.Close())
	}
	if isolated != nil {
		errs = append(errs, isolated.Close())
	}
	return errors.Join(errs...)
}

func (r *Runner) isClosed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.closed
}

// process returns the running process that provides a step.
func (r *Runner) process(ctx context.Context, step string) (Process, error) {
	plugin, err := r.cfg.PluginOf(step)
	if err != nil {
		return nil, err
	}
	if err := acquire(ctx, r.launching); err != nil {
		return nil, err
	}
	defer release(r.launching)
	r.mu.Lock()
	p, closed := r.processes[plugin], r.closed
	r.mu.Unlock()
	switch {
	case closed:
		return nil, errClosed
	case p != nil && !exited(p):
		return p, nil
	case p != nil:
		_ = p.Close() // frees its resources; the handler package logs a failure
	}
	if p, err = r.cfg.Launch(ctx, plugin); err != nil {
		return nil, err
	}
	r.mu.Lock()
	if closed = r.closed; !closed {
		r.processes[plugin] = p
	}
	r.mu.Unlock()
	if closed {
		return nil, errors.Join(errClosed, p.Close())
	}
	return p, nil
}

// isolate calls run with a Runner whose processes serve nothing else.
func (r *Runner) isolate(ctx context.Context, run func(*Runner) error) error {
	if err := acquire(ctx, r.isolating); err != nil {
		return err
	}
	defer release(r.isolating)
	cfg := r.cfg
	cfg.OpenTimeout = MaxOpenTimeout
	own := NewRunner(cfg)
	defer own.Close()
	r.mu.Lock()
	closed := r.closed
	r.isolated = own
	r.mu.Unlock()
	if closed {
		return errClosed
	}
	return run(own)
}

func exited(p Process) bool {
	select {
	case <-p.Done():
		return true
	default:
		return false
	}
}

func acquire(ctx context.Context, lock chan<- struct{}) error {
	select {
	case lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func release(lock <-chan struct{}) { <-lock }
