package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// Driller is a [Backend] that can test a host's failover.
type Driller interface {
	// DrillHost has every possible successor connect to the host's endpoints, and records the result.
	// A drill that finds problems is not an error: see Drill.Passed.
	DrillHost(ctx context.Context, name string, r DrillRequest) (*Drill, error)
}

var drillHost = newRoute(routes.Route{
	Pattern: "POST /v1/hosts/{name}/drill", ID: "drillHost", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Run a failover drill.",
	Body:    DrillRequest{}, Reply: Drill{},
}, change(func(r *http.Request, driller Driller) (any, error) {
	var request DrillRequest
	if err := decodeOptional(r, &request); err != nil {
		return nil, err
	}
	return driller.DrillHost(r.Context(), r.PathValue("name"), request)
}))

var _ Driller = (*Client)(nil)

// DrillHost implements Driller.
func (c *Client) DrillHost(ctx context.Context, name string, r DrillRequest) (*Drill, error) {
	return post[Drill](ctx, c, drillHost.path(name), r)
}
