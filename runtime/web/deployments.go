package web

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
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

type deploymentsView struct {
	// Applications is set if none is selected and some are named.
	Applications []api.Application
	Changes      []change
	// Missing is the right that the user lacks for editing and rolling back, if any.
	Missing string
}

// deploymentHistory returns the versions of the selected application, or else of the default one.
func (r *request) deploymentHistory() ([]api.Deployment, error) {
	if r.application() == "" || r.application() == appname.Default {
		return r.backend.Deployments(r.Context())
	}
	return required(r, func(b api.ApplicationStore, ctx context.Context) ([]api.Deployment, error) {
		return b.ApplicationHistory(ctx, r.application())
	})
}

// deploymentsPage lists the deployments, with differences for the newest ones and for the requested
// one.
func deploymentsPage(r *request) (string, any, error) {
	applications := extra(r, api.ApplicationStore.Applications)
	if r.application() == "" && slices.ContainsFunc(applications, func(a api.Application) bool { return a.Name != appname.Default }) {
		return "Deployments", deploymentsView{Applications: applications}, nil
	}
	all, err := r.deploymentHistory()
	changes := make([]change, len(all))
	for i, d := range all {
		c, version := &changes[i], strconv.FormatUint(d.Version, 10)
		c.Deployment, c.Compared = d, i+1 < len(all) && (i < comparedDeployments || r.query.Get("of") == version)
		if c.Compared && err == nil {
			c.Differences, err = r.backend.Compare(r.Context(), all[i+1].Version, d.Version)
		}
		application := cmp.Or(d.Application, appname.Default)
		restorable := i > 0 && !d.Removed
		allowed := r.status.Cluster.Quorum && r.mayDeploy(application) && !r.may.Keyless
		if restorable && allowed {
			rollback := command("Roll back", "restoreDeployment", version).with(api.RestoreRequest{Base: &all[0].Version})
			rollback.Preview = true
			c.Actions = []action{rollback.asking("Roll back application %s to version %s?", application, version)}
		}
	}
	return "Deployments", deploymentsView{Changes: changes, Missing: r.missingDeployRight(cmp.Or(r.application(), appname.Default))}, err
}
