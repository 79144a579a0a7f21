package handler

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Problem is a validation error that an adapter found in an endpoint's properties.
type Problem struct {
	// Property is the property's name, or "" for the endpoint as a whole.
	Property string
	Problem  string
}

// Checks validates many endpoints of one adapter in a single process, because starting a process
// takes far longer than a check. Not safe for concurrent use.
type Checks struct {
	binary  Binary
	process *instance // nil if not running
}

// NewChecks returns a Checks for the binary. The first Check starts the process, and Close stops
// it.
func NewChecks(b Binary) *Checks { return &Checks{binary: b} }

// Check asks the adapter to validate one endpoint's properties (JSON) as it would for a real
// configuration, but without side effects. The properties are valid if there are no problems and
// no error. If a reused process fails, the check is retried in a new one. The process may take
// until ctx's deadline to start, or StartTimeout if there is none.
func (c *Checks) Check(ctx context.Context, receive bool, properties []byte) ([]Problem, error) {
	return c.check(ctx, func(ctx context.Context, i *instance) (*adapterpb.CheckResponse, error) {
		return i.adapter.Check(ctx, &adapterpb.CheckRequest{Receive: receive, Properties: c.binary.completeProperties(receive, properties)})
	})
}

// UnnamedRecords returns why a receive location's items do not name their records, or "" if the adapter
// gives no reason.
func (c *Checks) UnnamedRecords(ctx context.Context, properties []byte) (reason string, err error) {
	_, err = c.check(ctx, func(ctx context.Context, i *instance) (*adapterpb.CheckResponse, error) {
		r, err := i.adapter.Check(ctx, &adapterpb.CheckRequest{Receive: true, Properties: c.binary.completeProperties(true, properties)})
		reason = r.GetUnnamedRecords()
		return r, err
	})
	return reason, err
}

// CheckStep is like Check for the settings and files of a step.
func (c *Checks) CheckStep(ctx context.Context, step string, properties []byte, files map[string][]byte) ([]Problem, error) {
	return c.check(ctx, func(ctx context.Context, i *instance) (*adapterpb.CheckResponse, error) {
		return stepsClient{i.steps, c.binary.Steps}.CheckStep(ctx, &adapterpb.StepConfig{Step: step, Properties: properties, Files: files})
	})
}

type checkCall func(context.Context, *instance) (*adapterpb.CheckResponse, error)

func (c *Checks) check(ctx context.Context, call checkCall) ([]Problem, error) {
	used := c.process != nil
	problems, err := c.ask(ctx, call)
	if err != nil && used && ctx.Err() == nil {
		problems, err = c.ask(ctx, call)
	}
	return problems, err
}

func (c *Checks) ask(ctx context.Context, call checkCall) (problems []Problem, err error) {
	if c.binary.Err != nil {
		return nil, c.binary.Err
	}
	if c.process == nil {
		spec := c.binary.launchSpec(orDiscard(nil))
		if deadline, ok := ctx.Deadline(); ok {
			spec.timeout = max(spec.timeout, time.Until(deadline).Round(time.Second))
		}
		spec.env = []string{checkwarning.Env + "=1"}
		if c.process, err = launch(ctx, spec); err != nil {
			return nil, err
		}
	}
	asking, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	r, err := call(asking, c.process)
	if err != nil {
		err = c.process.callError(asking, "check properties", err)
		c.Close()
		return nil, err
	}
	for _, p := range r.GetProblems() {
		problems = append(problems, Problem{Property: p.GetProperty(), Problem: p.GetProblem()})
	}
	return problems, nil
}

// Close stops the process, if it is running.
func (c *Checks) Close() {
	if c.process != nil {
		_ = c.process.close(exitTimeout) // bounded, and close logs the error
		c.process = nil
	}
}
