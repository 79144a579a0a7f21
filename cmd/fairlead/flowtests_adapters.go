package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// parseWithUsedAdapters validates a deployment, and starts only the adapters that it uses. If that fails,
// it starts the others too: a placeholder may refer to one, and errors suggest their names.
func (v *validator) parseWithUsedAdapters(source *deploymentSource) (d *config.Deployment, err error) {
	used := usedAdapters(source)
	others := func(b handler.Binary) bool { return !used(b) }
	for _, wanted := range []func(handler.Binary) bool{used, others} {
		var facts config.Facts
		if facts, err = v.addAdapters(wanted); err != nil {
			return nil, err
		}
		facts.Files = source.files()
		if d, err = config.ParseDeployment(source.name, source.source, facts); err == nil {
			return d, nil
		}
	}
	return nil, source.mapPositions(err)
}

// usedAdapters selects the adapters of a deployment's endpoints, and those that may provide its steps.
func usedAdapters(source *deploymentSource) func(handler.Binary) bool {
	d, err := config.ParseDeployment(source.name, source.source, config.Facts{})
	if err != nil { // the full validation reports it
		return func(handler.Binary) bool { return true }
	}
	names := map[string]bool{}
	steps := 0
	for _, l := range d.ReceiveLocations {
		names[l.Adapter] = true
		steps += len(l.Steps)
	}
	for _, p := range d.SendPorts {
		names[p.Adapter] = true
		steps += len(p.AllSteps())
	}
	return func(b handler.Binary) bool {
		if names[b.Name] {
			return true
		}
		return steps > 0 && builtin.MayHaveSteps(b.Name, b.Path)
	}
}
