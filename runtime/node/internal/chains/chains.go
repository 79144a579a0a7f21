// Package chains manages the processing steps of one group on a node. A chain is opened when it is
// first used, and closed once no plan lists it and no message is using it. A process stops with its
// last chain, so a group without steps has neither processes nor goroutines.
package chains

import (
	"context"
	"errors"
	"maps"
	"sync"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// Config configures a Set. Its functions must not block.
type Config struct {
	// NewRunner returns a runner for all steps that have the same Process as s.
	NewRunner func(s *planning.Steps) *pipeline.Runner
	// Build converts steps for a runner.
	Build func(s *planning.Steps) ([]pipeline.Step, error)
	// Installed reports whether this node has the plugins for the steps.
	Installed func(s *planning.Steps) bool
}

// Set holds the chains of a group. Safe for concurrent use.
type Set struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	tasks  sync.WaitGroup // started only under mu, before Close

	mu      sync.Mutex
	planned map[string]bool    // by Steps.Fingerprint
	handles map[string]*handle // by Steps.Fingerprint
	chains  map[string]*chain  // by Steps.Fingerprint
	runners map[string]*runner // by Steps.Process
	// retiring holds the runners that are being closed.
	retiring map[*runner]bool
}

type runner struct {
	*pipeline.Runner
	chains int
}

type chain struct {
	*pipeline.Chain
	steps  *planning.Steps
	runner *runner
	// invalid is set instead of Chain if the steps cannot be built.
	invalid error
	// stopChecks ends the periodic checks.
	stopChecks context.CancelFunc

	// The fields below are guarded by Set.mu.
	users  int
	health Health
	waits  waits
}

var errClosed = errors.New("the steps have been stopped")

// New returns an empty Set. Call Close when done.
func New(cfg Config) *Set {
	ctx, cancel := context.WithCancel(context.Background())
	return &Set{
		cfg: cfg, ctx: ctx, cancel: cancel,
		handles: map[string]*handle{}, chains: map[string]*chain{}, runners: map[string]*runner{}, retiring: map[*runner]bool{},
	}
}

// Close stops all processes. Messages that are being processed get a temporary error. It may be
// called repeatedly and concurrently.
func (s *Set) Close() {
	var closing sync.WaitGroup
	s.mu.Lock()
	s.cancel()
	for _, r := range s.runners {
		s.retiring[r] = true
	}
	for r := range s.retiring {
		closing.Go(func() { _ = r.Close() }) // the processes report themselves if they survive
	}
	s.mu.Unlock()
	closing.Wait()
	s.tasks.Wait()
}

// Plan replaces the steps that stay open, and opens those of the group's own endpoints.
func (s *Set) Plan(all []*planning.Steps) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	s.planned = make(map[string]bool, len(all))
	for _, steps := range all {
		s.planned[steps.Fingerprint] = true
		// The node of a port needs no plugins, because a port's steps run where messages are received.
		if steps.Own && (steps.Receive || s.cfg.Installed(steps)) {
			s.openLocked(steps)
		}
	}
	maps.DeleteFunc(s.handles, func(fingerprint string, _ *handle) bool { return !s.planned[fingerprint] })
	for _, c := range s.chains {
		s.closeUnusedLocked(c)
	}
}

// Pipeline returns the steps in the form that the exchange runs. The result stays usable after a
// later plan has replaced the steps. It is the same value for as long as the steps are unchanged,
// which is how the exchange knows that a waiting message need not be processed again.
func (s *Set) Pipeline(steps *planning.Steps) exchange.Pipeline {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.handles[steps.Fingerprint]
	if h == nil {
		h = &handle{s, steps}
		s.handles[steps.Fingerprint] = h
	}
	return h
}

// Hold keeps steps open until release is called, even if no plan lists them.
func (s *Set) Hold(steps *planning.Steps) (release func()) {
	c, err := s.acquire(steps)
	if err != nil {
		return func() {}
	}
	return sync.OnceFunc(func() { s.release(c) })
}

type handle struct {
	set   *Set
	steps *planning.Steps
}

func (h *handle) Run(ctx context.Context, m *exchange.Message, o pipeline.Options) (*pipeline.Result, error) {
	c, err := h.set.acquire(h.steps)
	if err != nil {
		return nil, err
	}
	defer h.set.release(c)
	if c.invalid != nil {
		return nil, c.invalid
	}
	result, err := c.Run(ctx, m, o)
	h.set.noteRun(ctx, c, m.GetId(), err)
	return result, err
}

func (s *Set) acquire(steps *planning.Steps) (*chain, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return nil, errClosed
	}
	c := s.openLocked(steps)
	c.users++
	return c, nil
}

func (s *Set) release(c *chain) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c.users--
	s.closeUnusedLocked(c)
}

// openLocked returns the chain for steps, and creates it if necessary.
func (s *Set) openLocked(steps *planning.Steps) *chain {
	if c := s.chains[steps.Fingerprint]; c != nil {
		return c
	}
	r := s.runners[steps.Process]
	if r == nil {
		r = &runner{Runner: s.cfg.NewRunner(steps)}
		s.runners[steps.Process] = r
	}
	r.chains++
	ctx, cancel := context.WithCancel(s.ctx)
	c := &chain{steps: steps, runner: r, stopChecks: cancel, waits: waits{}, health: Health{Endpoint: steps.Endpoint, Receive: steps.Receive, Opening: true}}
	built, err := s.cfg.Build(steps)
	if c.invalid = err; err == nil {
		c.Chain = r.Chain(steps.Endpoint, built)
	}
	s.chains[steps.Fingerprint] = c
	s.tasks.Go(func() { s.monitor(ctx, c) })
	return c
}

// closeUnusedLocked closes a chain in the background if it is neither planned nor in use.
func (s *Set) closeUnusedLocked(c *chain) {
	if c.users > 0 || s.planned[c.steps.Fingerprint] || s.ctx.Err() != nil {
		return
	}
	delete(s.chains, c.steps.Fingerprint)
	c.stopChecks()
	r := c.runner
	if r.chains--; r.chains > 0 {
		if c.invalid == nil {
			s.tasks.Go(c.Close)
		}
		return
	}
	delete(s.runners, c.steps.Process)
	s.retiring[r] = true
	s.tasks.Go(func() {
		if c.invalid == nil {
			c.Close()
		}
		_ = r.Close() // the processes report themselves if they survive
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.retiring, r)
	})
}
