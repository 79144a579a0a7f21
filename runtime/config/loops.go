package config

import (
	"regexp"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
)

// loops rejects flows that certainly read their own output, and warns of those that may.
func (c *deploymentCheck) loops(d *Deployment) {
	for _, loop := range d.LoopGraph(c.facts.Adapters).Loops(c.inFileOrder("receive_locations")) {
		severity := Warning
		if loop.Certain {
			severity = Error
		}
		port := d.writingPort(loop.Ports[len(loop.Ports)-1])
		c.add(severity, keyPath{"send_ports", port, "endpoint"}, true, loop.Problem(), overlap.LoopRemedy)
	}
}

// LoopGraph returns which of the deployment's locations read the output of its ports.
func (d *Deployment) LoopGraph(adapters map[string]AdapterFacts) *overlap.Flows {
	type side struct {
		adapter string
		receive bool
	}
	rules := map[side]overlap.Rules{}
	rulesOf := func(s side, schema []byte) overlap.Rules {
		if _, ok := rules[s]; !ok {
			rules[s] = overlap.Of(schema)
		}
		return rules[s]
	}
	holdsClaims := map[string]bool{}
	for _, l := range d.ReceiveLocations {
		holdsClaims[l.Claims] = true
	}
	var locations []overlap.Location
	for _, name := range sortedKeys(d.ReceiveLocations) {
		l := d.ReceiveLocations[name]
		adapter := adapters[l.Adapter]
		if l.Enabled && !holdsClaims[name] && adapter.Source != nil {
			locations = append(locations, overlap.Location{
				Name: name, Adapter: l.Adapter, Source: l.Adapter + " " + adapter.Source(l.Endpoint), Endpoint: l.Endpoint,
				Rules: rulesOf(side{l.Adapter, true}, adapter.ReceiveSchema), Steps: len(l.Steps) > 0, Owners: d.Hosts[l.Host].PossibleOwners,
			})
		}
	}
	var ports []overlap.Port
	for _, name := range sortedKeys(d.SendPorts) {
		writer := d.writingPort(name)
		p := d.SendPorts[writer]
		adapter := adapters[p.Adapter]
		if _, read := rules[side{p.Adapter, true}]; !read {
			continue
		}
		if r := rulesOf(side{p.Adapter, false}, adapter.SendSchema); r.DeclaresOutput() {
			ports = append(ports, overlap.Port{
				Name: name, Adapter: p.Adapter, Source: p.Adapter + " " + adapter.Source(p.Endpoint), Endpoint: p.Endpoint,
				Rules: r, Steps: len(p.Steps)+len(d.SendPorts[name].Steps) > 0, Batches: writer != name,
				Owners: d.Hosts[p.Host].PossibleOwners,
			})
		}
	}
	return overlap.NewFlows(locations, ports, d.triggers())
}

// writingPort returns the port that sends the batches of a port, or else the port itself.
func (d *Deployment) writingPort(port string) string {
	if sender := port + batchconfig.SenderSuffix; d.BatchPortOf(sender, false) != "" {
		return sender
	}
	return port
}

// onlyLocationTest matches a condition that does nothing but name a location.
var onlyLocationTest = regexp.MustCompile(`^\s*location\s*==\s*["'][^"'\\]*["']\s*$`)

// triggers returns a function that tells which of a location's messages go to each of its ports.
func (d *Deployment) triggers() func(location string) map[string]overlap.Trigger {
	reach := d.Reach()
	var only []string
	for _, r := range d.Routes {
		only = append(only, r.OnlyLocation())
	}
	return func(location string) map[string]overlap.Trigger {
		triggers := map[string]overlap.Trigger{}
		raise := func(ports []string, to overlap.Trigger) {
			for _, port := range ports {
				triggers[port] = max(triggers[port], to)
			}
		}
		raise(reach(location), overlap.Indirect)
		if to := d.ReceiveLocations[location].To; len(to) > 0 {
			raise(d.withCertainResponses(to), overlap.Unconditional)
			return triggers
		}
		for i, r := range d.Routes {
			switch {
			case r.Application() != appname.Of(location), only[i] != "" && only[i] != location:
			case r.When == "" || onlyLocationTest.MatchString(r.When):
				raise(d.withCertainResponses(r.To), overlap.Unconditional)
			default:
				raise(r.To, overlap.Conditional)
			}
		}
		return triggers
	}
}

// withCertainResponses adds the ports that get a response for every message to the given ports.
func (d *Deployment) withCertainResponses(ports []string) []string {
	all := slices.Clone(ports)
	for i := 0; i < len(all); i++ {
		p := d.SendPorts[all[i]]
		if len(p.AllSteps()) > 0 || len(p.ResponseRoutes) > 0 {
			continue
		}
		for _, next := range p.ResponseTo {
			if !slices.Contains(all, next) {
				all = append(all, next)
			}
		}
	}
	return all
}
