package planning

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// Process returns a fingerprint of the settings that an adapter's process cannot change while it
// runs.
func (h Host) Process(adapter string) string { return hash(h.binaries[adapter], h.Memory) }

// fingerprint sets the fingerprints of the endpoints and the group. secrets holds the ledger
// index at which each secret was last set. Routes and port policies are excluded, because the
// exchange applies them without a restart.
func (g *Group) fingerprint(d *config.Deployment, secrets map[string]uint64, n Node) {
	locations := map[string]*exchange.Location{}
	for i := range g.Locations {
		locations[g.Locations[i].Name] = &g.Locations[i]
	}
	all := map[string]any{}
	g.FlowFingerprints = map[string]string{}
	for _, h := range g.Hosts {
		handlers := map[string][]string{}
		for adapter, endpoints := range h.Endpoints {
			handlers[adapter] = []string{h.Process(adapter)}
			for i := range endpoints {
				e := &endpoints[i]
				used := secretsOf(e.Properties, secrets)
				if n.Renewals != nil {
					used[""] = n.Renewals(e.Name, e.Receive, e.Properties) // no secret has this name
				}
				if e.Receive {
					g.FlowFingerprints[e.Name] = flowFingerprint(d.ReceiveLocations[e.Name], locations[e.Name], g.LocationSteps[e.Name])
					e.Fingerprint = hash(g.FlowFingerprints[e.Name], e.Properties, e.Source, used)
				} else {
					e.Fingerprint = hash(e.Name, e.Properties, e.MaxInFlight, e.Rate, e.Ordered, e.Destination, e.HoldsClaims, used)
				}
				handlers[adapter] = append(handlers[adapter], e.Fingerprint)
			}
		}
		all[h.Name] = handlers
	}
	g.Fingerprint, g.PortFingerprints = hash(all), map[string]string{}
	reach := d.Reach()
	for _, l := range g.Locations {
		for _, name := range reach(l.Name) {
			if p := d.SendPorts[name]; g.PortFingerprints[name] == "" {
				p.Description, p.Repetition = "", config.Repetition{}
				g.PortFingerprints[name] = hash(p, secretsOf(p.Endpoint, secrets), g.PortSteps[name].fingerprint()+g.ResponseSteps[name].fingerprint())
			}
		}
	}
}

func flowFingerprint(l config.ReceiveLocation, planned *exchange.Location, steps *Steps) string {
	l.Endpoint, l.Source = nil, ""            // Record shows whether the source is another one
	l.Attention, l.Expect, l.Was = 0, nil, "" // the running location does not use them
	l.Start = ""
	l.Description, l.Repetition = "", config.Repetition{}
	return hash(planned.Name, l, planned.Record, planned.HoldsClaims, steps.fingerprint())
}

// secretsOf selects the secrets that an endpoint refers to.
func secretsOf(properties map[string]any, secrets map[string]uint64) map[string]uint64 {
	used := map[string]uint64{}
	for _, name := range config.SecretsIn(properties) {
		used[name] = secrets[name]
	}
	return used
}

func hash(values ...any) string {
	data, err := json.Marshal(values)
	if err != nil { // the values came from JSON
		panic("planning: " + err.Error())
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}
