package groups

import (
	"sync"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/restorerisk"
)

// addRestoreRisks completes the port policies. It calls analyze only once a restore has left a message in doubt.
func addRestoreRisks(ports map[string]exchange.PortPolicy, analyze func() *restorerisk.Flows) {
	flows := sync.OnceValue(analyze)
	for name, policy := range ports {
		policy.RestoreRisk = func() (string, bool) { return flows().At(name) }
		ports[name] = policy
	}
}
