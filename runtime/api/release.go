package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// ReleasePreviewer is a [Backend] that shows what the release of a held location would affect.
type ReleasePreviewer interface {
	// PreviewRelease lists the location's source and changes nothing. The error is a Conflict if
	// the location is not held.
	PreviewRelease(ctx context.Context, location string) (*ReleasePreview, error)
}

var previewRelease = newRoute(routes.Route{
	Pattern: "GET /v1/locations/{name}/release-preview", ID: "previewRelease", Role: RoleOperator, Access: routes.ByObject,
	Summary: "List the items that releasing a held location would affect.",
	Reply:   ReleasePreview{},
}, read(func(r *http.Request, previewer ReleasePreviewer) (any, error) {
	return previewer.PreviewRelease(r.Context(), r.PathValue("name"))
}))

var releaseAsNew = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/release-as-new", ID: "releaseAsNew", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Release a held location and send its unknown items.",
	Reply:   LocationStatus{},
}, locationCommand(LocationAsNew))

var releaseAsDelivered = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/release-as-delivered", ID: "releaseAsDelivered", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Release a held location and treat its unknown items as delivered.",
	Reply:   LocationStatus{},
}, locationCommand(LocationAsDelivered))

// PreviewRelease implements ReleasePreviewer.
func (c *Client) PreviewRelease(ctx context.Context, location string) (*ReleasePreview, error) {
	return get[*ReleasePreview](ctx, c, previewRelease.path(location), nil)
}
