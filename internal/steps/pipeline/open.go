package pipeline

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The first attempt to open a step is short, so that a stuck step is reported early. Each attempt
// starts over, so the limit doubles after a timeout, or a slow step would never open.
const (
	defaultOpenTimeout = 30 * time.Second
	// MaxOpenTimeout is the longest time that a step gets to open.
	MaxOpenTimeout = 5 * time.Minute
)

const slowOpenRemedy = "check that the machine is not overloaded, and that the step's programs and servers respond"

// open returns the process in which a step is open. It returns warnings only if it has asked the
// process, which refresh forces.
func (c *Chain) open(ctx context.Context, s *openStep, refresh bool) (Process, []string, error) {
	limit := c.runner.cfg.OpenTimeout
	if err := s.lockWithin(ctx, limit); err != nil {
		return nil, nil, err
	}
	defer c.unlock(s)
	if c.closed.Load() {
		return nil, nil, errClosed
	}
	if s.process == nil || exited(s.process) {
		s.process, limit = nil, pause.Doubling(limit, MaxOpenTimeout, s.timeouts)
	} else if !refresh {
		return s.process, nil, nil
	}
	warnings, err := c.requestOpen(ctx, s, limit)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", s.label(), err)
	}
	return s.process, warnings, nil
}

// lastProcess returns the process in which a step was last opened, or nil.
func (c *Chain) lastProcess(ctx context.Context, s *openStep) Process {
	if acquire(ctx, s.lock) != nil {
		return nil
	}
	defer c.unlock(s)
	return s.process
}

func (c *Chain) unlock(s *openStep) {
	if release(s.lock); c.closed.Load() { // Close skips a step that is locked
		closeSteps(s)
	}
}

// lockWithin gives up after limit, so that a long attempt to open the step does not delay its alert.
func (s *openStep) lockWithin(ctx context.Context, limit time.Duration) error {
	select {
	case s.lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(limit):
		return fmt.Errorf("%s: still opening after %v; %s", s.label(), limit, slowOpenRemedy)
	}
}

// requestOpen opens a step unless it has a process, and returns its warnings. The caller holds s.lock.
func (c *Chain) requestOpen(ctx context.Context, s *openStep, limit time.Duration) (warnings []string, err error) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	p, config := s.process, &adapterpb.StepConfig{Id: s.id, Step: s.Name}
	if p == nil {
		if p, err = c.configure(ctx, s, config); err != nil {
			return nil, err
		}
	}
	state, err := p.Steps().OpenStep(ctx, config)
	switch deadline, _ := ctx.Deadline(); {
	case err == nil && state.GetError() == nil:
		s.process = p
		return state.GetWarnings(), nil
	case time.Until(deadline) <= 0: // not ctx.Err: the plugin may notice the deadline first
		s.timeouts++
		return nil, fmt.Errorf("did not open within %v; %s", deadline.Sub(start).Round(time.Second), slowOpenRemedy)
	case err != nil:
		return nil, fmt.Errorf("open: the step's process did not answer (`fairlead events` has the cause if it exited): %s", mask.Text(status.Convert(err).Message()))
	}
	return nil, errors.New(mask.Text(state.GetError().GetText()))
}

// configure completes a step's configuration and returns the process to send it to.
func (c *Chain) configure(ctx context.Context, s *openStep, config *adapterpb.StepConfig) (_ Process, err error) {
	config.Properties, config.Files = []byte("{}"), s.Files
	config.Endpoint, config.CommandDir = c.endpoint, c.runner.cfg.CommandDir
	if s.Properties != nil {
		if config.Properties, err = s.Properties(ctx); err != nil {
			return nil, err
		}
	}
	return c.runner.process(ctx, s.Name)
}
