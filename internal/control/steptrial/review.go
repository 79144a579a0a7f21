package steptrial

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// withReview returns steps whose transforms warn about doubtful results, unless they set review themselves.
func withReview(steps []config.Step, binaries []handler.Binary) []config.Step {
	steps = slices.Clone(steps)
	for i, s := range steps {
		if s.Step == "transform" && hasSetting(binaries, s.Step, "review") { // a pinned plugin may be older
			steps[i].With = map[string]any{"review": true}
			maps.Copy(steps[i].With, s.With)
		}
	}
	return steps
}

func hasSetting(binaries []handler.Binary, step, setting string) bool {
	_, described, _ := handler.LookupStep(binaries, step) // opening it reports a missing step
	var schema struct{ Properties map[string]json.RawMessage }
	return json.Unmarshal(described.GetSchema(), &schema) == nil && schema.Properties[setting] != nil
}

// NewWarnings adds the warnings that runs have caused to Warnings, and returns those that it has added.
func (t *Trial) NewWarnings(ctx context.Context) []string {
	current, _ := t.chain.Warnings(ctx) // a run reports a step that is broken
	added := slices.DeleteFunc(current, func(text string) bool { return slices.Contains(t.Warnings, text) })
	t.Warnings = append(t.Warnings, added...)
	return added
}
