package config

import (
	"slices"
	"strconv"
	"strings"
)

// steps compares two lists of steps. A step is compared with the next one of the same name, so that
// inserting a step does not make all later ones look changed.
func (c *comparison) steps(of string, was, is any) {
	old, current := plainSteps(was), plainSteps(is)
	if before, after := stepNames(old), stepNames(current); before != after {
		c.lines = append(c.lines, of+"steps are "+after+"; were "+before)
	}
	for i, step := range current {
		j := slices.IndexFunc(old, func(other map[string]any) bool { return other["step"] == step["step"] })
		if j < 0 {
			continue
		}
		earlier, name := old[j], stepName(step)
		old = slices.Delete(old, j, j+1)
		label := of + "step " + strconv.Itoa(i+1) + " (" + name + "): "
		for _, key := range unionKeys(earlier, step) {
			if key == "with" {
				c.compare(label, key, c.concealSettings(earlier), c.concealSettings(step), showUnlessSecret(c.stepSchema(name)))
			} else {
				c.compare(label, key, earlier[key], step[key], shown)
			}
		}
	}
}

func plainSteps(list any) (steps []map[string]any) {
	items, _ := list.([]any)
	for _, item := range items {
		if step, ok := item.(map[string]any); ok {
			steps = append(steps, step)
		}
	}
	return steps
}

func stepName(step map[string]any) string {
	name, _ := step["step"].(string)
	return name
}

func stepNames(steps []map[string]any) string {
	if len(steps) == 0 {
		return "none"
	}
	names := make([]string, len(steps))
	for i, step := range steps {
		names[i] = stepName(step)
	}
	return strings.Join(names, ", ")
}

// stepSchema returns the schema of a step's settings, or nil if the step is unknown or ambiguous.
func (c *comparison) stepSchema(name string) *schema {
	s, known := c.schemas["step "+name]
	if !known {
		if providers := stepProviders(c.adapters)[name]; len(providers) == 1 {
			s, _ = compileSchema(providers[0].Schema) // invalid schemas are reported by the step check
		}
		c.schemas["step "+name] = s
	}
	return s
}

// redactSettings hides the possible secrets in a step's settings.
func (c *comparison) redactSettings(step string, with any) any {
	var root map[string]any
	if s := c.stepSchema(step); s != nil {
		root = s.raw
	}
	return redact(redactMappings(with), root, root)
}

// redactSteps returns a copy of steps without possible secrets.
func (c *comparison) redactSteps(steps []Step) []Step {
	steps = slices.Clone(steps)
	for i, s := range steps {
		if s.With != nil {
			steps[i].With, _ = c.redactSettings(s.Step, s.With).(map[string]any)
		}
	}
	return steps
}
