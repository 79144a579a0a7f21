package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// Positioner is a [Backend] that can change a location's position in its source.
type Positioner interface {
	// SetPosition returns once the position is committed. The error is a Conflict if the location is
	// not stopped, keeps no position, or rejects this one.
	SetPosition(ctx context.Context, location, position string) (*LocationStatus, error)
}

var setPosition = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/position", ID: "setPosition", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Set the position of a stopped location in its source.",
	Body:    apitypes.PositionRequest{}, Reply: LocationStatus{},
}, change(withBody(maxSmallBody, func(r *http.Request, positioner Positioner, request apitypes.PositionRequest) (any, error) {
	return positioner.SetPosition(r.Context(), r.PathValue("name"), request.Position)
})))

// SetPosition implements Positioner.
func (c *Client) SetPosition(ctx context.Context, location, position string) (*LocationStatus, error) {
	return post[LocationStatus](ctx, c, setPosition.path(location), apitypes.PositionRequest{Position: position})
}
