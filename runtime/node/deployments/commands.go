package deployments

import (
	"fmt"

	"github.com/fairlead-io/fairlead/internal/sorted"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// checkCommands applies this node's rules for programs to the endpoints of a deployment. The node
// that runs an endpoint applies its own rules again.
func (dp *Deployer) checkCommands(d *config.Deployment) (warnings []string, err error) {
	var refused []string
	check := func(key, adapter string, receive bool, properties map[string]any) {
		binary, err := dp.cfg.Adapters.Lookup(adapter)
		if err != nil {
			return // reported by the other checks
		}
		_, found, err := dp.cfg.Commands.Confine(properties, binary.Commands(receive))
		if err != nil {
			refused = append(refused, fmt.Sprintf("%s.endpoint.%v", key, err))
		}
		for _, text := range found {
			warnings = append(warnings, fmt.Sprintf("%s.endpoint.%s", key, text))
		}
	}
	for _, name := range sorted.Keys(d.ReceiveLocations) {
		check("receive_locations."+name, d.ReceiveLocations[name].Adapter, true, d.ReceiveLocations[name].Endpoint)
	}
	for _, name := range sorted.Keys(d.SendPorts) {
		check("send_ports."+name, d.SendPorts[name].Adapter, false, d.SendPorts[name].Endpoint)
	}
	if len(refused) > 0 {
		return nil, api.Invalid(refused...)
	}
	return warnings, nil
}
