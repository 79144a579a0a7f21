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
	// Binary as returned by Scan, without Err.
	Binary Binary
	// Host and Node are the names that the adapter is told.
	Host, Node string
	// Cluster is the cluster's ID, Epoch the epoch of the group's ownership.
	Cluster string
	Epoch   uint64
	// Endpoints are this handler's endpoints. Their properties contain resolved secrets, so
	// they are only sent over the process's private connection.
	Endpoints []*adapterpb.Endpoint
	// RuntimeDir is the parent of the process's private socket directory. If it is empty, or
	// too long for a socket's path, the system's temporary directory is used.
	RuntimeDir string
	// Inherit has the files that the process gets as descriptors 3 and up, such as the lock
	// of the data directory. Start does not close them. Ignored on Windows.
	Inherit []*os.File
	// Env has variables, as NAME=VALUE, that the process gets besides the usual ones. Nothing
	// secret belongs there.
	Env []string
	// Log receives the process's log, with the names of adapter and host. Nil discards the
	// log.
	Log *slog.Logger
	// Lease returns the node's current deadline. It is called several times a second and
	// must not block. The process is killed shortly before the deadline, and at once if the
	// deadline has passed. Required.
	Lease func() bootclock.Time
	// Receive is called with every message of the adapter except Ready, Drained and Pong:
	// from one goroutine, in order, after Ready (so possibly a little before Start returns)
	// and until Done is closed. While Receive runs, no further message is read, which slows
	// the adapter down. Receive may call Send (see there), Renew and Kill, but not Stop.
	// Required.
	Receive func(*adapterpb.FromAdapter)
	// Memory is the most memory in bytes that the process may take; 0: no limit. A process that
	// takes more is killed with ErrMemory. A Go program is told to collect its garbage before.
	Memory int64
	// KillWithin is how long the process may still exist after SIGKILL before it is reported
	// as ErrSurvives. 0 means the constant KillWithin, 2 s.
	KillWithin time.Duration
	// Prepared, if set, replaces the launch of a new process, provided that the prepared
	// process is alive and has the same binary. Start consumes or closes it in any case.
	Prepared *Prepared

	// times and killFuncs are replaced in tests; zero fields get the defaults.
	times     times
	killFuncs killFuncs
	// described: nobody asks the process for its schemas.
	described bool
}

// times are a handler's time-outs.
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
	// leaseMargin is how long before the end of the lease the process is killed, so that it
	// is gone when the lease ends.
	leaseMargin = 100 * time.Millisecond
	// leaseCheckEvery bounds the time between two checks of the lease: timers do not count
	// the time for which a machine is suspended.
	leaseCheckEvery = 250 * time.Millisecond
	// contentQueue and controlQueue are the lengths of the two send queues. The exchange holds what
	// is in them anyway.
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
	answer  *adapterpb.Ready      // what ready has received
	isReady atomic.Bool
	// receiving is set while Receive runs. lastPong is the time of the adapter's last answer
	// to a ping, plus the time spent in Receive since (nanoseconds since origin).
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

	mu    sync.Mutex
	cause error // why the runtime killed the process, if it did
	err   error // how the process ended; set before done is closed
}

// Start launches the process, verifies that its description is the one Scan found,
// configures it, and returns when the process is Ready. ctx bounds the start only. The error
// says what is wrong with the binary or how the process ended; no process remains after an
// error, unless it is ErrSurvives. Endpoints that the adapter refuses cause no error: see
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
		name: b.Name, path: b.Path, sha256: b.SHA256, base: s.RuntimeDir, inherit: s.Inherit, env: s.Env,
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
	s.times = s.times.orDefault()
	if s.KillWithin <= 0 {
		s.KillWithin = KillWithin
	}
	return nil
}

// identify verifies that the process describes itself as the binary did in Scan: the file
// may have been replaced since.
func identify(ctx context.Context, inst *instance, b Binary) error {
	d, err := inst.describe(ctx)
	if err != nil {
		return err
	}
	if err := checkDescription(b.Name, b.Path, d); err != nil {
		return err
	}
	if d.GetVersion() != b.Version {
		return fmt.Errorf("adapter %s: %s says it is version %s, but was found as %s: scan again",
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
		return nil, inst.callError(ctx, "open its stream", err)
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
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Configure{Configure: &adapterpb.Configure{
		Host: h.spec.Host, Node: h.spec.Node, Cluster: h.spec.Cluster, Epoch: h.spec.Epoch, Endpoints: h.spec.Endpoints,
	}}}
}

// awaitReady waits for the adapter's answer to Configure, the first message of the send
// loop.
func (h *Handler) awaitReady(ctx context.Context) error {
	if n := proto.Size(h.configuration()); n > protocol.MaxMessageBytes {
		return fmt.Errorf("adapter %s: configuration of %d bytes is over the limit of %d: spread the endpoints over hosts",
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
		return reasonf(ErrStartTimeout, "adapter %s (pid %d) was configured but not ready after %v",
			h.spec.Binary.Name, h.PID(), h.spec.times.ready)
	}
}

// startError returns the process's own exit, or that the process survives, rather than err.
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

// Rejected returns the endpoints that the adapter cannot use as configured, with reasons.
// All other endpoints run.
func (h *Handler) Rejected() []*adapterpb.EndpointState { return h.answer.GetRejected() }

// Followers returns the send ports that accept messages whose content is still growing.
func (h *Handler) Followers() []string { return h.answer.GetFollowers() }

// Stagers returns the send ports that can stage a message and publish it later.
func (h *Handler) Stagers() []string { return h.answer.GetStagers() }

// Ready returns the adapter's answer to Configure. The caller must not change it.
func (h *Handler) Ready() *adapterpb.Ready { return h.answer }

// PID returns the process's ID, for display only: the system may reuse it once Done is
// closed.
func (h *Handler) PID() int { return h.inst.proc.pid() }

// Done is closed when the process has been reaped, Receive has got all its messages, and no
// descendant is left; or, with ErrSurvives, when a process still exists KillWithin after
// SIGKILL.
func (h *Handler) Done() <-chan struct{} { return h.done }

// Err is nil until Done is closed, and never nil afterwards: ErrStopped after Stop or Kill,
// ErrLeaseEnded, ErrNotAnswering, or an *ExitError if the process ended by itself; a
// *SurvivesError, whatever the reason, if the process still exists.
func (h *Handler) Err() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.err
}
