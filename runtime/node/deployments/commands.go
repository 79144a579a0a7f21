package deployments

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// checkCommands applies this node's rules for programs to the endpoints of a deployment. The node
// that runs an endpoint applies its own rules again.
func (dp *Deployer) checkCommands(d *config.Deployment) (warnings []string, err error) {
	var refused []string
	binaries := dp.cfg.Adapters.With(d.Adapters)
	check := func(key, adapter string, receive bool, properties map[string]any) {
		binary, err := binaries.Lookup(adapter)
		if err != nil {
			return // reported by the other checks
		}
		if _, err := dp.cfg.Commands.Confine(properties, binary.Commands(receive)); err != nil {
			refused = append(refused, fmt.Sprintf("%s.endpoint.%v", key, err))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		check("receive_locations."+name, d.ReceiveLocations[name].Adapter, true, d.ReceiveLocations[name].Endpoint)
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		check("send_ports."+name, d.SendPorts[name].Adapter, false, d.SendPorts[name].Endpoint)
	}
	if len(refused) > 0 {
		return nil, api.Invalid(refused...)
	}
	return dp.missingCheckPrograms(d), nil
}

// missingCheckPrograms only warns, because this node may not be one that runs the hosts.
func (dp *Deployer) missingCheckPrograms(d *config.Deployment) (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(d.Hosts)) {
		for i, dependency := range d.Hosts[name].DependsOn {
			if len(dependency.Command) == 0 {
				continue
			}
			if _, err := commanddir.Find(dp.cfg.Commands.CommandDir, dependency.Command[0]); err != nil {
				warnings = append(warnings, fmt.Sprintf("hosts.%s.depends_on[%d].command: the host cannot run on %s: %v", name, i, dp.cfg.Node, err))
			}
		}
	}
	return warnings
}
