package sdk

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/internal/lib/workers"
)

// scope tracks goroutines and operations that end together. The session has the root scope. Each
// endpoint has a child scope, so that it can be closed while the others keep running. A child's
// work also counts as the root's.
type scope struct {
	root    *scope // the scope itself if it is the root
	lease   *lease
	out     *outbox
	growths *growthTable  // content that is sent while it is being read
	workers *workers.Pool // for operations
	// checkpoints is used only in the root, so that IDs stay unique when an endpoint is reopened.
	checkpoints checkpointCalls
	// metrics is used only in an endpoint's scope.
	metrics metricSet

	// ctx is canceled when the scope ends. accepting is also canceled when a drain begins.
	ctx           context.Context
	cancel        context.CancelCauseFunc
	accepting     context.Context
	stopAccepting context.CancelCauseFunc

	spawning sync.Mutex
	closing  bool // no more goroutines may start
	wg       sync.WaitGroup

	active atomic.Int64 // number of operations in flight; see begin
	idleCh chan struct{}
}

func newRootScope(ctx context.Context, cancel context.CancelCauseFunc, l *lease, out *outbox) *scope {
	s := &scope{lease: l, out: out, growths: &growthTable{}, workers: workers.New(), ctx: ctx, cancel: cancel, idleCh: make(chan struct{}, 1)}
	s.root = s
	s.accepting, s.stopAccepting = context.WithCancelCause(ctx)
	return s
}

// child returns an endpoint's scope, which drains and ends with s, or earlier.
func (s *scope) child(name string, receive bool) *scope {
	c := &scope{root: s, lease: s.lease, out: s.out, growths: s.growths, workers: s.workers, idleCh: make(chan struct{}, 1)}
	ctx, cancel := context.WithCancelCause(logins.WithEndpoint(s.ctx, name, receive))
	c.accepting, c.stopAccepting = context.WithCancelCause(logins.WithEndpoint(s.accepting, name, receive))
	c.ctx = ctx
	c.cancel = func(cause error) {
		c.stopAccepting(cause)
		cancel(cause)
	}
	return c
}

// spawn starts a goroutine that the scope waits for when it ends. It returns false if the scope
// is already ending.
func (s *scope) spawn(f func()) bool {
	s.spawning.Lock()
	defer s.spawning.Unlock()
	if s.closing {
		return false
	}
	if s.root == s {
		s.wg.Go(f)
		return true
	}
	s.wg.Add(1)
	started := s.root.spawn(func() {
		defer s.wg.Done()
		f()
	})
	if !started {
		s.wg.Done()
	}
	return started
}

// refuseGoroutines makes later calls to spawn fail, so that it is safe to wait on wg.
func (s *scope) refuseGoroutines() {
	s.spawning.Lock()
	defer s.spawning.Unlock()
	s.closing = true
}

// stop cancels the scope and waits for its goroutines.
func (s *scope) stop() {
	s.cancel(errClosed)
	s.refuseGoroutines()
	s.wg.Wait()
}

// op runs an operation in a goroutine. Unlike with spawn, a drain waits for the operation.
func (s *scope) op(f func()) {
	s.begin()
	operation := func() {
		defer s.end()
		f()
	}
	if !s.workers.Take(operation) && !s.root.spawn(func() { s.workers.Work(s.root.ctx, operation) }) {
		s.end()
	}
}

// begin counts an operation, such as a read or a send, as in flight until the matching call to
// end. A drain waits for all operations.
func (s *scope) begin() {
	s.active.Add(1)
	if s.root != s {
		s.root.begin()
	}
}

func (s *scope) end() {
	if s.active.Add(-1) == 0 {
		notify(s.idleCh)
	}
	if s.root != s {
		s.root.end()
	}
}

// awaitIdle waits until no operation is in flight, or ctx ends.
func (s *scope) awaitIdle(ctx context.Context) error {
	for s.active.Load() != 0 {
		select {
		case <-s.idleCh:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	notify(s.idleCh) // another caller may be waiting too
	return nil
}

// withSession returns a child of an adapter's context that is also canceled when the scope ends.
func (s *scope) withSession(ctx context.Context) (context.Context, context.CancelFunc) {
	if ctx.Done() == nil {
		// Fast path: in most deliveries ctx cannot be canceled, so only its values matter.
		return &valueOverlay{s.ctx, ctx}, func() {}
	}
	return withCancelFrom(ctx, s.ctx)
}

// valueOverlay is a context that looks up values in another context first.
type valueOverlay struct {
	context.Context
	values context.Context
}

// Value implements context.Context.
func (v *valueOverlay) Value(key any) any {
	if value := v.values.Value(key); value != nil {
		return value
	}
	return v.Context.Value(key)
}

// notDraining returns an error after a drain has begun.
func (s *scope) notDraining() error {
	if s.accepting.Err() != nil {
		return context.Cause(s.accepting)
	}
	return nil
}
