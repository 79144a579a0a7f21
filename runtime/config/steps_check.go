package config

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/runtime/route"
)

// writtenStep is a step in the file.
type writtenStep struct {
	at     keyPath
	name   string
	values map[string]any
}

// stepKeys are the keys of an endpoint that have a list of steps.
var stepKeys = []string{"steps", "response_steps"}

// stepsOf returns the steps for an endpoint's messages.
func (c *deploymentCheck) stepsOf(section, name string) []writtenStep {
	return c.stepsAt(keyPath{section, name, "steps"})
}

// stepsAt returns a list of steps, except those beyond MaxSteps.
func (c *deploymentCheck) stepsAt(list keyPath) (steps []writtenStep) {
	items, _ := c.lookup(list).([]any)
	for i, item := range items[:min(len(items), MaxSteps)] {
		if values, ok := item.(map[string]any); ok {
			step, _ := values["step"].(string)
			steps = append(steps, writtenStep{list.with(strconv.Itoa(i)), step, values})
		}
	}
	return steps
}

// steps checks each step of a list.
func (e *endpointCheck) steps(list keyPath) error {
	if items, _ := e.lookup(list).([]any); len(items) > MaxSteps {
		e.errorf(list, "combine some of them in a command step", "has %d steps; the limit is %d", len(items), MaxSteps)
	}
	for _, step := range e.stepsAt(list) {
		if when, _ := step.values["when"].(string); when != "" && !e.isSuspect(step.at.with("when")) {
			if err := route.CompileWhen(when); err != nil {
				e.errorf(step.at.with("when"), "see https://cel.dev for the syntax, and try the steps with fairlead test step", "%s", wrongExpression(err))
			}
		}
		if err := e.step(step); err != nil {
			return err
		}
	}
	return nil
}

// step checks a step's name, and its settings like the properties of an endpoint.
func (e *endpointCheck) step(step writtenStep) error {
	p := step.at.with("with")
	values, ok := step.values["with"].(map[string]any)
	if !ok && step.values["with"] != nil {
		return nil // reported by the deployment schema
	}
	if !ok {
		values = map[string]any{}
	}
	before := e.errors
	referring := e.references(values, p)
	adapter, s := e.stepSchema(step)
	if s == nil {
		return nil
	}
	e.normalizeEndpoint(s, p, values)
	e.referringTypes(s, p, referring)
	wrong, err := e.check(s, p, values)
	if err != nil {
		return err
	}
	e.literalSecrets(s.raw, values, p)
	e.literalPlaceholders(s.raw, values, p)
	e.undeclaredPlaceholders(s.raw, values, p)
	files, complete := e.filesOfStep(step)
	if check := e.facts.Adapters[adapter].CheckStep; check != nil && complete {
		e.askPlugin(pluginCheck{
			adapter: adapter, at: p, nameAt: step.at.with("step"), schema: s, values: values, incomplete: e.errors > before, wrong: wrong,
			extraTime: adapterCheckTimeout, // a step may compile for most of that time after its plugin has started
			ask: func(ctx context.Context, properties []byte) ([]Problem, error) {
				return check(ctx, step.name, properties, files)
			},
		})
	}
	return nil
}

// stepSchema returns the adapter that provides a step, and the step's schema. The schema is nil if
// the step is unknown or cannot be used.
func (e *endpointCheck) stepSchema(step writtenStep) (adapter string, s *schema) {
	p := step.at.with("step")
	if e.facts.Adapters == nil || step.name == "" || e.isSuspect(p) {
		return "", nil
	}
	providers := e.installedSteps()[step.name]
	switch {
	case len(providers) == 0 && e.facts.Partial:
		return "", nil
	case len(providers) == 0 && e.reportFailure(p, "steps"):
		return "", nil
	case len(providers) == 0:
		install := "put fairlead-adapter-steps, or the plugin that provides it, into a directory of node.adapter_dirs"
		suggestion := e.suggestion(step.name, sortedKeys(e.installedSteps()), "steps", install)
		e.errorf(p, cmp.Or(e.facts.Remedies["step "+step.name], suggestion), "there is no step %s", quoted(step.name))
		return "", nil
	case len(providers) > 1:
		e.errorf(p, "remove one of the adapters, or rename its step", "step %s is provided by both %s and %s", step.name, providers[0].adapter, providers[1].adapter)
		return "", nil
	}
	found := providers[0]
	beforeSend := step.at[0] == "send_ports" && step.at[2] == "steps"
	if found.Splits && beforeSend {
		e.errorf(p, "move it to the steps of the receive location", "step %s splits messages, which a send port cannot do", step.name)
	}
	s, ok := e.schemas["step "+step.name]
	if !ok {
		var err error
		if s, err = compileSchema(found.Schema); err != nil {
			e.errorf(p, "install another version of adapter "+found.adapter+", and report this to its author", "step %s has an invalid schema: %v", step.name, err)
		}
		e.schemas["step "+step.name] = s
	}
	return found.adapter, s
}

// installedSteps returns the providers of each step, by the step's name.
func (c *deploymentCheck) installedSteps() map[string][]providedStep {
	if c.providers == nil {
		c.providers = stepProviders(c.facts.Adapters)
	}
	return c.providers
}

// stepFacts describes a step, or returns the zero value if it is unknown.
func (c *deploymentCheck) stepFacts(name string) providedStep {
	if providers := c.installedSteps()[name]; len(providers) > 0 {
		return providers[0]
	}
	return providedStep{}
}

// filesOfStep returns the files that a step lists, and whether all of them could be read.
func (c *deploymentCheck) filesOfStep(step writtenStep) (files map[string][]byte, complete bool) {
	files = map[string][]byte{}
	paths, _ := step.values["files"].([]any)
	for _, item := range paths {
		path, _ := item.(string)
		if files[path], complete = c.files[path]; !complete {
			return nil, false
		}
	}
	return files, true
}

// completeSteps copies the settings of steps from the file, and adds each step's adapter to adapters.
func (c *deploymentCheck) completeSteps(list keyPath, steps []Step, adapters map[string]string) {
	for i := range steps {
		at := list.with(strconv.Itoa(i), "with")
		steps[i].With = nil
		if t := c.root.descend(at); t != nil && len(t.keys) > 0 {
			steps[i].With, _ = t.plain().(map[string]any)
		}
		if adapter := c.stepFacts(steps[i].Step).adapter; adapter != "" {
			adapters[steps[i].Step] = adapter
		}
	}
}

// refuseMisplacedReferences rejects references in a key of a host, location or port, except in the
// properties of endpoints and the settings of steps.
func (c *deploymentCheck) refuseMisplacedReferences(p keyPath, v any) {
	const remedy = "use a literal value"
	steps, isList := v.([]any)
	switch key := p[len(p)-1]; {
	case key == "endpoint" && p[0] == "send_ports" && c.gathers(p[1]):
		c.refuseReferences(v, p, remedy, "a batch section allows references only in its steps")
	case key == "endpoint" || c.isHandled(p):
	case slices.Contains(stepKeys, key) && isList:
		for i, item := range steps {
			step, _ := item.(map[string]any)
			for _, key := range slices.DeleteFunc(sortedKeys(step), func(key string) bool { return key == "with" }) {
				c.refuseReferences(step[key], p.with(strconv.Itoa(i), key), remedy, "a step allows references only under with")
			}
		}
	default:
		c.refuseReferences(v, p, remedy, "references are only allowed in endpoint properties")
	}
}
