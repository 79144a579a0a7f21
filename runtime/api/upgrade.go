package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// upgradeFinisher is a [Backend] whose upgrades wait for an operator.
type upgradeFinisher interface {
	FinishUpgrade(ctx context.Context) (*apitypes.FinishedUpgrade, error)
}

var finishUpgrade = newRoute(routes.Route{
	Pattern: "POST /v1/cluster/upgrade/finish", ID: "finishUpgrade", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Finish an upgrade.",
	Details: "Raises the ledger's version once every node supports it. The previous release can then no longer run in the cluster.",
	Reply:   apitypes.FinishedUpgrade{},
}, change(func(r *http.Request, finisher upgradeFinisher) (any, error) {
	return finisher.FinishUpgrade(r.Context())
}))

// FinishUpgrade raises the ledger to the version of the nodes' release. That cannot be undone.
func (c *Client) FinishUpgrade(ctx context.Context) (*apitypes.FinishedUpgrade, error) {
	return post[apitypes.FinishedUpgrade](ctx, c, finishUpgrade.path(), struct{}{})
}
