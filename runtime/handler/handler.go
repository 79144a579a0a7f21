package handler

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Spec describes the handler to start.
type Spec struct {
	// Binary is a result of Scan whose Err is nil.
	Binary Binary
	// Host and Node are the names passed to the adapter.
	Host, Node string
	// Cluster is the cluster's ID, Epoch the epoch of the group's ownership.
	Cluster string
	Epoch   uint64
	// Endpoints are this handler's endpoints. Their properties contain resolved secrets, so
	// they are only sent over the process's private connection.
	Endpoints []*adapterpb.Endpoint
	// Listeners are the host's deployed locations of the adapter, or nil if it does not listen.
	Listeners *adapterpb.Listeners
	// RuntimeDir is the parent of the process's private socket directory. If it is empty, or
	// too long for a socket's path, the system's temporary directory is used.
	RuntimeDir string
	// Inherit lists the files that the process inherits as descriptors 3 and up, such as the
	// data directory's lock. Start does not close them. Ignored on Windows.
	Inherit []*os.File
	// Env lists additional environment variables as NAME=VALUE. It must not contain secrets.
	Env []string
	// Log receives the process's log records, tagged with the adapter and host. If it is nil,
	// they are discarded.
	Log *slog.Logger
	// Lease returns the node's current lease deadline. It is called several times a second and
	// must not block. The process is killed shortly before the deadline, or immediately if the
	// deadline has passed. Required.
	Lease func() bootclock.Time
	// Receive is called with every message from the adapter except Ready, Drained and Pong.
	// Calls are made in order from one goroutine, starting after Ready (possibly just before
	// Start returns) and ending when Done is closed. No further message is read while Receive
	// runs, which applies backpressure to the adapter. Receive may call Renew, Kill and Send
	// (see its restrictions), but not Stop. Required.
	Receive func(*adapterpb.FromAdapter)
	// Memory is the process's memory limit in bytes, or 0 for no limit. A process that exceeds
	// it is killed with ErrMemory. GOMEMLIMIT is set so that a Go program collects garbage
	// first.
	Memory int64
	// StartTimeout, if set, replaces the default limits for the handshake and for becoming ready.
	StartTimeout time.Duration
	// KillWithin is how long the process may exist after SIGKILL before it is reported as
	// ErrSurvives. It defaults to the constant KillWithin (2 s).
	KillWithin time.Duration
	// Prepared, if set, is used instead of launching a new process, provided that it is alive
	// and runs the same binary. Start always either consumes or closes it.
	Prepared *Prepared
	// Debug lets a debugger stop the process: it need not answer pings, and its copy of the lease is
	// extended. Only the runtime then enforces the lease, so Debug is not safe in a cluster.
	Debug bool

	// times and killFuncs are replaced in tests; zero fields get the defaults.
	times     times
	killFuncs killFuncs
	// described means that the process will not be asked for its schemas.
	described bool
}

// times holds a handler's timeouts.
type times struct {
	start, ready, pingEvery, pongWithin time.Duration
}

func (t times) orDefault() times {
	set := func(d *time.Duration, v time.Duration) {
		if *d == 0 {
			*d = v
		}
	}
	set(&t.start, StartTimeout)
	set(&t.ready, 30*time.Second)
	set(&t.pingEvery, 5*time.Second)
	set(&t.pongWithin, 15*time.Second)
	return t
}

const (
	// leaseMargin is how long before the lease expires the process is killed, so that it is gone
	// by then.
	leaseMargin = 100 * time.Millisecond
	// leaseCheckInterval is the longest time between two lease checks. Polling is needed because
	// timers do not advance while the machine is suspended.
	leaseCheckInterval = 250 * time.Millisecond
	// contentQueue and controlQueue are the lengths of the two send queues. Long queues cost
	// little, because the exchange holds the queued data in memory anyway.
	contentQueue = 1024
	controlQueue = 8192
)

// Handler is a running adapter process that has reported Ready. Safe for concurrent use.
type Handler struct {
	spec   Spec
	log    *slog.Logger
	inst   *instance
	stream adapterpb.Adapter_RunClient
	cancel context.CancelFunc

	// content queues messages that may be large, control all others; see Send.
	content, control chan *adapterpb.ToAdapter
	// lease and ping are the latest values to send, ahead of the queues; wake signals a new
	// one.
	lease, ping atomic.Int64
	wake        chan struct{}

	ready   chan *adapterpb.Ready // receives once
	answer  *adapterpb.Ready      // the value received from ready
	isReady atomic.Bool
	// receiving is set while Receive runs. lastPong is the time of the adapter's last pong plus
	// the time spent in Receive since then, in nanoseconds since origin.
	receiving atomic.Bool
	lastPong  atomic.Int64

	endStream chan struct{} // closed by Stop: send the queued messages, then end the stream
	drained   chan struct{} // closed by the receiver at the first Drained
	recvDone  chan struct{} // closed when the stream has ended
	gone      chan struct{} // closed when the process has been reaped
	done      chan struct{} // closed when the cleanup is complete
	loops     sync.WaitGroup
	stopping  atomic.Bool
	streamErr error // valid after recvDone

	warnMetrics sync.Once

	mu    sync.Mutex
	cause error // why the runtime killed the process, if it did
	err   error // why the process exited; set before done is closed
	// metrics is replaced by each Pong.
	metrics []*adapterpb.Metric
}

// Start launches the process, verifies that its description matches the one found by Scan,
// configures it, and returns when it is Ready. ctx applies only to startup. The error explains
// what is wrong with the binary or why the process exited. No process remains after an error
// other than ErrSurvives. Endpoints that the adapter rejects do not cause an error; see
// Rejected.
func Start(ctx context.Context, s Spec) (*Handler, error) {
	err := s.prepare()
	if err != nil {
		return nil, errors.Join(err, s.Prepared.Close())
	}
	inst := s.Prepared.take(ctx, s)
	if inst == nil {
		s.described = true
		if inst, err = s.launch(ctx); err != nil {
			return nil, err
		}
	}
	h, err := open(inst, s)
	if err != nil {
		return nil, inst.discard(err)
	}
	if err := h.awaitReady(ctx); err != nil {
		h.end(err)
		<-h.done // bounded: see supervise
		return nil, h.startError(err)
	}
	return h, nil
}

// launch starts a process of the binary and verifies its description.
func (s *Spec) launch(ctx context.Context) (*instance, error) {
	b := s.Binary
	inst, err := launch(ctx, launchSpec{
		name: b.Name, path: b.Path, copyPath: b.Copy, sha256: b.SHA256,
		base: s.RuntimeDir, inherit: s.Inherit, env: b.withIdentityEnv(s.Env),
		log: s.Log, timeout: s.times.start, kill: s.KillWithin, killFuncs: s.killFuncs, described: s.described,
	})
	if err != nil {
		return nil, err
	}
	if err := identify(ctx, inst, b); err != nil {
		return nil, inst.discard(err)
	}
	return inst, nil
}

func (s *Spec) prepare() error {
	if s.Lease == nil || s.Receive == nil {
		return errors.New("handler: Lease and Receive are required")
	}
	if err := s.Binary.pin(); err != nil {
		return err
	}
	if s.Lease().Sub(bootclock.Now()) <= leaseMargin {
		return fmt.Errorf("adapter %s: not started: %w", s.Binary.Name, ErrLeaseEnded)
	}
	if err := s.limitMemory(); err != nil {
		return err
	}
	s.Log = orDiscard(s.Log).With("adapter", s.Binary.Name, "host", s.Host)
	if s.StartTimeout > 0 {
		s.times.start, s.times.ready = s.StartTimeout, s.StartTimeout
	}
	s.times = s.times.orDefault()
	if s.Debug {
		s.times.pongWithin = protocol.DebugTimeout
	}
	if s.KillWithin <= 0 {
		s.KillWithin = KillWithin
	}
	return nil
}

// identify verifies that the process's description matches the one found by Scan, because the
// file may have been replaced since.
func identify(ctx context.Context, inst *instance, b Binary) error {
	d, err := inst.describe(ctx)
	if err != nil {
		return err
	}
	if err := checkDescription(b.Name, b.Path, d); err != nil {
		return err
	}
	if d.GetVersion() != b.Version {
		return fmt.Errorf("adapter %s: %s reports version %s, but was version %s when it was loaded; restart the node to use the new version",
			b.Name, b.Path, d.GetVersion(), b.Version)
	}
	return nil
}

// open opens the stream and starts the handler's goroutines. supervise cleans up after them.
func open(inst *instance, s Spec) (*Handler, error) {
	ctx, cancel := context.WithCancel(context.Background())
	stream, err := inst.adapter.Run(ctx)
	if err != nil {
		cancel()
		return nil, inst.callError(ctx, "open stream", err)
	}
	h := &Handler{
		spec: s, log: s.Log, inst: inst, stream: stream, cancel: cancel,
		content:   make(chan *adapterpb.ToAdapter, contentQueue),
		control:   make(chan *adapterpb.ToAdapter, controlQueue),
		wake:      make(chan struct{}, 1),
		ready:     make(chan *adapterpb.Ready, 1),
		endStream: make(chan struct{}),
		drained:   make(chan struct{}),
		recvDone:  make(chan struct{}),
		gone:      make(chan struct{}),
		done:      make(chan struct{}),
	}
	h.Renew(s.Lease())
	h.loops.Go(h.sendLoop)
	h.loops.Go(h.watch)
	go h.receiveLoop()
	go h.supervise()
	return h, nil
}

func (h *Handler) configuration() *adapterpb.ToAdapter {
	var endpoints []*adapterpb.Endpoint
	for _, e := range h.spec.Endpoints {
		endpoints = append(endpoints, h.spec.Binary.completeEndpoint(e))
	}
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Configure{Configure: &adapterpb.Configure{
		Host: h.spec.Host, Node: h.spec.Node, Cluster: h.spec.Cluster, Epoch: h.spec.Epoch, Endpoints: endpoints,
		TruncatedListings: true, UnstableKeys: true, Records: true, Listeners: h.spec.Listeners, Debug: h.spec.Debug,
	}}}
}

// awaitReady waits for the adapter's reply to Configure, which is the first message that the
// send loop sends.
func (h *Handler) awaitReady(ctx context.Context) error {
	if n := proto.Size(h.configuration()); n > protocol.MaxMessageBytes {
		return fmt.Errorf("adapter %s: configuration is %d bytes, over the limit of %d; split the endpoints across several hosts",
			h.spec.Binary.Name, n, protocol.MaxMessageBytes)
	}
	t := time.NewTimer(h.spec.times.ready)
	defer t.Stop()
	select {
	case h.answer = <-h.ready:
		return nil
	case <-h.done:
		return h.Err()
	case <-ctx.Done():
		return fmt.Errorf("adapter %s: start: %w", h.spec.Binary.Name, ctx.Err())
	case <-t.C:
		return reasonf(ErrStartTimeout, "adapter %s (pid %d) did not become ready within %v of being configured",
			h.spec.Binary.Name, h.PID(), h.spec.times.ready)
	}
}

// startError prefers the process's own exit error, or ErrSurvives, to err.
func (h *Handler) startError(err error) error {
	end := h.Err()
	var exit *ExitError
	if errors.As(end, &exit) {
		return exit
	}
	if errors.Is(end, ErrSurvives) {
		return end
	}
	return err
}

// Ready returns the adapter's reply to Configure. The caller must not modify it.
func (h *Handler) Ready() *adapterpb.Ready { return h.answer }

// PID returns the process's ID, for display only: the system may reuse it once Done is
// closed.
func (h *Handler) PID() int { return h.inst.proc.pid() }

// Done is closed once the process has been reaped, all its messages have been passed to Receive,
// and no descendant remains. It is also closed, with ErrSurvives, if a process still exists
// KillWithin after SIGKILL.
func (h *Handler) Done() <-chan struct{} { return h.done }

// Err returns nil until Done is closed, and the reason for the exit afterward: ErrStopped after
// Stop or Kill, ErrLeaseEnded, ErrNotAnswering, or an *ExitError if the process exited on its
// own. If the process still exists, the error is a *SurvivesError regardless of the reason.
func (h *Handler) Err() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.err
}
