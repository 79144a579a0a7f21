package planning

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
)

// Steps is the desired state of one endpoint's processing steps. It must not be modified.
type Steps struct {
	// Endpoint is the name of a receive location (if Receive is true) or a send port, and Host is
	// its host.
	Endpoint, Host string
	Receive        bool
	// Response means that these are a port's response steps.
	Response bool
	// Own means that the endpoint runs in this group. Otherwise it is a port that the group sends to.
	Own bool
	// Adapter is the adapter of a receive location.
	Adapter string
	List    []config.Step
	// Files is Deployment.Files.
	Files map[string][]byte
	// Binaries has the checksums of the plugins that provide the steps, by name.
	Binaries map[string]string
	// Memory is the limit for each process, in bytes; 0 means unlimited.
	Memory int64
	// Process is equal for steps that can share their processes. Fingerprint is equal for steps
	// that need not be reopened.
	Process, Fingerprint string
}

// stepPlanner plans the steps of one deployment.
type stepPlanner struct {
	version *deployed.Version
	// resolved is the version's deployment with the adapters' defaults.
	resolved *config.Deployment
	secrets  map[string]uint64
	node     Node
}

func (p stepPlanner) location(name string) *Steps {
	l := p.resolved.ReceiveLocations[name]
	return p.complete(&Steps{Endpoint: name, Host: l.Host, Receive: true, Own: true, Adapter: l.Adapter, List: l.Steps})
}

func (p stepPlanner) port(name string, own bool) *Steps {
	port := p.resolved.SendPorts[name]
	return p.complete(&Steps{Endpoint: name, Host: port.Host, Own: own, List: port.Steps})
}

func (p stepPlanner) responses(name string, own bool) *Steps {
	port := p.resolved.SendPorts[name]
	s := p.complete(&Steps{Endpoint: name, Host: port.Host, Response: true, Own: own, List: port.ResponseSteps})
	s.Fingerprint = hash(s.Fingerprint, p.version.ResponseStepsID(name))
	return s
}

func (p stepPlanner) complete(s *Steps) *Steps {
	d := p.resolved
	s.Files, s.Memory = d.Files, d.Hosts[s.Host].Limits.Memory
	s.Binaries = map[string]string{}
	secrets := map[string]uint64{}
	for _, step := range s.List {
		adapter := p.version.ApplicationOf(s.Host).StepAdapters[step.Step]
		s.Binaries[adapter], _ = p.node.binary(s.Host, adapter)
		for _, name := range config.SecretsIn(step.With) {
			secrets[name] = p.secrets[name]
		}
	}
	s.Process = hash(s.Binaries, s.Memory)
	s.Fingerprint = hash(s.Endpoint, s.Receive, s.Adapter, s.List, p.version.StepsID(s.Endpoint, s.Receive), secrets, s.Process)
	return s
}

// addSteps plans the steps of the group's locations and of all ports. A port's steps run in the
// group that received the message, and a resend can go to any port.
func (g *Group) addSteps(v *deployed.Version, d *config.Deployment, secrets map[string]uint64, n Node) {
	p := stepPlanner{v, d, secrets, n}
	g.LocationSteps, g.PortSteps = map[string]*Steps{}, map[string]*Steps{}
	g.ResponseSteps = map[string]*Steps{}
	for i := range g.Locations {
		if l := &g.Locations[i]; len(d.ReceiveLocations[l.Name].Steps) > 0 {
			g.LocationSteps[l.Name], l.StepsID = p.location(l.Name), v.StepsID(l.Name, true)
		}
	}
	hosts := map[string]bool{}
	for _, h := range g.Hosts {
		hosts[h.Name] = true
	}
	for name := range g.Ports {
		if port := d.SendPorts[name]; len(port.Steps) > 0 {
			g.PortSteps[name] = p.port(name, hosts[port.Host])
		}
		if port := d.SendPorts[name]; len(port.ResponseSteps) > 0 {
			g.ResponseSteps[name] = p.responses(name, hosts[port.Host])
		}
	}
}

// StepsWithID returns a deployment's location steps or response steps that have the given
// exchange.Location.StepsID, or nil if there are none.
func StepsWithID(id uint64, f Facts, v *deployed.Version, n Node) *Steps {
	for _, name := range slices.Sorted(maps.Keys(v.Deployment.ReceiveLocations)) {
		if id != 0 && v.StepsID(name, true) == id {
			return stepPlanner{v, v.WithAdapterDefaults(n.Schemas), f.secrets, n}.location(name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(v.Deployment.SendPorts)) {
		if id != 0 && v.ResponseStepsID(name) == id {
			return stepPlanner{v, v.WithAdapterDefaults(n.Schemas), f.secrets, n}.responses(name, true)
		}
	}
	return nil
}

func (s *Steps) fingerprint() string {
	if s == nil {
		return ""
	}
	return s.Fingerprint
}
