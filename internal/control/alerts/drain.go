package alerts

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// maxBlockingHosts is the number of hosts that DrainObstacle names.
const maxBlockingHosts = 5

// DrainObstacle explains why a drain of the node cannot finish now, or returns "".
func DrainObstacle(s *api.Status, node string) string {
	var hosts []string
	for i := range s.Hosts {
		h := &s.Hosts[i]
		staying := h.Owner == node && h.State != "stopped" && h.State != "draining"
		if staying && h.Standby == "" {
			hosts = append(hosts, h.Name)
		}
	}
	names := strings.Join(hosts, ", ")
	switch {
	case len(hosts) == 0:
		return ""
	case len(hosts) > maxBlockingHosts:
		names = humanize.Plural(len(hosts), "host")
	}
	return "the drain cannot finish until another node can own " + names
}
