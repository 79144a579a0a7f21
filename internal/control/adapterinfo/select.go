package adapterinfo

import (
	"context"
	"log/slog"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// Files returns the names and paths of the adapters in dirs. It neither hashes nor starts them.
func Files(dirs []string, log *slog.Logger) (files []handler.Binary) {
	handler.ScanFunc(context.Background(), dirs, log, func(b handler.Binary) bool {
		files = append(files, b)
		return false
	})
	return files
}

// maxConcurrentLoads is the number of adapters that one caller loads at a time.
const maxConcurrentLoads = 2

// Each calls load concurrently for the adapters, and waits for all calls.
func Each[T any](adapters []T, load func(*T)) {
	var g errgroup.Group
	g.SetLimit(maxConcurrentLoads)
	for i := range adapters {
		g.Go(func() error {
			load(&adapters[i])
			return nil
		})
	}
	_ = g.Wait() // no call returns an error
}

// Selector chooses the installed adapters to load.
type Selector = func(name, path string) bool

// All selects every adapter.
func All(string, string) bool { return true }

// Named selects adapters by name.
func Named(names ...string) Selector {
	return func(name, _ string) bool { return slices.Contains(names, name) }
}

// UsedBy selects the adapters of the deployments' endpoints and steps. It skips nil deployments.
func UsedBy(deployments ...*config.Deployment) Selector {
	used := map[string]bool{}
	hasUnknownSteps := false // validation records the provider of a step only if it knows it
	addSteps := func(d *config.Deployment, steps []config.Step) {
		for _, s := range steps {
			provider, known := d.StepAdapters[s.Step]
			used[provider] = true
			hasUnknownSteps = hasUnknownSteps || !known
		}
	}
	for _, d := range deployments {
		if d == nil {
			continue
		}
		for _, l := range d.ReceiveLocations {
			used[l.Adapter] = true
			addSteps(d, l.Steps)
		}
		for _, p := range d.SendPorts {
			used[p.Adapter] = true
			addSteps(d, p.AllSteps())
		}
	}
	return func(name, path string) bool {
		return used[name] || hasUnknownSteps && builtin.MayHaveSteps(name, path)
	}
}
