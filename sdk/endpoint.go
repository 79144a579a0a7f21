package sdk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/confine"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Timeouts for adapter methods. Keep them in sync with the interface documentation.
const (
	openEndpointTimeout = time.Minute
	listTimeout         = 5 * time.Minute
	readTimeout         = time.Hour
	sendTimeout         = time.Hour
	settleTimeout       = time.Minute
	probeTimeout        = time.Minute
	flushTimeout        = time.Minute

	// stallTimeout cancels a read that has received no data for this long.
	stallTimeout = 2 * time.Minute
)

// errDraining is the error for operations requested after Drain.
var errDraining = Disconnected(errors.New("the handler is draining"))

// endpoint is the common part of locations and ports.
type endpoint struct {
	s       *scope
	name    string
	receive bool
	log     *slog.Logger
	// slots enforces the max_in_flight limit promised to adapters. The runtime has its own
	// limit, but does not count deliveries that are waiting for a retry, so it may request more.
	slots *semaphore.Weighted

	// debug means that a debugger may stop the process; see timeout.
	debug bool

	// confinedPaths must resolve to locations inside grantedDirectories; see Env.GrantedDirectories.
	grantedDirectories, confinedPaths []string

	// pausing is used by locations only; ports are never paused.
	pausing *pauseState
	// detached means that the name belongs to the endpoint's successor; see handover.go.
	detached atomic.Bool
	// stalls is nil except for a port without a timeout of its own.
	stalls *stallWatch

	throttle throttle
	// widened means that the runtime has sent a Widen message, so it is new enough to understand
	// the reports of Env.ReportFull.
	widened atomic.Bool

	dropsMu     sync.Mutex
	loggedDrops map[string]bool // by reason

	// reportMu keeps reports in order. It is held while a report is queued.
	reportMu sync.Mutex
	state    adapterpb.EndpointState_State
	text     string
	noted    string                 // see Env.Note
	warnings map[string]string      // by code; see Env.WarnAbout
	full     bool                   // see Env.ReportFull
	reported *adapterpb.FromAdapter // the last report, or nil
	// sentWarning is the warning that the runtime has.
	sentWarning string
	// background is the error given to Env.ReportError. It overrides a healthy state. ownState and
	// ownErr are reported again when it is cleared.
	background, ownErr error
	ownState           adapterpb.EndpointState_State
}

func newEndpoint(s *scope, log *slog.Logger, c *adapterpb.Endpoint) *endpoint {
	side := "send"
	if c.GetReceive() {
		side = "receive"
	}
	return &endpoint{
		s: s, name: c.GetName(), receive: c.GetReceive(), warnings: map[string]string{},
		log:     log.With("endpoint", c.GetName(), "side", side),
		slots:   semaphore.NewWeighted(int64(max(1, c.GetMaxInFlight()))),
		pausing: newPauseState(c.GetReceive() && c.GetPaused()),
		state:   adapterpb.EndpointState_IDLE, ownState: adapterpb.EndpointState_IDLE,

		grantedDirectories: c.GetGrantedDirectories(), confinedPaths: c.GetConfinedPaths(),

		loggedDrops: map[string]bool{},
	}
}

// report sends the endpoint's state to the runtime if it has changed. A paused endpoint is
// reported as stopped; any error then comes from an operation requested during the pause.
func (e *endpoint) report(state adapterpb.EndpointState_State, err error) {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	e.reportLocked(state, err)
}

// note implements Env.Note.
func (e *endpoint) note(text string) {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	if e.noted != text {
		e.noted = text
		e.announceLocked(text)
	}
}

// maxWarnings limits the warnings of one endpoint.
const maxWarnings = 32

// warn implements Env.WarnAbout.
func (e *endpoint) warn(code, text string) {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	if e.warnings[code] == text {
		return
	}
	delete(e.warnings, code)
	if text != "" && len(e.warnings) < maxWarnings {
		e.warnings[code] = text
	}
	e.announceLocked(text)
}

func (e *endpoint) announceLocked(text string) {
	if text != "" {
		e.log.Warn(text)
	}
	e.reportLocked(e.ownState, e.ownErr)
}

// reportError implements Env.ReportError.
func (e *endpoint) reportError(err error) {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	if err != nil || e.background != nil {
		e.background = err
		e.reportLocked(e.ownState, e.ownErr)
	}
}

func (e *endpoint) reportLocked(state adapterpb.EndpointState_State, err error) {
	e.ownState = state
	e.ownErr = err
	healthy := state == adapterpb.EndpointState_IDLE || state == adapterpb.EndpointState_POLLING
	if healthy && e.background != nil {
		state = adapterpb.EndpointState_BACKING_OFF
		err = e.background
	}
	paused := e.pausing.isPaused()
	if err == nil && state == adapterpb.EndpointState_IDLE {
		// Only IDLE carries warnings and notes, because an error with STOPPED is a failure. So a
		// paused location reports IDLE for a moment when its warning changes.
		warning := strings.Join(slices.Sorted(maps.Values(e.warnings)), pastevent.Separator)
		if !paused || warning != e.sentWarning {
			e.sentWarning = warning
			e.sendStateLocked(state, e.noticeLocked(warning))
		}
		if !paused {
			return
		}
	}
	if paused {
		state = adapterpb.EndpointState_STOPPED
	}
	e.sendStateLocked(state, err)
}

// noticeLocked returns the error of an idle endpoint. The kind Permanent distinguishes a warning,
// which raises an alert.
func (e *endpoint) noticeLocked(warning string) error {
	switch {
	case warning != "":
		codes := strings.Join(slices.Sorted(maps.Keys(e.warnings)), ",")
		return reasons.Mark(sanitize(codes), Permanent(errors.New(warning)))
	case e.noted != "":
		return errors.New(e.noted)
	}
	return nil
}

func (e *endpoint) sendStateLocked(state adapterpb.EndpointState_State, err error) {
	if e.detached.Load() {
		return
	}
	text := ""
	if err != nil {
		text = errorText(err)
	}
	if e.state == state && e.text == text {
		return
	}
	was := e.state
	e.state = state
	e.text = text

	switch {
	case state == adapterpb.EndpointState_BACKING_OFF:
		e.log.Warn("endpoint is backing off", "error", text)
	case was == adapterpb.EndpointState_BACKING_OFF && state != adapterpb.EndpointState_STOPPED:
		e.log.Info("endpoint recovered")
	}
	e.reported = &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_EndpointState{EndpointState: &adapterpb.EndpointState{
		Endpoint: e.name, Receive: e.receive, State: state, Error: wireError(err),
	}}}
	e.emit(e.reported)
}

// repeatReport sends the last report again, if any. The runtime ignores reports about a location
// until it has received that location's Opened message.
func (e *endpoint) repeatReport() {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	if e.reported != nil {
		e.emit(e.reported)
	}
}

// emit queues a message for the runtime. Queuing fails only after the session has ended, when
// the runtime is no longer listening.
func (e *endpoint) emit(m *adapterpb.FromAdapter) { _ = e.s.out.put(e.s.root.ctx, m) }

// slot waits until fewer than max_in_flight operations are in flight, or ctx is done.
func (e *endpoint) slot(ctx context.Context) (release func(), err error) {
	return acquire(ctx, e.slots)
}

func acquire(ctx context.Context, slots *semaphore.Weighted) (release func(), err error) {
	if err := slots.Acquire(ctx, 1); err != nil {
		return nil, context.Cause(ctx)
	}
	if ctx.Err() != nil { // Acquire may succeed even if ctx is done
		slots.Release(1)
		return nil, context.Cause(ctx)
	}
	return func() { slots.Release(1) }, nil
}

// timeout returns the time limit for adapter code, which is lifted under a debugger.
func (e *endpoint) timeout(usual time.Duration) time.Duration {
	if e.debug {
		return protocol.DebugTimeout
	}
	return usual
}

// call runs an adapter method with a timeout, provided the lease is valid. A panic becomes a
// plain error, which means that the method may or may not have taken effect.
func (e *endpoint) call(ctx context.Context, what string, limit time.Duration, f func(context.Context) error) error {
	if e.stalls != nil {
		var end func()
		ctx, end = e.stalls.begin(ctx)
		defer end()
	}
	if err := e.checkLinks(); err != nil {
		return err
	}
	if err := e.s.lease.check(); err != nil {
		return err
	}
	limit = e.timeout(limit)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, &timeoutError{what, limit})
	defer cancel()
	err := e.recoverPanic(what, func() error { return withCause(ctx, f(ctx)) })
	e.throttle.note(err)
	return err
}

// checkLinks returns an error if one of the endpoint's paths resolves to a location outside its
// granted directories.
func (e *endpoint) checkLinks() error {
	for _, path := range e.confinedPaths {
		if err := confine.Check(e.grantedDirectories, path); err != nil {
			return Disconnected(err)
		}
	}
	return nil
}

// callUnlessThrottled is like call, but fails while the server has asked the client to wait. Use
// it for new work only: delaying a settle or a publish would leave a message in doubt for longer.
func (e *endpoint) callUnlessThrottled(ctx context.Context, what string, limit time.Duration, f func(context.Context) error) error {
	if err := e.throttle.check(); err != nil {
		return err
	}
	return e.call(ctx, what, limit, f)
}

// timeoutError is the context cause when an adapter method times out.
type timeoutError struct {
	what  string
	limit time.Duration
}

// Error implements error.
func (o *timeoutError) Error() string { return fmt.Sprintf("%s timed out after %s", o.what, o.limit) }

// withCause appends the context's cause to a bare cancellation error. The result does not
// inherit the cause's kind, because the outcome of an interrupted send is unknown.
func withCause(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	if ctx.Err() == nil || !errors.Is(err, ctx.Err()) {
		return err
	}
	return fmt.Errorf("%w (%v)", err, context.Cause(ctx))
}

// recoverPanic runs f, and logs and returns any panic as an error.
func (e *endpoint) recoverPanic(what string, f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			e.log.Error("adapter panicked", "call", what, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = fmt.Errorf("%s: adapter panicked: %v", what, p)
		}
	}()
	return f()
}

const (
	backoffFirst = time.Second
	backoffLimit = time.Minute
)

// backoff computes exponential delays with jitter. The zero value starts at backoffFirst.
type backoff struct {
	limit time.Duration // 0: backoffLimit
	tries int
}

// next returns 50% to 100% of the current step. The steps are 1s, 2s, 4s and so on, up to the
// limit.
func (b *backoff) next() time.Duration {
	d := pause.Doubling(backoffFirst, max(b.limit, backoffLimit), b.tries)
	b.tries++
	return d/2 + rand.N(d/2+1)
}

func (b *backoff) reset() { b.tries = 0 }

// sleep waits for d, or returns the context's cause if ctx is done first.
func sleep(ctx context.Context, d time.Duration) error {
	if !pause.For(ctx, d) {
		return context.Cause(ctx)
	}
	return nil
}
