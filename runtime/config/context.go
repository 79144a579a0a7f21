package config

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// declared has the parts of an adapter's schema that describe the items of its receive locations.
type declared struct {
	// Context lists the items' context properties. Older adapters declare none.
	Context []string `json:"x-fairlead-context"`
}

func (c *deploymentCheck) declaredBy(adapter string) declared {
	var d declared
	_ = json.Unmarshal(c.facts.Adapters[adapter].ReceiveSchema, &d) // invalid schemas are reported by the endpoint check
	return d
}

// takesFiles reports whether an adapter's receive locations select files from a directory.
func (c *deploymentCheck) takesFiles(adapter string) bool {
	rules := c.reads(adapter)
	return rules.Directory != "" && rules.Pattern != ""
}

// undeclaredPlaceholders rejects placeholders for context properties that no adapter or step declares.
func (e *endpointCheck) undeclaredPlaceholders(root map[string]any, values map[string]any, p keyPath) {
	var known *declaredContext
	eachText(root, root, values, p, func(s map[string]any, text string, at keyPath) {
		if !takesPlaceholders(s) && values[templateEnabler(root, at[len(p)])] == nil {
			return
		}
		t, err := sdk.ParseTemplate(text)
		if err != nil || e.facts.Partial {
			return
		}
		for _, name := range t.Foreign() {
			if known == nil {
				known = e.declaredContext()
			}
			if !known.allows(name) && e.facts.Load != nil {
				_ = e.loadAllAdapters() // if that fails, the loaded adapters decide
				known = e.declaredContext()
			}
			if known.allows(name) {
				continue
			}
			remedy := e.suggestion(name, known.names, "context properties", "install the adapter that sets it")
			e.errorf(at, counterRemedy(name, "counters, and define it in the top-level counters section", remedy), "no installed adapter sets {{%s}}", name)
			e.suspect(at)
		}
	})
}

// declaredContext has the context properties of all loaded adapters and steps, and of the counters.
type declaredContext struct {
	names  []string
	silent map[string]bool // adapters that declare no context properties
}

func (c *deploymentCheck) declaredContext() *declaredContext {
	known := &declaredContext{silent: map[string]bool{}}
	for adapter := range c.facts.Adapters {
		context := c.declaredBy(adapter).Context
		known.names = append(known.names, context...)
		known.silent[adapter] = len(context) == 0
	}
	known.names = slices.Concat(known.names, c.stepContext(), counterProperties(c.names("counters")))
	slices.Sort(known.names)
	known.names = slices.Compact(known.names)
	return known
}

func (d *declaredContext) allows(property string) bool {
	adapter, _, _ := strings.Cut(property, ".")
	return d.silent[adapter] || declares(d.names, property)
}
