package config

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/defaults"
)

// The defaults line stands for ordinary settings. Parsing adds them to the file's own, so validation
// and the stored deployment treat them as written. An application can also inherit a version from the
// release that first ran it. It was stored without those settings, and gets them from
// [Deployment.WithAdapterDefaults]. The same goes for settings with [defaults.SinceKeyword].

// defaultTables decodes each table of the adapters once.
type defaultTables struct {
	adapters map[string]AdapterFacts
	decoded  map[[3]string]defaults.Table
	read     func(schema []byte) defaults.Table
}

func newDefaultTables(adapters map[string]AdapterFacts) defaultTables {
	return defaultTables{adapters, map[[3]string]defaults.Table{}, defaults.Of}
}

// storedDefaultTables has only the settings that are stored for a version.
func storedDefaultTables(adapters map[string]AdapterFacts, version string) defaultTables {
	t := newDefaultTables(adapters)
	t.read = func(schema []byte) defaults.Table { return defaults.StoredOf(schema, version) }
	return t
}

func (t defaultTables) schema(section, adapter string) []byte {
	if section == "send_ports" {
		return t.adapters[adapter].SendSchema
	}
	return t.adapters[adapter].ReceiveSchema
}

func (t defaultTables) endpoint(section, adapter string) defaults.Table {
	return t.decode([3]string{adapter, section}, t.schema(section, adapter))
}

func (t defaultTables) step(adapter, name string) defaults.Table {
	for _, s := range t.adapters[adapter].Steps {
		if s.Name == name {
			return t.decode([3]string{adapter, "steps", name}, s.Schema)
		}
	}
	return nil
}

func (t defaultTables) decode(key [3]string, schema []byte) defaults.Table {
	if _, ok := t.decoded[key]; !ok {
		t.decoded[key] = t.read(schema)
	}
	return t.decoded[key]
}

// versionIn returns the version of a defaults line. It accepts 0.6 without quotes, and 0.6.0.
func versionIn(line *tree) string {
	return strings.TrimSuffix(fmt.Sprint(line.value), ".0")
}

// defaultsAt returns the table of a section of the deployment schema.
func (s *schema) defaultsAt(path ...string) defaults.Table {
	data, _ := json.Marshal(subschema(s.raw, path...)) // it came from JSON
	return defaults.Of(data)
}

// applyBatchDefaults comes before applyDefaults, because batch sections determine which endpoints exist.
func (d *document) applyBatchDefaults(s *schema, inherited string) {
	version := inherited
	if line := d.root.child(defaults.Key); line != nil {
		version = versionIn(line)
	}
	ports := d.root.child("send_ports")
	if ports == nil {
		return
	}
	table := s.defaultsAt("send_ports", "*", "batch")
	for _, port := range ports.fields {
		if batch := port.child("batch"); batch != nil {
			port.set("batch", batch.withDefaults(table, version))
		}
	}
}

// applyDefaults adds the settings of the file's defaults line to the tree. The adapters must be loaded.
func (c *deploymentCheck) applyDefaults() {
	line := c.root.child(defaults.Key)
	if line == nil {
		return
	}
	version := versionIn(line)
	if !slices.Contains(defaults.Versions, version) {
		at := keyPath{defaults.Key}
		c.errorf(at, "use "+defaults.Line+", or upgrade Fairlead if the file is for a later release", "must be one of %s", strings.Join(defaults.Versions, ", "))
		c.handle(at)
		return
	}
	c.root.set(defaults.Key, &tree{key: line.key, at: line.at, value: version})

	tables := storedDefaultTables(c.facts.Adapters, version)
	for _, section := range []string{"receive_locations", "send_ports"} {
		own := c.schema.defaultsAt(section, "*")
		for _, name := range c.names(section) {
			entry := c.root.child(section).child(name)
			if entry.kind != mapKind {
				continue
			}
			entry = entry.withDefaults(own, version)
			if endpoint := entry.child("endpoint"); endpoint != nil {
				adapter := c.text(section, name, "adapter")
				resolved := endpoint.withDefaults(tables.endpoint(section, adapter), version)
				hazards := defaults.HazardsOf(tables.schema(section, adapter))
				c.warnOfHazards(keyPath{section, name, "endpoint"}, hazards, endpoint, resolved, version)
				entry.set("endpoint", resolved)
			}
			for _, key := range stepKeys {
				if steps := entry.child(key); steps != nil {
					entry.set(key, c.stepsWithDefaults(steps, tables, version))
				}
			}
			c.root.child(section).set(name, entry)
		}
	}
	c.value = c.root.plain().(map[string]any)
}

func (c *deploymentCheck) stepsWithDefaults(steps *tree, tables defaultTables, version string) *tree {
	out := *steps
	out.items = mapItems(steps.items, func(step *tree) *tree {
		if step.child("step") == nil {
			return step
		}
		name, _ := step.child("step").value.(string)
		with := step.child("with")
		if with == nil {
			with = newMap(step.where())
		}
		step = step.without()
		step.set("with", with.withDefaults(tables.step(c.stepFacts(name).adapter, name), version))
		return step
	})
	return &out
}

// withDefaults returns a mapping with the settings that a version adds to it. It is a copy, because
// YAML aliases share their trees.
func (t *tree) withDefaults(table defaults.Table, version string) *tree {
	given, isMap := t.plain().(map[string]any)
	if !isMap {
		return t // the schema reports it
	}
	out := t.without()
	missing := table.Missing(version, given)
	for _, key := range sortedKeys(missing) {
		out.set(key, &tree{key: t.where(), at: t.where(), value: missing[key]})
	}
	return out
}

// addVersionedDefaults adds the settings that the adapters declare for each application's version of
// the defaults. d must own its maps of endpoints.
func (d *Deployment) addVersionedDefaults(tables defaultTables) {
	steps := func(list []Step, version string) []Step {
		return mapItems(list, func(s Step) Step {
			s.With = tables.step(d.StepAdapters[s.Step], s.Step).Apply(version, s.With)
			return s
		})
	}
	for name, l := range d.ReceiveLocations {
		if version := d.defaultsOf(name); version != "" {
			l.Endpoint = tables.endpoint("receive_locations", l.Adapter).Apply(version, l.Endpoint)
			l.Steps = steps(l.Steps, version)
			d.ReceiveLocations[name] = l
		}
	}
	for name, p := range d.SendPorts {
		if version := d.defaultsOf(name); version != "" {
			p.Endpoint = tables.endpoint("send_ports", p.Adapter).Apply(version, p.Endpoint)
			p.Steps = steps(p.Steps, version)
			p.ResponseSteps = steps(p.ResponseSteps, version)
			d.SendPorts[name] = p
		}
	}
}

// RepeatsEarly reports whether a port has defaults from before 0.6, with which an ordered flow repeats an
// unanswered send early. It is not a setting, because nodes of 0.6.0 and 0.7.0 would not know the key.
func (d *Deployment) RepeatsEarly(port string) bool {
	return slices.Contains([]string{"", defaults.Oldest, defaults.Implied}, d.defaultsOf(port))
}

// defaultsOf returns the version of an endpoint's defaults, or "".
func (d *Deployment) defaultsOf(endpoint string) string {
	if d.unionDefaults != nil {
		return d.unionDefaults[appname.Of(endpoint)]
	}
	return d.Defaults
}
