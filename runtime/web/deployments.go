package web

import (
	"strconv"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// comparedDeployments is the number of recent deployments whose differences are always shown.
const comparedDeployments = 5

// change is a deployment with its differences from the previous one.
type change struct {
	api.Deployment

	// Compared is true if Differences was computed.
	Compared    bool
	Differences []string
	Actions     []action
}

// deploymentsPage lists the deployments, with differences for the newest ones and for the requested
// one.
func deploymentsPage(r *request) (string, any, error) {
	all, err := r.backend.Deployments(r.Context())
	changes := make([]change, len(all))
	for i, d := range all {
		c, version := &changes[i], strconv.FormatUint(d.Version, 10)
		c.Deployment, c.Compared = d, i+1 < len(all) && (i < comparedDeployments || r.query.Get("of") == version)
		if c.Compared && err == nil {
			c.Differences, err = r.backend.Compare(r.Context(), all[i+1].Version, d.Version)
		}
		if i > 0 && r.may.Edit {
			c.Actions = []action{command("Roll back", "deployment", version, "restore").asking("Roll back to version %s?", version)}
		}
	}
	return "Deployments", changes, err
}
