package sdk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// cleanupTimeout limits session shutdown, which waits for running methods and then closes every
// endpoint. The process exits afterward even if a method has not returned.
const cleanupTimeout = 5 * time.Second

// hooks are replaced by tests.
type hooks struct {
	now func() bootclock.Time
	// exit ends the process immediately.
	exit func(code int)
	log  *slog.Logger
	// started, if set, gets the session's context before any endpoint is opened.
	started func(session context.Context)
	// unfinished, if set, is called when the adapter exceeds cleanupTimeout.
	unfinished func(limit time.Duration)
}

// runStream is the stream of Run.
type runStream interface {
	messageSender
	Recv() (*adapterpb.ToAdapter, error)
	Context() context.Context
}

type messageSender interface {
	Send(*adapterpb.FromAdapter) error
}

// location is an open receive location. Its methods do not block, except run and close.
type location interface {
	poll()
	// pause pauses or resumes the search for new items.
	pause(bool)
	recall(*adapterpb.Recall)
	take(*adapterpb.Take)
	settle(*adapterpb.Settle)
	// run runs the location until its scope ends. It picks up no new items after a drain begins.
	run()
	close() error
}

// session serves the stream of Run, from Configure to the end.
type session struct {
	*scope
	adapter Adapter
	log     *slog.Logger
	// unfinished is as in hooks.
	unfinished func(limit time.Duration)

	// config is set once, by the main loop, before any endpoint is opened.
	config *adapterpb.Configure
	// listeners is the runtime's latest list of deployed listeners.
	listeners atomic.Pointer[[]DeployedListener]
	// handovers maps the names of listeners to their *handover.
	handovers sync.Map
	// rejections maps an endpointID to the reason why its last attempt to open has failed.
	rejections sync.Map

	mu        sync.Mutex
	scopes    map[endpointID]*scope // for endpoints that are open or opening
	locations map[string]location
	ports     map[string]*port
}

func newSession(ctx context.Context, a Adapter, stream messageSender, h hooks) *session {
	base, cancel := context.WithCancelCause(ctx)
	lease := newLease(h.now, func() {
		// Exit before anything else, because another node may act from now on.
		h.exit(protocol.ExitLeaseEnded)
		cancel(errNoLease)
	})
	return &session{
		scope:   newRootScope(context.WithValue(base, leaseKey{}, lease), cancel, lease, newOutbox(stream)),
		adapter: a, log: h.log, unfinished: h.unfinished,
		scopes: map[endpointID]*scope{}, locations: map[string]location{}, ports: map[string]*port{},
	}
}

// serve runs the session until the stream or the session's context ends.
func (s *session) serve(stream runStream) error {
	go s.out.run()
	// Nothing waits for this goroutine, because Recv unblocks only after serve returns.
	go s.receive(stream)
	select {
	case <-s.ctx.Done():
	case <-s.out.doneCh:
		s.cancel(fmt.Errorf("send to the runtime: %w", s.out.err))
	}
	s.cleanup()
	err := context.Cause(s.ctx)
	if errors.Is(err, errSessionOver) {
		return nil
	}
	return err
}

// errSessionOver is the context cause when a session ends normally.
var errSessionOver = errors.New("the stream has ended")

// receive is the main loop. It never blocks on an endpoint or on sending, so lease renewals and
// pings are always handled promptly.
func (s *session) receive(stream runStream) {
	for {
		m, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			err = errSessionOver
		}
		if err == nil {
			err = s.handle(m)
		}
		if err != nil {
			s.cancel(err)
			return
		}
	}
}

// handle processes a message. An error means that the runtime has violated the protocol.
func (s *session) handle(m *adapterpb.ToAdapter) error {
	switch k := m.GetKind().(type) {
	case *adapterpb.ToAdapter_Configure:
		return s.configure(k.Configure)
	case *adapterpb.ToAdapter_Open:
		return s.openOne(k.Open.GetEndpoint())
	case *adapterpb.ToAdapter_Close:
		s.closeOne(k.Close)
	case *adapterpb.ToAdapter_Lease:
		credential.Declare(k.Lease.GetMaskingNames())
		s.lease.renew(bootclock.Time(k.Lease.GetDeadlineNs()))
	case *adapterpb.ToAdapter_Ping:
		s.out.putUrgent(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Pong{
			Pong: &adapterpb.Pong{Number: k.Ping.GetNumber(), Metrics: s.currentMetrics()}}})
	case *adapterpb.ToAdapter_Drain:
		s.drain()
	case *adapterpb.ToAdapter_FinishRequests:
		s.finishRequests(k.FinishRequests)
	case *adapterpb.ToAdapter_Poll:
		s.poll(k.Poll)
	case *adapterpb.ToAdapter_Pause:
		if l := s.location(k.Pause.GetLocation()); l != nil {
			l.pause(k.Pause.GetPaused())
		}
	case *adapterpb.ToAdapter_Listeners:
		s.setListeners(k.Listeners)
	case *adapterpb.ToAdapter_Widen:
		s.widen(k.Widen)
	case *adapterpb.ToAdapter_Checkpointed:
		s.checkpoints.answer(k.Checkpointed)
	case *adapterpb.ToAdapter_SetPosition:
		s.setPosition(k.SetPosition)
	case *adapterpb.ToAdapter_Recall:
		s.recall(k.Recall)
	case *adapterpb.ToAdapter_Take:
		s.take(k.Take)
	case *adapterpb.ToAdapter_Settle:
		s.settle(k.Settle)
	case *adapterpb.ToAdapter_Send:
		s.send(k.Send)
	case *adapterpb.ToAdapter_Growth:
		s.growths.note(k.Growth)
	case *adapterpb.ToAdapter_Probe:
		s.probe(k.Probe)
	case *adapterpb.ToAdapter_Publish:
		s.publish(k.Publish)
	case *adapterpb.ToAdapter_Abort:
		s.abort(k.Abort)
	case *adapterpb.ToAdapter_Release:
		s.release(k.Release)
	case *adapterpb.ToAdapter_Mark:
		s.mark(k.Mark)
	default:
		s.log.Warn("ignoring message of unknown kind; the runtime may be newer than the adapter")
	}
	return nil
}

func (s *session) location(name string) location {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.locations[name]
}

func (s *session) port(name string) *port {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ports[name]
}

// errNoEndpoint is the error for requests to an endpoint that is not open.
func (s *session) errNoEndpoint(id endpointID) error {
	if reason, ok := s.rejections.Load(id); ok {
		return Disconnected(fmt.Errorf("endpoint %q is not open: %s", id.name, reason))
	}
	return Disconnected(fmt.Errorf("endpoint %q is not open in this handler", id.name))
}

func (s *session) errNoLocation(name string) error { return s.errNoEndpoint(endpointID{name, true}) }
func (s *session) errNoPort(name string) error     { return s.errNoEndpoint(endpointID{name, false}) }

func (s *session) poll(m *adapterpb.Poll) {
	l := s.location(m.GetLocation())
	if p, ok := l.(*polled); ok && m.GetConfirm() {
		notify(p.confirmCh)
	} else if l != nil {
		l.poll()
	}
}

func (s *session) take(t *adapterpb.Take) {
	if l := s.holder(t.GetLocation(), t.GetKey()); l != nil {
		l.take(t)
		return
	}
	s.op(func() { _ = s.out.put(s.ctx, readFailed(t, s.errNoLocation(t.GetLocation()))) })
}

func (s *session) recall(m *adapterpb.Recall) {
	if l := s.location(m.GetLocation()); l != nil {
		l.recall(m)
		return
	}
	s.op(func() { _ = s.out.put(s.ctx, recalled(m.GetLocation(), m.GetKey(), s.errNoLocation(m.GetLocation()))) })
}

func (s *session) settle(m *adapterpb.Settle) {
	if l := s.holder(m.GetLocation(), m.GetKey()); l != nil {
		l.settle(m)
		return
	}
	s.op(func() { _ = s.out.put(s.ctx, settled(m.GetLocation(), m.GetKey(), s.errNoLocation(m.GetLocation()))) })
}

func (s *session) send(m *adapterpb.Send) {
	if p := s.port(m.GetPort()); p != nil {
		p.send(m)
		return
	}
	s.op(func() { _ = s.out.put(s.ctx, sent(m.GetCall(), s.errNoPort(m.GetPort()))) })
}

func (s *session) probe(m *adapterpb.Probe) {
	if p := s.port(m.GetPort()); p != nil {
		p.probe(m)
		return
	}
	s.op(func() { _ = s.out.put(s.ctx, probed(m.GetCall(), Unknown, s.errNoPort(m.GetPort()))) })
}

// drain stops accepting new work and sends Drained once no operation is in flight. Settles are
// still served until the stream ends, because the runtime may be waiting for other handlers.
func (s *session) drain() {
	if s.accepting.Err() != nil {
		return
	}
	s.stopAccepting(errDraining)
	s.spawn(func() {
		if s.awaitIdle(s.ctx) == nil {
			s.out.putUrgent(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Drained{Drained: &adapterpb.Drained{}}})
		}
	})
}

// drainAndEnd drains and ends the session on the adapter's own initiative.
func (s *session) drainAndEnd(limit time.Duration) {
	s.drain()
	ctx, cancel := context.WithTimeout(s.ctx, limit)
	defer cancel()
	done := make(chan struct{})
	started := s.spawn(func() {
		defer close(done)
		_ = s.awaitIdle(s.ctx)
	})
	if started {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
	s.cancel(errSessionOver)
}

// cleanup waits for all goroutines, closes the endpoints and sends the last messages, within
// cleanupTimeout. If a method does not return in time, the endpoints are not closed.
func (s *session) cleanup() {
	s.refuseGoroutines()
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.wg.Wait()
		s.closeEndpoints()
	}()
	t := time.NewTimer(cleanupTimeout)
	defer t.Stop()
	select {
	case <-done:
	case <-t.C:
		s.log.Warn("timed out waiting for the adapter to finish", "limit", cleanupTimeout.String())
		if s.unfinished != nil {
			s.unfinished(cleanupTimeout)
		}
	}
	s.lease.stop()
	s.out.stop()
}

func (s *session) closeEndpoints() {
	s.mu.Lock()
	locations := maps.Clone(s.locations)
	ports := maps.Clone(s.ports)
	s.mu.Unlock()
	var wg sync.WaitGroup
	for name, l := range locations {
		wg.Go(func() { s.closeEndpoint(name, l, nil) })
	}
	for name, p := range ports {
		wg.Go(func() { s.closeEndpoint(name, nil, p) })
	}
	wg.Wait()
}
