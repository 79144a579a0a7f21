// Package host runs one host on this node: one process per adapter, which the host restarts
// with back-off and supplies with the lease.
//
// The package implements the restart policy on this node. A handler that ends is restarted
// at once, then with growing delays. If it ends more often than RestartPolicy allows, the
// host reports once that it has failed here, so that its owner can move it. The host never
// starts a process beside one that could not be killed, ends in bounded time, and reports a
// process that remains (ErrSurvives). The processes of all hosts start through one Gate, as
// fast as the node can bear. Stalled reports locations without progress; whether another
// node can reach their source, the host does not know.
//
// Update opens and closes single endpoints of a running process, if its adapter supports that.
//
// Package ownership decides when a host may run, placement where, and exchange which items
// move.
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
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// A handler that has ended is restarted after firstBackoff. The delay doubles each time
	// up to longestBackoff, and starts over after a run of steadyAfter.
	firstBackoff   = 200 * time.Millisecond
	longestBackoff = 30 * time.Second
	steadyAfter    = time.Minute
	// launchTimeout bounds one start, until the endpoints are ready.
	launchTimeout = 30 * time.Second
	// predecessorEvery and survivorEvery are how often a handler looks whether a process is
	// gone that it waits for. The second look kills the process again.
	predecessorEvery = 200 * time.Millisecond
	survivorEvery    = 2 * time.Second
	// stopTimeout bounds the end of a handler without work in progress.
	stopTimeout = 5 * time.Second
	// endWithin bounds Kill as a whole: a launch under way, and then twice the time that a
	// killed process may take to end.
	endWithin = 10 * time.Second
)

// ErrSurvives is returned by Stop and Kill while a process of the host still exists after
// SIGKILL. The text has the process's PID and state. See Survivors.
var ErrSurvives = handler.ErrSurvives

// Process is a running handler.
type Process interface {
	exchange.Link
	// Renew tells the process the lease's new deadline.
	Renew(deadline bootclock.Time)
	// Rejected returns the endpoints that cannot work as configured.
	Rejected() []*adapterpb.EndpointState
	// Followers returns the send ports that accept messages whose content is still growing.
	Followers() []string
	// Stop drains and ends the process within ctx; Kill ends it at once. Both return when
	// neither the process nor a descendant exists, or in bounded time with ErrSurvives. Kill
	// may be called again to check again.
	Stop(ctx context.Context) error
	Kill() error
	// Err returns why the process ended.
	Err() error
	PID() int
}

// Lease is the node's right to act.
type Lease interface {
	Deadline() bootclock.Time
	Extended() <-chan struct{}
}

// Endpoint is a receive location or a send port of a host. The plan, the host and the start of
// the process share this description.
type Endpoint struct {
	Name string
	// Receive means a receive location.
	Receive bool
	// Properties are those of the deployment, with references in them.
	Properties map[string]any
	// Source is the identity of a location's source, if the deployment names one.
	Source string
	// Destination is where a port delivers: see exchange.PortLimits.
	Destination uint64
	// PollEvery is the interval between the listings of a location; 0: the exchange orders each.
	PollEvery   time.Duration
	MaxInFlight int
	Rate        float64 // of sends, per second; 0: no limit
	Ordered     bool
	// Paused reports whether a location takes nothing at a time; nil for ports.
	Paused func(time.Time) bool
	// Fingerprint changes whenever the endpoint has to be reopened; see Host.Update.
	Fingerprint string
}

// Handler is one adapter of the host, with its endpoints.
type Handler struct {
	Adapter   string
	Endpoints []Endpoint
	// Start starts the process with the given endpoints. receive is called with all its messages,
	// in order.
	Start func(ctx context.Context, endpoints []Endpoint, receive func(*adapterpb.FromAdapter)) (Process, error)
	// Resolve describes an endpoint to a process that is already running. Nil: the handler's
	// endpoints cannot be updated.
	Resolve func(ctx context.Context, e Endpoint) (*adapterpb.Endpoint, error)
	// Predecessor, if not nil, returns an error while an earlier process of the same endpoints
	// exists: none is started beside it. It is called often and must not block.
	Predecessor func() error

	// Launch is used if Start is nil.
	//
	// Deprecated: Use Start.
	Launch func(ctx context.Context, receive func(*adapterpb.FromAdapter)) (Process, error)
	// Locations are additional receive locations.
	//
	// Deprecated: Use Endpoints.
	Locations []string
	// Ports are additional send ports.
	//
	// Deprecated: Use Endpoints.
	Ports []Port
}

// Config configures a Host.
type Config struct {
	Name     string
	Handlers []Handler
	// Exchange receives the locations' messages; nil for a host without locations.
	Exchange *exchange.Exchange
	Ports    *exchange.Ports
	Lease    Lease
	// Gate limits concurrent starts. Nil: processes start at once.
	Gate *Gate
	// First gives the host precedence at the gate, because it was running on this node until
	// now, or because other hosts send through it.
	First bool
	// Restart is the policy by which the host fails here.
	Restart RestartPolicy
	// Failed is called with a sentence for operators when the host has failed here: a
	// handler ended (crashed, hung, could not be launched) more often than Restart allows,
	// or left a process that cannot be killed. It is called at most once, from a goroutine
	// of the host, and must neither block nor call Stop or Kill. Afterwards the host waits
	// two seconds before it restarts the handler, so that its owner can stop the host and
	// move it to another node. If no other node can take over, the host continues with
	// growing delays. Nil: the host always continues.
	Failed func(reason string)
	// StallAfter is how long a location's source may be unreachable before Stalled reports
	// the location. Default 1 minute, the time of a server's restart.
	StallAfter time.Duration
	// PollStallAfter is the same limit for a location that does not finish a listing.
	// Default 6 minutes: an adapter is told to give up a listing after 5, so only an
	// unresponsive one takes longer.
	PollStallAfter time.Duration
	Log            *slog.Logger
}

// RestartPolicy allows a handler to end Max times Within a period.
type RestartPolicy struct {
	// Max is how often the handler may end and be restarted on this node.
	Max int
	// Within is the length of the period before each end of the handler. 0 means the default
	// policy: one restart in 15 minutes.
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
	// entering ends when no further process may start.
	entering       context.Context
	cancelEntering context.CancelFunc // ends entering
	once           sync.Once
	failed         sync.Once
	progress       *progress
	restart        atomic.Pointer[RestartPolicy]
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
	h.entering, h.cancelEntering = context.WithCancel(ctx)
	for _, spec := range cfg.Handlers {
		r := &runner{h: h, spec: spec.withDeprecated(), log: cfg.Log.With("host", cfg.Name, "adapter", spec.Adapter), state: "starting", retry: make(chan struct{}, 1)}
		r.endpoints = r.spec.Endpoints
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

// Stop drains and ends the handlers within ctx, then kills the remaining ones like Kill. The
// exchange should have finished the host's items before. Sends in flight are answered first,
// whichever node they come from, so that none is left in doubt.
func (h *Host) Stop(ctx context.Context) error {
	h.once.Do(func() { close(h.draining); h.cancelEntering() })
	select {
	case <-h.done:
	case <-ctx.Done():
	}
	return h.Kill()
}

// Kill ends the handlers at once and returns when their processes are gone, or with
// ErrSurvives in bounded time: usually two seconds, never much more than ten. It may be
// called during and after Stop, and repeatedly: each call checks again.
func (h *Host) Kill() error {
	h.cancel()
	t := time.NewTimer(endWithin)
	defer t.Stop()
	select {
	case <-h.done:
	case <-t.C:
		return fmt.Errorf("host %s: %w: its handlers have not ended %v after they were told to",
			h.cfg.Name, ErrSurvives, endWithin)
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

// Survivor is a process that still exists although it was killed.
type Survivor struct {
	Adapter string
	// Err says which process it is; mostly a [handler.SurvivesError].
	Err error
	// Kill kills the process once more, and returns nil when it is gone, or an error in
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

// Remaining returns what Stop or Kill has left: the survivors, and the processes of which it
// is not known whether they have ended.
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

// fail reports once that the host has failed here.
func (h *Host) fail(reason string) (told bool) {
	if h.cfg.Failed == nil {
		return false
	}
	h.failed.Do(func() {
		told = true
		h.cfg.Failed(reason)
	})
	return told
}

// Retry starts at once the handlers that wait to be started again: what they ended of may be
// mended.
func (h *Host) Retry() {
	for _, r := range h.runners {
		select {
		case r.retry <- struct{}{}:
		default:
		}
	}
}

// Stalled returns the locations without progress for too long, by name; see
// Config.StallAfter. It omits locations whose handler is down.
func (h *Host) Stalled(now time.Time) []Stall { return h.progress.stalled(now) }

// Listing returns since when locations are in a listing without progress.
func (h *Host) Listing(now time.Time) map[string]time.Time {
	since := map[string]time.Time{}
	for _, s := range h.progress.stalledFor(now, 0, 0) {
		if s.Polling {
			since[s.Location] = s.Since
		}
	}
	return since
}

// End is when and why a process of a handler ended.
type End struct {
	At     time.Time
	Reason string
}

// HandlerState describes the state of a handler.
type HandlerState struct {
	Adapter, State, Error string
	PID, Restarts         int
	// LastEnd is the latest end of a process that was not ordered; zero: there was none.
	LastEnd End
	// Waiting: the handler waits at the Gate.
	Waiting bool
}

// States returns the handlers' states, by adapter.
func (h *Host) States() []HandlerState {
	states := make([]HandlerState, len(h.runners))
	for i, r := range h.runners {
		states[i] = r.snapshot()
	}
	slices.SortFunc(states, func(a, b HandlerState) int { return strings.Compare(a.Adapter, b.Adapter) })
	return states
}
