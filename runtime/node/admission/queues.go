package admission

import (
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// checkQueues rejects an application token that would be unusable.
func (a *Admission) checkQueues(grants []string) error {
	if len(grants) == 0 {
		return nil
	}
	if _, err := queuestore.ParseRights(grants); err != nil {
		return api.BadRequest("%v", err)
	}
	if a.cfg.Credentials.TLS() == nil {
		return api.Conflict("applications connect with TLS, but this node has no certificate: add a tls section to the node files and restart the nodes")
	}
	return nil
}
