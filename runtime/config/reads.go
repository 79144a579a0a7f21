package config

import (
	"cmp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/overlap"
)

// reader is a receive location whose source identity is known.
type reader struct {
	name, adapter, source string
	endpoint              overlap.Endpoint
	enabled               bool
}

// readers returns the receive locations with a known source, in the order of the file.
func (c *deploymentCheck) readers() (all []reader) {
	for _, name := range c.inFileOrder("receive_locations") {
		if r, ok := c.reader(name); ok {
			all = append(all, r)
		}
	}
	return all
}

func (c *deploymentCheck) reader(name string) (r reader, ok bool) {
	r = reader{name: name, adapter: c.text("receive_locations", name, "adapter"), enabled: c.flag("receive_locations", name, "enabled", true)}
	r.endpoint, ok = c.section("receive_locations", name)["endpoint"].(map[string]any)
	identity := c.facts.Adapters[r.adapter].Source
	if !ok || identity == nil {
		return r, false
	}
	r.source = r.adapter + " " + identity(r.endpoint)
	return r, true
}

// reads returns what an adapter declares about the items that its locations read.
func (c *deploymentCheck) reads(adapter string) overlap.Rules {
	rules, ok := c.rulesOf[adapter]
	if !ok {
		if c.rulesOf == nil {
			c.rulesOf = map[string]overlap.Rules{}
		}
		rules = overlap.Of(c.facts.Adapters[adapter].ReceiveSchema)
		c.rulesOf[adapter] = rules
	}
	return rules
}

// overlaps reports locations that select the same items, so that both would deliver an item or
// one would find it missing. This is an error only if the adapter declares it one, because other
// settings, such as time windows, may keep the locations apart. Locations in reported already
// have a more serious finding.
func (c *deploymentCheck) overlaps(reported map[string]bool) {
	bySource, indexes := map[string][]reader{}, map[string]*overlap.Index{}
	for _, r := range c.readers() {
		rules := c.reads(r.adapter)
		if reported[r.name] || !r.enabled && !rules.Refuse {
			continue
		}
		indexes[r.source] = cmp.Or(indexes[r.source], new(overlap.Index))
		for _, i := range indexes[r.source].Add(rules, r.endpoint) {
			other := bySource[r.source][i]
			shared, ok := rules.Conflict(r.endpoint, other.endpoint)
			if !ok {
				continue
			}
			severity, at := Warning, keyPath{"receive_locations", r.name, "endpoint"}
			if rules.Refuse && r.enabled && other.enabled {
				severity = Error
			}
			if rules.Requires != "" {
				at = at.with(rules.Requires)
			}
			problem := strings.NewReplacer("{{other}}", c.formatPosition(keyPath{"receive_locations", other.name, "endpoint"}), "{{shared}}", shared)
			c.add(severity, at, true, problem.Replace(rules.Problem), rules.Remedy)
			break
		}
		bySource[r.source] = append(bySource[r.source], r)
	}
}
