package pipeline

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// DefaultTimeout is how long a step may work on one message, unless Step.Timeout is set.
	DefaultTimeout = 10 * time.Minute
	// closeTimeout limits closing a step.
	closeTimeout = 2 * time.Second
)

// Step configures one step of a chain.
type Step struct {
	Name string
	// When, if not nil, selects the messages that the step processes. Others pass unchanged.
	When func(properties map[string]string) (bool, error)
	// Properties returns the step's settings as JSON, with references resolved. It is called
	// whenever the step is opened in a process. If it is nil, the step has no settings.
	Properties func(ctx context.Context) ([]byte, error)
	// Files holds the files from the deployment that the step may use.
	Files   map[string][]byte
	Timeout time.Duration
	// Hints are message properties that only this step sees.
	Hints map[string]string
}

// Chain is the steps of one endpoint. Safe for concurrent use.
type Chain struct {
	runner   *Runner
	endpoint string
	steps    []*openStep
	closed   atomic.Bool
}

// openStep is a step and the process in which it is open.
type openStep struct {
	Step
	number int    // from 1
	title  string // see label
	id     string
	// extracts and pure are the results of Config.Extracts and Config.Pure.
	extracts, pure func() bool
	sharing        sharing

	lock     chan struct{} // guards the fields below; held while the step is being opened
	process  Process       // nil if the step is not open
	timeouts int           // attempts to open the step that ran out of time
}

// Chain returns a chain of steps. They are opened when they are first needed. Call Close when done.
func (r *Runner) Chain(endpoint string, steps []Step) *Chain {
	c := &Chain{runner: r, endpoint: endpoint}
	for i, s := range steps {
		if s.Timeout <= 0 {
			s.Timeout = DefaultTimeout
		}
		c.steps = append(c.steps, &openStep{Step: s, number: i + 1, title: fmt.Sprintf("step %d (%s)", i+1, s.Name), id: strconv.FormatUint(r.lastID.Add(1), 10), lock: make(chan struct{}, 1)})
		c.steps[i].extracts = sync.OnceValue(func() bool { return r.cfg.Extracts != nil && r.cfg.Extracts(s.Name) })
		c.steps[i].pure = sync.OnceValue(func() bool { return r.cfg.Pure != nil && r.cfg.Pure(s.Name) })
	}
	return c
}

func (s *openStep) label() string { return s.title }

// Warning is a condition that a step reports. Step is its number and name.
type Warning struct{ Step, Text string }

func (w Warning) String() string { return w.Step + ": " + w.Text }

// Warnings is like [Chain.Check], with each warning as a line, and without the times of events.
func (c *Chain) Warnings(ctx context.Context) (lines []string, err error) {
	warnings, err := c.Check(ctx)
	for _, w := range warnings {
		_, w.Text = pastevent.Parse(w.Text)
		lines = append(lines, w.String())
	}
	return lines, err
}

// Check opens every step and returns their current warnings. The error describes the steps
// that cannot be opened.
func (c *Chain) Check(ctx context.Context) (warnings []Warning, err error) {
	var errs []error
	for _, s := range c.steps {
		_, own, err := c.open(ctx, s, true)
		errs = append(errs, err)
		for _, text := range own {
			warnings = append(warnings, Warning{s.label(), mask.Text(text)})
		}
	}
	return warnings, errors.Join(errs...)
}

// Close releases the steps. Calls of Run that are in progress may fail, but never with a Failure
// that closing has caused.
func (c *Chain) Close() {
	c.closed.Store(true)
	closeSteps(c.steps...)
}

func closeSteps(steps ...*openStep) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, s := range steps {
		select {
		case s.lock <- struct{}{}:
		default:
			continue // the lock's holder closes the step
		}
		p := s.process
		s.process = nil
		release(s.lock)
		if p != nil && !exited(p) {
			_, _ = p.Steps().CloseStep(ctx, &adapterpb.CloseStepRequest{Id: s.id})
		}
	}
}

func (c *Chain) isClosed() bool { return c.closed.Load() || c.runner.isClosed() }

// Run runs the steps on a message, which it does not modify. It returns a *Failure if the message
// has failed. After any other error, the caller should try again later.
func (c *Chain) Run(ctx context.Context, m *adapterpb.Message, o Options) (*Result, error) {
	result, err := c.run(ctx, m, o)
	var crash *crashError
	if !errors.As(err, &crash) {
		return result, err
	}
	// The process was shared, so another message may have crashed it.
	err = c.runner.isolate(ctx, func(own *Runner) (err error) {
		steps := make([]Step, len(c.steps))
		for i, s := range c.steps {
			steps[i] = s.Step
		}
		result, err = own.Chain(c.endpoint, steps).run(ctx, m, o)
		return err
	})
	if errors.As(err, &crash) {
		return nil, crash.step.failure("the step's process exited twice while it worked on this message; `fairlead events` has the cause: " + crash.text)
	}
	return result, err
}

// crashError means that a call to a step's process ended without a result.
type crashError struct {
	step *openStep
	text string
}

func (e *crashError) Error() string { return e.step.label() + ": " + e.text }
