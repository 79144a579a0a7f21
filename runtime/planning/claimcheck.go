package planning

import (
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/sdk"
)

// addClaimChecks adds claim checks to the port policies. The deployment has already been validated.
func addClaimChecks(ports map[string]exchange.PortPolicy, d *config.Deployment) {
	for name, p := range d.SendPorts {
		to, ok := ports[p.ClaimCheck.Port]
		if !ok {
			continue
		}
		to.HoldsContent = true
		ports[p.ClaimCheck.Port] = to
		policy, endpoint := ports[name], d.SendPorts[p.ClaimCheck.Port].Endpoint
		policy.ClaimCheck = &exchange.ClaimCheck{
			Port: p.ClaimCheck.Port, Above: p.ClaimCheck.Above,
			Directory: parseTemplate(endpoint["directory"], ""), Name: parseTemplate(endpoint["name"], config.ContentName),
		}
		ports[name] = policy
	}
}

func parseTemplate(value any, otherwise string) sdk.Template {
	text, ok := value.(string)
	if !ok {
		text = otherwise
	}
	t, _ := sdk.ParseTemplate(text)
	return t
}

// claimHolders returns the locations that read the content of claim checks, and the ports that write it.
func claimHolders(d *config.Deployment) (locations, ports map[string]bool) {
	locations = map[string]bool{}
	for _, l := range d.ReceiveLocations {
		locations[l.Claims] = true
	}
	ports = map[string]bool{}
	for _, p := range d.SendPorts {
		ports[p.ClaimCheck.Port] = true
	}
	return locations, ports
}
