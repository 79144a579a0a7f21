// Package preview tells what another release, or another version of the defaults, changes for a
// deployment. It reads only the deployment, so it cannot tell whether any message is affected.
package preview

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// Kinds of parts.
const (
	location = "location"
	port     = "port"
	step     = "step"
)

// part is a location, a port or one of their steps.
type part struct {
	kind string
	// name is that of the adapter or step.
	name string
	// endpoint is the location or port, such as "location orders".
	endpoint string
	// settings are the values under endpoint or with, and schema describes them.
	settings map[string]any
	schema   []byte
	// keys are the values of the location or port itself.
	keys map[string]any
	// defaults is the version of the defaults, and filledIn has its values. Only selectors use them.
	defaults string
	filledIn map[string]any
}

func partsOf(d *config.Deployment, adapters map[string]config.AdapterFacts) (all []part) {
	addSteps := func(endpoint string, steps []config.Step) {
		for _, s := range steps {
			p := part{kind: step, name: s.Step, endpoint: endpoint, settings: s.With}
			for _, provided := range adapters[d.StepAdapters[s.Step]].Steps {
				if provided.Name == s.Step {
					p.schema = provided.Schema
				}
			}
			all = append(all, p)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		if d.BatchPortOf(name, true) != "" {
			continue // the file has no such location
		}
		l := d.ReceiveLocations[name]
		endpoint := location + " " + name
		all = append(all, part{kind: location, name: l.Adapter, endpoint: endpoint, settings: l.Endpoint, schema: adapters[l.Adapter].ReceiveSchema, keys: keysOf(l)})
		addSteps(endpoint, l.Steps)
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		p := d.SendPorts[name]
		endpoint := port + " " + cmp.Or(d.BatchPortOf(name, false), name)
		all = append(all, part{kind: port, name: p.Adapter, endpoint: endpoint, settings: p.Endpoint, schema: adapters[p.Adapter].SendSchema, keys: keysOf(p)})
		addSteps(endpoint, p.AllSteps())
	}
	return all
}

func keysOf(entry any) (keys map[string]any) {
	data, _ := json.Marshal(entry) // parsing has already encoded it
	_ = json.Unmarshal(data, &keys)
	return keys
}
