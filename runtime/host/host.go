// Package host runs one host on this node. It runs one process per adapter, restarts it with
// backoff, and keeps its lease deadline up to date.
//
// The package implements the local restart policy. A handler that exits is restarted with
// exponential backoff. If it exits more often than RestartPolicy allows, the host reports, once,
// that it has failed on this node, so that its owner can move it. The host never starts a
// process while its predecessor is still alive. It stops in bounded time and reports any process
// that remains (ErrSurvives). All hosts start their processes through one Gate, as fast as the
// node can handle. Stalled reports locations that are making no progress; the host does not know
// whether another node could reach their source.
//
// An exit with messages in flight is charged to them; see package crashes. It counts against the
// policy only once all of them have been retried without a crash, or if the process keeps exiting.
//
// Update opens and closes individual endpoints of a running process, if its adapter supports that.
//
// Package ownership decides when a host may run, package placement decides where, and package
// exchange decides which items move.
package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/internal/crashes"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// A handler that exits is restarted after minBackoff. The delay doubles each time up to
	// maxBackoff, and resets once the handler has run for steadyAfter.
	minBackoff  = 200 * time.Millisecond
	maxBackoff  = 30 * time.Second
	steadyAfter = time.Minute
	// crashLoopAfter is how many consecutive exits make a crash loop, if they also exceed the policy.
	crashLoopAfter = 5
	// launchTimeout is the default of Config.StartTimeout.
	launchTimeout = 30 * time.Second
	// predecessorCheckInterval and survivorCheckInterval are how often a handler checks whether
	// a process that it is waiting for is gone. Each survivor check also kills the process
	// again.
	predecessorCheckInterval = 200 * time.Millisecond
	survivorCheckInterval    = 2 * time.Second
	// stopTimeout is the time allowed for an idle handler to stop.
	stopTimeout = 5 * time.Second
	// killTimeout is the overall timeout for Kill. It covers a launch in progress plus twice the
	// time that a killed process may take to exit.
	killTimeout = 10 * time.Second
)

// ErrSurvives is returned by Stop and Kill while a process of the host still exists after
// SIGKILL. The text has the process's PID and state. See Survivors.
var ErrSurvives = handler.ErrSurvives

// Process is a running handler.
type Process interface {
	exchange.Link
	// Renew sends the process a new lease deadline.
	Renew(deadline bootclock.Time)
	// Ready returns the adapter's reply to Configure. The caller must not modify it.
	Ready() *adapterpb.Ready
	// Stop drains and stops the process within ctx. Kill kills it immediately. Both return once
	// neither the process nor any descendant exists, or with ErrSurvives after a bounded time.
	// Calling Kill again rechecks.
	Stop(ctx context.Context) error
	Kill() error
	// Err returns the reason why the process exited.
	Err() error
	PID() int
}

// Lease is the node's right to act.
type Lease interface {
	Deadline() bootclock.Time
	Extended() <-chan struct{}
}

// Endpoint is a receive location or send port of a host. The same description is used for
// planning, running the host, and starting the process.
type Endpoint struct {
	Name string
	// Receive is true for a receive location.
	Receive bool
	// Properties come from the deployment, with references unresolved.
	Properties map[string]any
	// Source is the identity of a location's source, if the deployment names one.
	Source string
	// Destination is where a port delivers: see exchange.PortLimits.
	Destination uint64
	// PollEvery is the interval between a location's listings. If it is 0, the exchange requests
	// each listing.
	PollEvery   time.Duration
	MaxInFlight int
	Rate        float64 // sends per second; 0 means no limit
	Ordered     bool
	// HoldsClaims means that the endpoint reads or writes the content of claim checks.
	HoldsClaims bool
	// Paused reports whether a location is paused at the given time. It is nil for ports.
	Paused func(time.Time) bool
	// Fingerprint changes whenever the endpoint has to be reopened; see Host.Update.
	Fingerprint string
	// ExplicitReads keeps a pushed source from reading an item before it offers it. The host sets it
	// after a crash, because it can charge a crash only to an item that it knows.
	ExplicitReads bool
}

// Handler is one adapter of the host, with its endpoints.
type Handler struct {
	Adapter   string
	Endpoints []Endpoint
	// Start starts the process with the given endpoints. receive is called with all its messages,
	// in order.
	Start func(ctx context.Context, endpoints []Endpoint, receive func(*adapterpb.FromAdapter)) (Process, error)
	// Resolve builds the description of an endpoint for a process that is already running. If it
	// is nil, the handler's endpoints cannot be updated.
	Resolve func(ctx context.Context, e Endpoint) (*adapterpb.Endpoint, error)
	// Admit, if not nil, returns an error if an endpoint must not open yet. A process starts without
	// such endpoints, and they are retried through Resolve, which must apply the same check.
	Admit func(ctx context.Context, e Endpoint) error
	// Predecessor, if not nil, returns an error while an earlier process for the same endpoints
	// still exists. No process is started until it returns nil. It is called often and must not
	// block.
	Predecessor func() error
}

// Config configures a Host.
type Config struct {
	Name     string
	Handlers []Handler
	// Exchange receives the locations' messages; nil for a host without locations.
	Exchange *exchange.Exchange
	Ports    *exchange.Ports
	Lease    Lease
	// Gate limits concurrent starts. If it is nil, processes start immediately.
	Gate *Gate
	// First gives the host priority at the gate, because it was already running on this node or
	// because other hosts send through it.
	First bool
	// StartTimeout is the time allowed for a process to start and open its endpoints. Exceeding it
	// counts against Restart. Default 30 seconds.
	StartTimeout time.Duration
	// Precondition, if not nil, returns an error while no process may start and no endpoint may open.
	// The wait counts against neither StartTimeout nor Restart.
	Precondition func(context.Context) error
	// Restart determines when the host counts as failed on this node.
	Restart RestartPolicy
	// Failed is called with a message for operators when the host has failed on this node. That
	// happens when a handler crashes, hangs or fails to launch more often than Restart allows,
	// or leaves a process that cannot be killed. Failed is called at most once, from one of the
	// host's goroutines, and must not block or call Stop or Kill. The host then waits two
	// seconds before it restarts the handler, so that its owner can stop the host and move it to
	// another node. If no other node can take over, or if Failed is nil, the host keeps
	// restarting the handler with backoff.
	Failed func(reason string)
	// Exited, if not nil, is called with the cause of every unplanned exit. It must not block.
	Exited func(cause error)
	// StallAfter is how long a location's source may be unreachable before Stalled reports the
	// location. Default 1 minute, which allows for a server restart.
	StallAfter time.Duration
	// PollStallAfter is the same limit for a location that does not finish a listing. Default 6
	// minutes: adapters are told to abandon a listing after 5, so only an unresponsive one takes
	// longer.
	PollStallAfter time.Duration
	Log            *slog.Logger
}

// RestartPolicy limits how often a handler may be restarted on one node.
type RestartPolicy struct {
	// Max is the number of restarts allowed within the window.
	Max int
	// Within is the length of the sliding window. If it is 0, the default policy of one restart
	// in 15 minutes applies.
	Within time.Duration
}

var defaultRestart = RestartPolicy{Max: 1, Within: 15 * time.Minute}

// Host is a running host.
type Host struct {
	cfg      Config
	runners  []*runner
	ctx      context.Context
	cancel   context.CancelFunc
	draining chan struct{}
	// entering is canceled once no more processes may start.
	entering       context.Context
	cancelEntering context.CancelFunc // cancels entering
	once           sync.Once
	failed         sync.Once
	progress       *progress
	warnings       warnings
	restart        atomic.Pointer[RestartPolicy]
	startLimit     atomic.Int64
	tasks          sync.WaitGroup
	done           chan struct{} // closed when all tasks have ended
}

// Start starts the host's handlers in the background.
func Start(cfg Config) *Host {
	ctx, cancel := context.WithCancel(context.Background())
	h := &Host{
		cfg: cfg, ctx: ctx, cancel: cancel,
		draining: make(chan struct{}), done: make(chan struct{}),
		progress: newProgress(cmp.Or(cfg.StallAfter, time.Minute), cmp.Or(cfg.PollStallAfter, 6*time.Minute)),
	}
	h.SetRestartPolicy(cfg.Restart)
	h.SetStartTimeout(cfg.StartTimeout)
	h.entering, h.cancelEntering = context.WithCancel(ctx)
	for _, spec := range cfg.Handlers {
		r := &runner{h: h, spec: spec, log: cfg.Log.With("host", cfg.Name, "adapter", spec.Adapter), state: "starting", retry: make(chan struct{}, 1)}
		r.endpoints = r.spec.Endpoints
		r.crashes = crashes.NewTracker()
		h.runners = append(h.runners, r)
		h.tasks.Go(r.loop)
	}
	go func() { // ends with the handlers
		defer close(h.done)
		h.tasks.Wait()
	}()
	return h
}

// SetRestartPolicy replaces Config.Restart.
func (h *Host) SetRestartPolicy(p RestartPolicy) {
	if p.Within <= 0 {
		p = defaultRestart
	}
	h.restart.Store(&p)
}

// Stop drains and stops the handlers within ctx, and then kills any that remain. The exchange
// should already have finished the host's items. Sends in flight, from any node, complete first
// so that none is left in doubt.
func (h *Host) Stop(ctx context.Context) error {
	h.once.Do(func() { close(h.draining); h.cancelEntering() })
	select {
	case <-h.done:
	case <-ctx.Done():
	}
	return h.Kill()
}

// Kill kills the handlers immediately and returns when their processes are gone. Otherwise it
// returns ErrSurvives, usually after two seconds and never much more than ten. It may be called
// during and after Stop. Each call rechecks.
func (h *Host) Kill() error {
	h.cancel()
	t := time.NewTimer(killTimeout)
	defer t.Stop()
	select {
	case <-h.done:
	case <-t.C:
		return fmt.Errorf("host %s: a process %w: handlers are still running after %v",
			h.cfg.Name, ErrSurvives, killTimeout)
	}
	left := make(chan error, len(h.runners))
	for _, r := range h.runners {
		go func() { left <- r.checkSurvivor() }()
	}
	var err error
	for range h.runners {
		err = errors.Join(err, <-left)
	}
	if err != nil {
		return fmt.Errorf("host %s: %w", h.cfg.Name, err)
	}
	return nil
}

// Survivor is a process that still exists after SIGKILL.
type Survivor struct {
	Adapter string
	// Err identifies the process. It is usually a [handler.SurvivesError].
	Err error
	// Kill kills the process again. It returns nil once the process is gone, or an error after a
	// bounded time.
	Kill func() error
}

// Survivors returns the processes that were killed and still exist.
func (h *Host) Survivors() (all []Survivor) {
	for _, r := range h.runners {
		r.mu.Lock()
		if r.killSurvivor != nil {
			all = append(all, Survivor{Adapter: r.spec.Adapter, Err: r.survivor, Kill: r.checkSurvivor})
		}
		r.mu.Unlock()
	}
	return all
}

// Remaining returns the processes left after Stop or Kill: the survivors, and any that are not
// known to have exited.
func (h *Host) Remaining() []Survivor {
	all := h.Survivors()
	for _, r := range h.runners {
		r.mu.Lock()
		if r.state != "stopped" && r.killSurvivor == nil {
			all = append(all, Survivor{Adapter: r.spec.Adapter, Err: ErrSurvives, Kill: h.Kill})
		}
		r.mu.Unlock()
	}
	return all
}

// fail reports that the host has failed on this node. Only the first call has an effect.
func (h *Host) fail(reason string) (reported bool) {
	if h.cfg.Failed == nil {
		return false
	}
	h.failed.Do(func() {
		reported = true
		h.cfg.Failed(reason)
	})
	return reported
}

// Retry immediately restarts the handlers that are in backoff, because the cause of their
// failure may have been fixed.
func (h *Host) Retry() {
	for _, r := range h.runners {
		select {
		case r.retry <- struct{}{}:
		default:
		}
	}
}

// Stalled returns the locations that have made no progress for too long, sorted by name; see
// Config.StallAfter. It omits locations whose handler is down.
func (h *Host) Stalled(now time.Time) []Stall { return h.progress.stalled(now) }

// Listing returns the time of the last progress for each location that is in the middle of a
// listing.
func (h *Host) Listing(now time.Time) map[string]time.Time {
	since := map[string]time.Time{}
	for _, s := range h.progress.stalledFor(now, 0, 0) {
		if s.Polling {
			since[s.Location] = s.Since
		}
	}
	return since
}

// End records when and why a handler's process exited.
type End struct {
	At     time.Time
	Reason string
}

// HandlerState describes the state of a handler.
type HandlerState struct {
	Adapter, State, Error string
	PID, Restarts         int
	// LastEnd is the most recent unexpected exit, or zero if there was none.
	LastEnd End
	// Failure is set from when the handler exceeds its restart policy until a process has run for a minute.
	Failure string
	// CrashLoop means that processes start but keep exiting, so the state running is unlikely to last.
	CrashLoop bool
	// Proven means that one of the handler's processes has run for a minute.
	Proven bool
	// Waiting means that the handler is waiting at the Gate.
	Waiting bool
}

// States returns the handlers' states, sorted by adapter.
func (h *Host) States() []HandlerState {
	states := make([]HandlerState, len(h.runners))
	for i, r := range h.runners {
		states[i] = r.snapshot()
	}
	slices.SortFunc(states, func(a, b HandlerState) int { return strings.Compare(a.Adapter, b.Adapter) })
	return states
}

// Process returns the running process of an adapter, or nil.
func (h *Host) Process(adapter string) Process {
	for _, r := range h.runners {
		if open := r.current(); r.spec.Adapter == adapter && open != nil {
			return open.p
		}
	}
	return nil
}
