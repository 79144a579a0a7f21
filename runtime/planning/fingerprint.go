package planning

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// useSecrets notes which of the cluster's secrets the endpoints refer to.
func (g *Group) useSecrets(changed map[string]uint64) {
	if len(changed) == 0 {
		return
	}
	g.secrets = map[string]uint64{}
	for _, h := range g.Hosts {
		for _, endpoints := range h.Endpoints {
			for _, e := range endpoints {
				for _, name := range config.SecretsIn(e.Properties) {
					g.secrets[name] = changed[name]
				}
			}
		}
	}
}

// fingerprint tells plans apart by all that the group's work is built from. It holds no
// resolved secrets.
func (g *Group) fingerprint(d *config.Deployment) {
	var all []any
	for _, h := range g.Hosts {
		all = append(all, h.Name, h.Restart, h.binaries)
		if h.Memory > 0 {
			all = append(all, h.Memory)
		}
		for _, adapter := range slices.Sorted(maps.Keys(h.Endpoints)) {
			for _, e := range h.Endpoints[adapter] {
				if e.Receive {
					l := d.ReceiveLocations[e.Name]
					l.Attention, l.Expect = 0, nil // nothing starts anew for them
					all = append(all, e.Name, l)
				} else {
					all = append(all, e.Name, d.SendPorts[e.Name])
				}
			}
		}
	}
	if len(g.secrets) > 0 {
		all = append(all, g.secrets)
	}
	if slices.ContainsFunc(g.Locations, func(l exchange.Location) bool { return l.Route != nil }) {
		all = append(all, d.Routes)
	}
	reach, ports := d.Reach(), map[string]config.SendPort{}
	for _, l := range g.Locations {
		all = append(all, l.Record)
		for _, p := range reach(l.Name) {
			port := d.SendPorts[p]
			port.Endpoint = nil // the port's own host follows its endpoint
			ports[p] = port
			all = append(all, g.Ports[p].Destination)
		}
	}
	all = append(all, ports)
	data, err := json.Marshal(all)
	if err != nil { // the values came from JSON
		panic("planning: " + err.Error())
	}
	g.Fingerprint = string(data)
}
