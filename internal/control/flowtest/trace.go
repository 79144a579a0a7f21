package flowtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Limits of a trace, which travels to a browser after every edit.
const (
	maxTraced        = 20 // messages in each state, after each step
	maxTracedContent = 1 << 20
	// After traceBudget bytes, only the start of each step's first message is added.
	traceBudget      = 8 << 20
	minTracedContent = 4 << 10
)

// TraceOptions configures a Trace.
type TraceOptions struct {
	// Record makes a complete run change the test to expect its results.
	Record bool
	// RunPrograms allows command steps and the scripts in maps, which can have side effects.
	RunPrograms bool
}

// Trace runs the test in a directory, and returns what each step did.
func Trace(ctx context.Context, cfg steptrial.Config, dir string, options TraceOptions) *apitypes.WorkbenchRun {
	r := NewRunner(cfg)
	defer r.Close()
	r.cfg.Offline = false // a real message has the schema IDs of the real registry
	run := &apitypes.WorkbenchRun{}
	r.trace = &trace{run: run, runPrograms: options.RunPrograms, deployment: cfg.Deployment, stages: map[stepList]*apitypes.WorkbenchStage{}}
	_, got, err := r.play(ctx, dir)
	run.Warnings = r.newWarnings(ctx)
	if err == nil && options.Record {
		err = errors.Join(r.canned.removeUnused(), got.record(dir, newOutputs()))
	}
	if missing, ok := errors.AsType[*missingResponseError](err); ok {
		run.Problem = missing.summary()
		run.NeedsResponse = missing.port
	} else if err != nil {
		run.Problem = err.Error()
	}
	return run
}

func (c *cannedResponses) removeUnused() (err error) {
	for _, paths := range c.unused {
		for _, path := range paths {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}

// trace collects the outputs of one run. A nil trace collects nothing.
type trace struct {
	run        *apitypes.WorkbenchRun
	deployment *config.Deployment
	stages     map[stepList]*apitypes.WorkbenchStage
	size       int

	runPrograms bool
}

// addStage makes cfg report on a list of steps, or returns an error if they must not run.
func (t *trace) addStage(key stepList, cfg *steptrial.Config) error {
	if t == nil {
		return nil
	}
	path := []string{"send_ports", key.port, "steps"}
	steps := t.deployment.SendPorts[key.port].Steps
	if key.location != "" {
		path = []string{"receive_locations", key.location, "steps"}
		steps = t.deployment.ReceiveLocations[key.location].Steps
	} else if key.responses {
		path[2] = "response_steps"
		steps = t.deployment.SendPorts[key.port].ResponseSteps
	}
	stage := &apitypes.WorkbenchStage{Path: path, Steps: make([]apitypes.WorkbenchOutputs, len(steps))}
	t.stages[key] = stage
	t.run.Stages = append(t.run.Stages, stage)
	if !t.runPrograms && slices.ContainsFunc(steps, t.runsProgram) {
		t.run.NeedsPrograms = true
		return fmt.Errorf("a step of %s runs a real program; set run_programs to allow that", path[1])
	}
	cfg.Observe = func(o *steptrial.Output) error { return t.add(&stage.Steps[o.Step-1], o) }
	cfg.Count = func(step int, c pipeline.Counts) { addCounts(&stage.Steps[step-1], c) }
	return nil
}

// addCounts prefers records to messages, which a step also counts when its condition skips it.
func addCounts(to *apitypes.WorkbenchOutputs, c pipeline.Counts) {
	if to.Totals == nil || to.Totals.Unit != c.Unit && c.Unit == pipeline.Records {
		to.Totals = &apitypes.WorkbenchTotals{Unit: c.Unit}
	}
	if to.Totals.Unit == c.Unit {
		to.Totals.In += c.In
		to.Totals.Out += c.Out
		to.Totals.Skipped += c.Skipped
	}
}

func (t *trace) runsProgram(s config.Step) bool {
	return s.Step == "command" || slices.Contains(stepconfig.Needs(s, t.deployment.Files), xmlengine.Scripts)
}

func (t *trace) markCalled(port string) {
	if t != nil {
		t.stages[stepList{port: port}].Called = true
	}
}

// addResult records what leaves a list of steps.
func (t *trace) addResult(key stepList, o *steptrial.Output) error {
	if t == nil {
		return nil
	}
	stage := t.stages[key]
	if in := o.FailedInput; in != nil {
		if err := t.add(&stage.Steps[in.Step-1], in); err != nil {
			return err
		}
	}
	return t.add(&stage.Results, o)
}

func (t *trace) add(to *apitypes.WorkbenchOutputs, o *steptrial.Output) error {
	if to.Counts == nil {
		to.Counts = map[string]int{}
	}
	to.Counts[o.State]++
	messages, bytes := maxTraced, int64(maxTracedContent)
	if t.size > traceBudget {
		messages, bytes = 1, minTracedContent
	}
	if to.Counts[o.State] > messages {
		return nil
	}
	content, err := o.Open()
	if err != nil {
		return err
	}
	defer content.Close()
	m := apitypes.WorkbenchMessage{State: o.State, Reason: o.Reason, Name: o.Name, Properties: maps.Clone(o.Context), Size: o.Size, Routes: o.Routes, To: o.To}
	if m.Content, err = io.ReadAll(io.LimitReader(content, bytes)); err != nil {
		return err
	}
	t.size += len(m.Content)
	for name, value := range m.Properties {
		t.size += len(name) + len(value)
	}
	if t.size > 2*traceBudget {
		return errors.New("the results are too large to show; use a smaller sample")
	}
	to.Messages = append(to.Messages, m)
	return nil
}
