package config

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/route"
)

// AllSteps returns the port's steps, followed by its response steps.
func (p SendPort) AllSteps() []Step { return slices.Concat(p.Steps, p.ResponseSteps) }

// ResponsePorts returns the ports that can get the port's responses, possibly with duplicates.
func (p SendPort) ResponsePorts() []string {
	ports := slices.Clone(p.ResponseTo)
	for _, r := range p.ResponseRoutes {
		ports = append(ports, r.To...)
	}
	return ports
}

// ResponseTable returns the compiled response_to and response_routes of a validated port.
func (p SendPort) ResponseTable() (*route.Table, error) {
	var rules []route.Rule
	for _, r := range p.ResponseRoutes {
		rules = append(rules, route.Rule{Name: r.Name, When: r.When, To: r.To})
	}
	return route.Compile(append(rules, route.Rule{To: p.ResponseTo}))
}
