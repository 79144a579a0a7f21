package delivery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// portPreviewTimeout keeps slow steps, or very many parts, from making a correction impossible.
const portPreviewTimeout = 20 * time.Second

// portPreview runs the ports' steps on a correction. It draws no number and sends nothing.
type portPreview struct {
	ports  *Ports
	runner *stepRunner

	problems map[portProblem]*occurrences
	// mayDeliver means that a port may get something.
	mayDeliver bool
}

// portProblem is what happens at a port instead of a send.
type portProblem struct{ port, effect string }

type occurrences struct {
	count      int
	firstCause string
}

// run checks a message or part at its ports.
func (p *portPreview) run(ctx context.Context, m *Message, to []string) {
	for _, port := range to {
		policy := p.ports.Policy(port)
		dropped, err := p.process(ctx, m, &policy)
		_, failed := errors.AsType[*pipeline.Failure](err)
		p.mayDeliver = p.mayDeliver || !failed || policy.FailedTo != ""
		switch {
		case failed && policy.FailedTo != "":
			p.note(m, portProblem{port, "would pass %s to its failed_to port " + policy.FailedTo}, err.Error())
		case failed:
			p.note(m, portProblem{port, "would suspend %s"}, err.Error())
		case err != nil && ctx.Err() != nil:
			p.note(m, portProblem{port, "has not checked %s"}, "the preview is limited to "+portPreviewTimeout.String())
		case err != nil:
			p.note(m, portProblem{port, "has not checked %s"}, err.Error())
		case dropped != "":
			p.note(m, portProblem{port, "would filter out %s"}, dropped)
		}
	}
}

// process runs a port's steps with the first number of each of its counters.
func (p *portPreview) process(ctx context.Context, m *Message, policy *ports.Policy) (dropped string, _ error) {
	numbered := ports.ShallowCopy(m)
	numbered.Context = maps.Clone(m.GetContext())
	for _, c := range policy.Counters {
		if _, err := c.KeyOf(m); err != nil {
			return "", pipeline.CounterFailure(c.Name, err)
		}
		numbered.Context[c.Property()] = c.Format(c.First())
	}
	if policy.Steps == nil {
		return "", nil
	}
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	result, room, err := p.runner.try(ctx, policy.Steps, numbered, pipeline.Options{RefuseSplit: true})
	defer room.Free()
	if err != nil {
		return "", err
	}
	only, err := result.Only()
	return only.Dropped, err
}

func (p *portPreview) note(m *Message, problem portProblem, cause string) {
	if p.problems == nil {
		p.problems = map[portProblem]*occurrences{}
	}
	if p.problems[problem] == nil {
		err := hideEchoed(errors.New(cause), m.GetContext(), p.runner.recorder.to.HideCredentials)
		p.problems[problem] = &occurrences{firstCause: err.Error()}
	}
	p.problems[problem].count++
}

// result returns an error if every port would suspend the correction, so that discarding the original
// would gain nothing.
func (p *portPreview) result(split bool) (warnings []string, _ error) {
	for problem, o := range p.problems {
		object := "the corrected content"
		if split {
			object = humanize.Plural(o.count, "part")
		}
		warnings = append(warnings, fmt.Sprintf("send port %s %s: %s", problem.port, fmt.Sprintf(problem.effect, object), o.firstCause))
	}
	slices.Sort(warnings)
	if !p.mayDeliver {
		return nil, errors.New(strings.Join(warnings, "; "))
	}
	return warnings, nil
}
