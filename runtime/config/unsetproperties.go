package config

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/expression"
	"github.com/fairlead-io/fairlead/sdk"
)

// propertyUse matches context["NAME"] and "NAME" in context.
var propertyUse = regexp.MustCompile(`\bcontext\s*\[\s*["']([^"']+)["']\s*\]|["']([^"']+)["']\s+in\s+context\s*(?:$|[^\[\s])`)

// runtimeProperties can be set whatever the adapter is.
var runtimeProperties = []string{"fairlead.", "trace.", "claim.", "batch."}

// propertySet describes the properties that messages can have at some point of a flow.
type propertySet struct {
	names []string
	// undeclared means that an adapter declares no properties, and unknown that anything is possible.
	undeclared, unknown bool
}

func (s propertySet) with(o propertySet) propertySet {
	return propertySet{
		names:      union(s.names, o.names),
		undeclared: s.undeclared || o.undeclared, unknown: s.unknown || o.unknown,
	}
}

func (s propertySet) equals(o propertySet) bool {
	return slices.Equal(s.names, o.names) && s.undeclared == o.undeclared && s.unknown == o.unknown
}

func union(a, b []string) []string {
	if slices.Equal(a, b) { // most locations of a large deployment are alike
		return a
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// propertyCheck warns of conditions and placeholders that use a property which no source sets.
type propertyCheck struct {
	*deploymentCheck
	adapters map[string]propertySet
}

func (c *deploymentCheck) unsetProperties(d *Deployment) {
	p := propertyCheck{c, map[string]propertySet{}}
	atPort, routed := map[string]propertySet{}, map[string]propertySet{} // routed[""] is for all locations
	var lastSet propertySet
	var lastPorts []string
	for _, name := range c.names("receive_locations") {
		l, at := d.ReceiveLocations[name], keyPath{"receive_locations", name}
		set := p.ofAdapter(l.Adapter)
		set.unknown = set.unknown || l.Claims != ""
		p.checkPlaceholders(at, l.Adapter+" receive", l.Endpoint, set)
		set = p.checkSteps(at.with("steps"), l.Steps, set)
		p.checkExpression(at.with("order_by"), l.OrderBy, set)
		if len(l.To) == 0 {
			routed[name], routed[""] = set, routed[""].with(set)
		}
		ports := append([]string{l.FailedTo}, c.reach(name)...)
		if set.equals(lastSet) && slices.Equal(ports, lastPorts) { // as with the rows of a table
			continue
		}
		lastSet, lastPorts = set, ports
		for _, port := range ports {
			p.follow(d, port, set, atPort)
		}
	}
	for i, r := range d.Routes {
		if set, ok := routed[onlyFor(r.When)]; ok {
			p.checkExpression(keyPath{"routes", strconv.Itoa(i), "when"}, r.When, set)
		}
	}
	for _, name := range sortedKeys(atPort) {
		port, at := d.SendPorts[name], keyPath{"send_ports", name}
		numbered := p.checkCounters(d, name, atPort[name])
		p.checkPlaceholders(at, port.Adapter+" send", port.Endpoint, p.checkSteps(at.with("steps"), port.Steps, numbered))
		result := p.checkSteps(at.with("response_steps"), port.ResponseSteps, p.ofResponse(port, atPort[name]))
		for i, r := range port.ResponseRoutes {
			p.checkExpression(at.with("response_routes", strconv.Itoa(i), "when"), r.When, result)
		}
	}
}

func (p propertyCheck) ofAdapter(adapter string) propertySet {
	set, ok := p.adapters[adapter]
	if !ok {
		_, installed := p.facts.Adapters[adapter]
		set.names = p.declaredBy(adapter).Context
		set.undeclared, set.unknown = len(set.names) == 0, !installed
		if p.takesFiles(adapter) {
			set.names = append(set.names, adapter+".done_file")
		}
		slices.Sort(set.names)
		p.adapters[adapter] = set
	}
	return set
}

func (p propertyCheck) ofStep(s Step) propertySet {
	return propertySet{names: p.stepFacts(s.Step).Context, unknown: len(p.installedSteps()[s.Step]) == 0}
}

// follow adds a set to the properties at a port, and at the ports that it leads to.
func (p propertyCheck) follow(d *Deployment, name string, set propertySet, atPort map[string]propertySet) {
	port, deployed := d.SendPorts[name]
	was, seen := atPort[name]
	set = was.with(set)
	if !deployed || seen && set.equals(was) {
		return
	}
	atPort[name] = set
	p.follow(d, port.Backup, set, atPort)
	p.follow(d, port.FailedTo, set, atPort)
	p.follow(d, port.ClaimCheck.Port, p.ofSent(port, set), atPort)
	for _, next := range port.ResponsePorts() {
		p.follow(d, next, p.afterSteps(port.ResponseSteps, p.ofResponse(port, set)), atPort)
	}
}

func (p propertyCheck) afterSteps(steps []Step, set propertySet) propertySet {
	for _, s := range steps {
		set = set.with(p.ofStep(s))
	}
	return set
}

// ofSent returns the properties with which a port sends a message.
func (p propertyCheck) ofSent(port SendPort, set propertySet) propertySet {
	return p.afterSteps(port.Steps, set.with(propertySet{names: counterProperties(port.Counters)}))
}

// ofResponse returns the properties of a port's response, before its response steps.
func (p propertyCheck) ofResponse(port SendPort, set propertySet) propertySet {
	set = p.ofSent(port, set)
	own := p.ofAdapter(port.Adapter)
	// An adapter declares the properties of its items and of its responses together, but only an item is a row.
	own.names = slices.DeleteFunc(slices.Clone(own.names), func(name string) bool { return strings.HasSuffix(name, ".column.") })
	return set.with(own)
}

// checkSteps returns the properties after the steps.
func (p propertyCheck) checkSteps(at keyPath, steps []Step, set propertySet) propertySet {
	for i, s := range steps {
		step := at.with(strconv.Itoa(i))
		p.checkExpression(step.with("when"), s.When, set)
		set = set.with(p.ofStep(s))
		eachText(nil, nil, s.With, step.with("with"), func(_ map[string]any, text string, at keyPath) { p.checkExpression(at, text, set) })
	}
	return set
}

func (p propertyCheck) checkExpression(at keyPath, text string, set propertySet) {
	var names []string
	for _, use := range propertyUse.FindAllStringSubmatch(text, -1) {
		if !strings.HasPrefix(use[1], expression.FailPrefix) {
			names = append(names, use[1]+use[2])
		}
	}
	p.warnUnset(at, names, set)
}

func (p propertyCheck) checkPlaceholders(at keyPath, schema string, endpoint map[string]any, set propertySet) {
	s := p.schemas[schema]
	if s == nil {
		return
	}
	eachText(s.raw, s.raw, endpoint, at.with("endpoint"), func(about map[string]any, text string, at keyPath) {
		isTemplate := takesPlaceholders(about) || endpoint[templateEnabler(s.raw, at[len(at)-1])] != nil
		if t, err := sdk.ParseTemplate(text); err == nil && (isTemplate || at[len(at)-2] == headersKey) {
			p.warnUnset(at, slices.DeleteFunc(t.Properties(), func(name string) bool { return name == "filename" }), set)
		}
	})
}

func (p propertyCheck) warnUnset(at keyPath, names []string, set propertySet) {
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		prefix, last, _ := strings.Cut(name, ".")
		// An adapter without declarations may set anything but another adapter's properties.
		if set.unknown || declares(set.names, name) || declares(runtimeProperties, name) || set.undeclared && p.ofAdapter(prefix).undeclared {
			continue
		}
		remedy := p.suggestion(name, set.names, "available properties", "see the properties of the location's adapter")
		if i := slices.IndexFunc(set.names, func(known string) bool { return last != "" && strings.HasSuffix(known, "."+last) }); i >= 0 {
			remedy = "did you mean " + set.names[i] + "?"
		}
		p.warnf(at, counterRemedy(name, "counters", remedy), "no receive location or step before this point sets the property %s", quoted(name))
	}
}
