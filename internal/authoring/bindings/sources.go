package bindings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// sourceCheck finds the locations that read their own output or another's items. Unlike validation,
// it includes disabled locations, because they are enabled later, or still run in BizTalk.
// A location that BizTalk had disabled is a spare, and never blocks one that was enabled.
type sourceCheck struct {
	*converter
	deployment *config.Deployment
	adapters   map[string]config.AdapterFacts
}

// checkSources records a rejection for each such location, and returns warnings for partial overlaps.
func (c *converter) checkSources(d *config.Deployment, checks Checks) (warnings config.Findings, err error) {
	s := sourceCheck{c, d, checks.Adapters}
	if checks.Load != nil {
		if s.adapters, err = checks.Load(func(_, _ string) bool { return false }); err != nil {
			return nil, err
		}
	}
	s.checkLoops()
	return s.checkOverlaps(), nil
}

func (s sourceCheck) contest(l *location, problem, remedy string) {
	s.rejections[rejected{"receive_locations." + l.name, contested}] = strings.TrimSuffix(problem+"; "+remedy, "; ")
}

func (s sourceCheck) checkLoops() {
	active, all := s.loopGraph(false), s.loopGraph(true)
	for _, l := range s.locations {
		graph := all
		if l.enabled {
			graph = active
		}
		if loop, ok := graph.LoopOf(l.name); ok {
			s.contest(l, loop.Problem(), overlap.LoopRemedy)
		}
	}
}

func (s sourceCheck) loopGraph(withSpares bool) *overlap.Flows {
	d := *s.deployment
	d.ReceiveLocations = maps.Clone(d.ReceiveLocations)
	for _, l := range s.locations {
		parsed := d.ReceiveLocations[l.name]
		parsed.Enabled = l.enabled || withSpares
		d.ReceiveLocations[l.name] = parsed
	}
	return d.LoopGraph(s.adapters)
}

func (s sourceCheck) checkOverlaps() (warnings config.Findings) {
	type source struct{ adapter, identity string }
	readers := map[source][]*location{}
	for _, l := range s.locations {
		parsed := s.deployment.ReceiveLocations[l.name]
		if identify := s.adapters[parsed.Adapter].Source; identify != nil {
			key := source{parsed.Adapter, identify(parsed.Endpoint)}
			readers[key] = append(readers[key], l)
		}
	}
	for key, locations := range readers {
		rules := overlap.Of(s.adapters[key.adapter].ReceiveSchema)
		for _, l := range locations {
			if warning, ok := s.checkOverlap(l, locations, rules); ok && !s.isReported(warning) {
				warnings = append(warnings, warning)
			}
		}
	}
	return warnings
}

// checkOverlap compares a location with the others of its source.
func (s sourceCheck) checkOverlap(l *location, others []*location, rules overlap.Rules) (warning config.Finding, found bool) {
	own := s.deployment.ReceiveLocations[l.name].Endpoint
	for _, other := range others {
		if other == l || l.enabled && !other.enabled {
			continue
		}
		theirs := s.deployment.ReceiveLocations[other.name].Endpoint
		shared, ok := rules.Conflict(own, theirs)
		if !ok {
			continue
		}
		problem := strings.NewReplacer("{{other}}", other.of, "{{shared}}", shared).Replace(rules.Problem)
		if rules.Nested(own, theirs) {
			s.contest(l, problem, rules.Remedy)
			return warning, false
		}
		warning = config.Finding{Path: fmt.Sprintf("receive_locations.%s.endpoint", l.name), Problem: problem, Remedy: rules.Remedy}
		found = true
	}
	return warning, found
}

func (s sourceCheck) isReported(warning config.Finding) bool {
	return slices.ContainsFunc(s.deployment.Warnings, func(f config.Finding) bool {
		return f.Path == warning.Path && f.Remedy == warning.Remedy
	})
}
