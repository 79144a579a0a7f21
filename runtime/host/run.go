package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/internal/crashes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// runner runs and restarts the process of one handler.
type runner struct {
	h    *Host
	spec Handler
	log  *slog.Logger
	// retry interrupts a backoff. It has capacity 1.
	retry   chan struct{}
	crashes *crashes.Tracker
	// explicitReads is set after a crash; see Endpoint.ExplicitReads.
	explicitReads atomic.Bool
	proven        atomic.Bool // see HandlerState

	// Only loop uses these. The counts start over when a process has run for steadyAfter.
	exits    int           // of processes that ran
	window   restartWindow // omits the exits that are blamed on a message
	failures int           // likewise

	mu sync.Mutex
	// endpoints are used for the next process. open tracks those of the running process, and is
	// nil if there is none.
	endpoints []Endpoint
	open      *openEndpoints
	state     string // starting, running, failed or stopped
	err       string
	pid       int
	restarts  int
	lastEnd   End
	waiting   bool // at the gate
	// failed and crashLoop are HandlerState's Failure and CrashLoop.
	failed    string
	crashLoop bool
	// killSurvivor kills a process that has survived SIGKILL again, and returns nil once it is
	// gone. It is nil if there is no such process. survivor is the latest error about that
	// process.
	killSurvivor func() error
	survivor     error
}

// loop restarts the process whenever it exits, until the host stops.
func (r *runner) loop() {
	defer r.set("stopped", nil, 0)
	if !r.awaitPredecessor() {
		return
	}
	for {
		if !r.h.awaitPrecondition(r.h.entering, func(err error) { r.set("starting", err, 0) }) {
			return
		}
		begun, err := r.enter()
		if err != nil {
			return // the host is stopping
		}
		link, err := r.runProcess(begun)
		if r.stopping() {
			return
		}
		if errors.Is(err, errPrecondition) {
			r.pause(preconditionInterval)
			continue
		}
		wait := r.handleExit(link, err)
		r.log.Error("handler exited; restarting", "error", err, "again_in", wait)
		if !r.pause(wait) || !r.awaitSurvivor() {
			return
		}
		r.mu.Lock()
		r.restarts++
		r.mu.Unlock()
	}
}

// handleExit charges an unplanned exit to the messages in flight, or else to the host. It returns the
// delay before the restart. link is nil if the process did not start.
func (r *runner) handleExit(link *crashes.Link, err error) time.Duration {
	r.set("failed", err, 0)
	r.recordExit(time.Now(), err)
	exit, exited := errors.AsType[*handler.ExitError](err)
	ran := link != nil || exited
	if ran && r.h.cfg.Exited != nil {
		r.h.cfg.Exited(err)
	}
	nodeAtFault := errors.Is(err, handler.ErrLeaseEnded) || errors.Is(err, ErrSurvives)
	if !ran || nodeAtFault {
		return r.countExit(err)
	}
	r.exits++
	// Explicit reads are slower, and a small item is an unlikely reason for a single kill.
	crashed := exited && !exit.Killed()
	r.explicitReads.Store(crashed || r.exits > 1)
	if link != nil && r.crashes.Charge(link, err) {
		return minBackoff
	}
	return r.countExit(err)
}

// countExit applies the restart policy to an exit, and returns the delay before a restart.
func (r *runner) countExit(err error) time.Duration {
	wait := backoff(r.failures)
	r.failures++
	ends := 0
	r.window.policy = *r.h.restart.Load()
	if !errors.Is(err, handler.ErrLeaseEnded) { // an expired lease is the node's failure, not the handler's
		ends = r.window.ended(time.Now())
	}
	reason := r.failure(r.window.policy, ends, err)
	if reason == "" {
		return wait
	}
	r.setFailure(reason)
	if r.h.fail(reason) {
		return max(wait, releaseDelay)
	}
	return wait
}

func (r *runner) setFailure(reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed = reason
	r.crashLoop = r.exits >= crashLoopAfter
}

// failure returns the reason why the host has failed on this node, or "". ends is the number of
// handler exits in the policy's window, and err is the cause of the last one.
func (r *runner) failure(p RestartPolicy, ends int, err error) string {
	switch {
	case errors.Is(err, ErrSurvives):
		return fmt.Sprintf("handler %s: %v", r.spec.Adapter, err)
	case ends > p.Max:
		times := fmt.Sprintf("%d times", ends)
		if ends == 1 {
			times = "once"
		}
		return fmt.Sprintf("handler %s exited %s within %v (restart limit: %d); last error: %v",
			r.spec.Adapter, times, p.Within, p.Max, err)
	}
	return ""
}

// pause waits for d. It returns false if the host is stopping.
func (r *runner) pause(d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select { // drop a Retry that predates this backoff
	case <-r.retry:
	default:
	}
	select {
	case <-r.h.ctx.Done():
	case <-r.h.draining:
	case <-r.retry:
	case <-t.C:
	}
	return !r.stopping()
}

// awaitPredecessor waits until no earlier process for the endpoints remains. It returns false if
// the host is stopping.
func (r *runner) awaitPredecessor() bool {
	for r.spec.Predecessor != nil {
		err := r.spec.Predecessor()
		if err == nil {
			r.set("starting", nil, 0)
			break
		}
		r.set("starting", fmt.Errorf("waiting for an earlier process to exit: %w", err), 0)
		if !r.pause(predecessorCheckInterval) {
			return false
		}
	}
	return !r.stopping()
}

// awaitSurvivor waits for a process that could not be killed to exit, because its replacement
// must not run alongside it. It returns false if the host is stopping.
func (r *runner) awaitSurvivor() bool {
	for r.checkSurvivor() != nil {
		if !r.pause(survivorCheckInterval) {
			return false
		}
	}
	return !r.stopping()
}

func (r *runner) stopping() bool {
	select {
	case <-r.h.draining:
		return true
	case <-r.h.ctx.Done():
		return true
	default:
		return false
	}
}

// noteSurvivor stores a process that could not be killed, if err reports one.
func (r *runner) noteSurvivor(err error, again func() error) {
	if errors.Is(err, ErrSurvives) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.killSurvivor, r.survivor, r.err = again, err, err.Error()
	}
}

// checkSurvivor kills a remaining process again, and returns an error if it still exists.
func (r *runner) checkSurvivor() error {
	r.mu.Lock()
	again := r.killSurvivor
	r.mu.Unlock()
	if again == nil {
		return nil
	}
	err := again()
	r.mu.Lock()
	defer r.mu.Unlock()
	if errors.Is(err, ErrSurvives) {
		r.survivor = err
		return err
	}
	r.killSurvivor, r.survivor = nil, nil
	return nil
}

// runProcess runs one process until it exits, and returns the reason. It calls begun once the
// start has succeeded or failed. The link is nil if it has failed.
func (r *runner) runProcess(begun func()) (*crashes.Link, error) {
	defer begun()
	timeout := r.h.startTimeout()
	launch, cancel := context.WithTimeout(r.h.ctx, timeout)
	defer cancel()
	// Hold back the process's messages until it is attached.
	attached, failed := make(chan struct{}), make(chan struct{})
	r.mu.Lock()
	endpoints := slices.Clone(r.endpoints)
	r.mu.Unlock()
	for i := range endpoints {
		endpoints[i].ExplicitReads = r.explicitReads.Load()
	}
	endpoints, deferred, refusal := r.admit(launch, endpoints)
	var open *openEndpoints
	p, err := r.spec.Start(launch, endpoints, func(m *adapterpb.FromAdapter) {
		select { // only one of these channels is ever closed
		case <-attached:
			open.receive(m)
		case <-failed:
		}
	})
	if err != nil {
		close(failed)
		if s := (*handler.SurvivesError)(nil); errors.As(err, &s) {
			r.noteSurvivor(err, s.Again)
		}
		if errors.Is(launch.Err(), context.DeadlineExceeded) {
			return nil, fmt.Errorf("did not start within %v (start_timeout): %w", timeout, err)
		}
		return nil, err
	}
	// An adapter notices an unmount only if it saw the mount when it opened its endpoints.
	if r.h.precondition(r.h.entering) != nil {
		close(failed)
		return nil, cmp.Or(r.kill(p), errPrecondition)
	}
	open = attachEndpoints(r, p, endpoints)
	close(attached)
	begun()
	defer open.detach()
	if refusal != nil && !open.reconfigurable { // only a new process can open the endpoints
		return nil, cmp.Or(r.kill(p), refusal)
	}
	for _, e := range deferred {
		open.open(e)
	}
	r.setOpen(open)
	defer r.setOpen(nil)
	r.set("running", nil, p.PID())
	r.log.Info("handler started", "pid", p.PID())
	return open.link, r.supervise(p, open.link)
}

// admit separates the endpoints that a process can start with from those that must wait, so that one
// endpoint does not keep the others from running. refusal is the error for the first that must wait.
func (r *runner) admit(ctx context.Context, all []Endpoint) (admitted, deferred []Endpoint, refusal error) {
	if r.spec.Admit == nil {
		return all, nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, r.h.startTimeout()/2) // leave time for the launch
	defer cancel()
	for _, e := range all {
		if err := r.spec.Admit(ctx, e); err != nil {
			deferred = append(deferred, e)
			refusal = cmp.Or(refusal, fmt.Errorf("endpoint %s: %w", e.Name, err))
			continue
		}
		admitted = append(admitted, e)
	}
	return admitted, deferred, refusal
}

// current returns the endpoints of the running process, or nil.
func (r *runner) current() *openEndpoints {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.open
}

func (r *runner) setOpen(open *openEndpoints) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open = open
}

// enter waits at the gate. begun releases the gate's slot.
func (r *runner) enter() (begun func(), err error) {
	if r.h.cfg.Gate == nil {
		return func() {}, nil
	}
	r.mu.Lock()
	r.waiting = true
	first := r.h.cfg.First || r.restarts > 0
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.waiting = false
	}()
	return r.h.cfg.Gate.Enter(r.h.entering, first)
}

// supervise renews the process's lease until the process exits or must be stopped.
func (r *runner) supervise(p Process, link *crashes.Link) error {
	steady := time.NewTimer(steadyAfter)
	defer steady.Stop()
	for {
		extended := r.h.cfg.Lease.Extended()
		p.Renew(r.h.cfg.Lease.Deadline())
		select {
		case <-extended:
		case earlier := <-r.crashes.Unexplained():
			r.countExit(earlier)
			steady.Reset(steadyAfter)
		case <-steady.C:
			r.crashes.Recovered()
			r.proven.Store(true)
			r.exits = 0
			r.failures = 0
			r.setFailure("")
		case <-p.Done():
			// Kill also kills any remaining descendants.
			if err := r.kill(p); err != nil {
				return err
			}
			return p.Err()
		case <-r.h.ctx.Done():
			return r.kill(p)
		case <-r.h.draining:
			return r.stop(p, link)
		}
	}
}

func (r *runner) kill(p Process) error {
	err := p.Kill()
	r.noteSurvivor(err, p.Kill)
	return err
}

// stop drains and stops the process, renewing its lease in the meantime.
func (r *runner) stop(p Process, link *crashes.Link) error {
	stopped := make(chan error, 1)
	go func() { // bounded by the context of Host.Stop
		r.h.cfg.Ports.Retire(r.h.ctx, link)
		ctx, cancel := context.WithTimeout(r.h.ctx, stopTimeout)
		defer cancel()
		stopped <- p.Stop(ctx)
	}()
	for {
		extended := r.h.cfg.Lease.Extended()
		p.Renew(r.h.cfg.Lease.Deadline())
		select {
		case err := <-stopped:
			r.noteSurvivor(err, p.Kill)
			return err
		case <-extended:
		case <-r.h.ctx.Done():
			if err := r.kill(p); err != nil {
				return err // Stop may not return in this case either
			}
			return <-stopped
		}
	}
}

func (r *runner) set(state string, err error, pid int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state, r.pid = state, pid
	if err != nil {
		r.err = err.Error()
	} else if state == "running" || state == "starting" {
		r.err = ""
	}
}

// recordExit saves the reason for the latest exit, because set clears the error when the next
// process starts.
func (r *runner) recordExit(at time.Time, err error) {
	reason := "process exited without an error"
	if err != nil {
		reason = err.Error()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastEnd = End{At: at, Reason: reason}
}

func (r *runner) snapshot() HandlerState {
	r.mu.Lock()
	defer r.mu.Unlock()
	state := r.state
	if r.killSurvivor != nil {
		state = "failed"
	}
	text := r.err
	if r.waiting && text == "" {
		text = "waiting to start; starts are throttled to protect running handlers"
	}
	return HandlerState{
		Adapter: r.spec.Adapter, State: state, Error: text, PID: r.pid, Restarts: r.restarts, LastEnd: r.lastEnd, Waiting: r.waiting,
		Failure: r.failed, CrashLoop: r.crashLoop, Proven: r.proven.Load(),
	}
}
