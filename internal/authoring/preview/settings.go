package preview

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Setting is a value that a version of the defaults gives to endpoints or their steps.
type Setting struct {
	// Key is relative to the endpoint, such as keep or endpoint.tls. A step's starts with the step's name.
	Key       string   `json:"key"`
	Value     any      `json:"value"`
	Endpoints []string `json:"endpoints"`
}

// Settings returns what a version of the defaults adds to a deployment that has no defaults line.
func Settings(d *config.Deployment, adapters map[string]config.AdapterFacts, version string) ([]Setting, error) {
	own, err := ownTables()
	if err != nil {
		return nil, err
	}
	found := map[string]Setting{}
	add := func(endpoint, prefix string, values map[string]any) {
		for key, value := range values {
			id := fmt.Sprint(prefix, key, "=", value)
			found[id] = Setting{prefix + key, value, append(found[id].Endpoints, endpoint)}
		}
	}
	tables := map[[2]string]defaults.Table{}
	for _, p := range partsOf(d, adapters) {
		id := [2]string{p.kind, p.name}
		if _, decoded := tables[id]; !decoded {
			tables[id] = defaults.Of(p.schema)
		}
		prefix := "endpoint."
		if p.kind == step {
			prefix = p.name + "."
		}
		add(p.endpoint, prefix, tables[id].Missing(version, p.settings))
		add(p.endpoint, "", own[p.kind].Missing(version, p.keys))
		if p.name == batchconfig.Adapter && p.keys["steps"] != nil {
			add(p.endpoint, "batch.", own[batch].Missing(version, p.settings))
		}
	}
	var all []Setting
	for _, id := range slices.Sorted(maps.Keys(found)) {
		s := found[id]
		s.Endpoints = slices.Compact(s.Endpoints)
		all = append(all, s)
	}
	return all, nil
}

const batch = "batch"

// ownTables returns the tables for the keys of locations, ports and batch sections.
func ownTables() (map[string]defaults.Table, error) {
	data, err := config.DeploymentSchema()
	if err != nil {
		return nil, err
	}
	var schema struct {
		Properties map[string]struct{ AdditionalProperties json.RawMessage }
	}
	if err := json.Unmarshal(data, &schema); err != nil {
		return nil, fmt.Errorf("read the deployment schema: %w", err)
	}
	var ports struct{ Properties map[string]json.RawMessage }
	if err := json.Unmarshal(schema.Properties["send_ports"].AdditionalProperties, &ports); err != nil {
		return nil, fmt.Errorf("read the schema of send ports: %w", err)
	}
	return map[string]defaults.Table{
		batch:    defaults.Of(ports.Properties[batch]),
		location: defaults.Of(schema.Properties["receive_locations"].AdditionalProperties),
		port:     defaults.Of(schema.Properties["send_ports"].AdditionalProperties),
	}, nil
}
