package stepconfig

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// AddFacts adds a binary's steps to the facts that deployments are validated against. checks runs
// the steps' own validation.
func AddFacts(to *config.AdapterFacts, b handler.Binary, checks *handler.Checks) {
	for _, s := range b.Steps.List() {
		to.Steps = append(to.Steps, config.StepFacts{Name: s.GetName(), Schema: s.GetSchema(), Context: s.GetContext(), Splits: s.GetSplits()})
	}
	to.CheckStep = func(ctx context.Context, step string, properties []byte, files map[string][]byte) ([]config.Problem, error) {
		found, err := checks.CheckStep(ctx, step, properties, files)
		problems := make([]config.Problem, len(found))
		for i, p := range found {
			problems[i] = config.Problem(p)
		}
		return problems, err
	}
}
