// Package stepconfig converts the steps in a deployment to the form that package pipeline runs.
package stepconfig

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/formula"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/route"
)

// Env holds what the steps of one endpoint refer to.
type Env struct {
	// Files is Deployment.Files.
	Files    map[string][]byte
	Resolver config.Resolver
	// Location and Adapter are the variables of those names in conditions. As in a route, they
	// describe the receive location. A send port has several, so leave both empty for it: the
	// location then comes from each message's fairlead.location, and its adapter from AdapterOf.
	Location, Adapter string
	// AdapterOf returns a receive location's adapter. It may be nil.
	AdapterOf func(location string) string
	// Offline makes steps use what they have for tests instead of other systems.
	Offline bool
}

// Build returns the steps for [pipeline.Runner.Chain]. References are resolved whenever a step is
// opened, not here.
func Build(steps []config.Step, env Env) ([]pipeline.Step, error) {
	built := make([]pipeline.Step, len(steps))
	for i, s := range steps {
		var err error
		if built[i], err = env.build(s); err != nil {
			return nil, fmt.Errorf("step %d (%s): %w", i+1, s.Step, err)
		}
		if s.Step == "xlsx" && slices.ContainsFunc(steps[i:], convertsFromCSV) {
			built[i].Hints = map[string]string{formula.ConvertedProperty: "true"}
		}
	}
	return built, nil
}

func convertsFromCSV(s config.Step) bool {
	return s.Step == "convert" && s.When == "" && s.With["from"] == "csv" && s.With["to"] != "csv"
}

func (env Env) build(s config.Step) (pipeline.Step, error) {
	if env.Offline {
		s.With = offlineSettings(s)
	}
	step := pipeline.Step{
		Name: s.Step, Timeout: time.Duration(s.Timeout), Files: make(map[string][]byte, len(s.Files)),
		Properties: func(ctx context.Context) ([]byte, error) { return env.Resolver.Resolve(ctx, s.With) },
	}
	for _, name := range s.Files {
		content, ok := env.Files[name]
		if !ok {
			return step, fmt.Errorf("file %s is not stored with the deployment; deploy again with fairlead deploy", name)
		}
		step.Files[config.StepFilePath(name)] = content
	}
	if s.When == "" {
		return step, nil
	}
	condition, err := route.CompileCondition(s.When)
	if err != nil {
		return step, fmt.Errorf("when: %w", err)
	}
	step.When = func(properties map[string]string) (bool, error) { return condition.Matches(env.message(properties)) }
	return step, nil
}

func (env Env) message(properties map[string]string) route.Message {
	m := route.Message{Location: cmp.Or(env.Location, properties["fairlead.location"]), Adapter: env.Adapter, Context: properties}
	if m.Adapter == "" && env.AdapterOf != nil {
		m.Adapter = env.AdapterOf(m.Location)
	}
	return m
}

// ID identifies steps by everything in the deployment that can affect their output: the settings
// with references unresolved, the conditions, and the content of the files. It is 0 only if there
// are no steps.
//
// The ledger stores IDs, so the result for the same steps must never change between versions.
func ID(steps []config.Step, files map[string][]byte) uint64 {
	if len(steps) == 0 {
		return 0
	}
	h := sha256.New()
	for _, s := range steps {
		with := []byte("{}")
		if stored := s.StoredSettings(); len(stored) > 0 {
			with, _ = json.Marshal(stored) // the values came from JSON
		}
		fmt.Fprintf(h, "step %q %q %q\n", s.Step, with, s.When)
		for _, name := range s.Files {
			fmt.Fprintf(h, "file %q %x\n", config.StepFilePath(name), sha256.Sum256(files[name]))
		}
	}
	return max(binary.BigEndian.Uint64(h.Sum(nil)), 1)
}
