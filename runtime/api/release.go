package api

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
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

// RestoreReleaser is a [Backend] that releases locations after a restore. The error is a Conflict if
// no restore holds the location.
type RestoreReleaser interface {
	// PlanRelease lists the location's source and changes nothing. stopped may be zero.
	PlanRelease(ctx context.Context, location string, stopped time.Time) (*ReleasePreview, error)
	// Release ends the hold.
	Release(ctx context.Context, location string, r apitypes.ReleaseRequest) (*LocationStatus, error)
}

var planRelease = newRoute(routes.Route{
	Pattern: "GET /v1/locations/{name}/release-plan", ID: "planRelease", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Show which items are new and which are in doubt after a restore.",
	Params:  []routes.Param{{Name: "stopped_at", Type: time.Time{}, Description: "When the old cluster stopped. The default is the time of the restore."}},
	Reply:   ReleasePreview{},
}, read(func(r *http.Request, releaser RestoreReleaser) (any, error) {
	var stopped time.Time
	if text := r.URL.Query().Get("stopped_at"); text != "" && stopped.UnmarshalText([]byte(text)) != nil {
		return nil, BadRequest("stopped_at must be a time such as 2026-03-29T14:05:00Z")
	}
	return releaser.PlanRelease(r.Context(), r.PathValue("name"), stopped)
}))

var releaseLocation = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/release", ID: "releaseLocation", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Release a location after a restore. Items in doubt are checked at their destinations.",
	Body:    apitypes.ReleaseRequest{}, Reply: LocationStatus{},
}, change(withBody(maxSmallBody, func(r *http.Request, releaser RestoreReleaser, request apitypes.ReleaseRequest) (any, error) {
	return releaser.Release(r.Context(), r.PathValue("name"), request)
})))

var releaseAsNew = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/release-as-new", ID: "releaseAsNew", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Release a held location and send its unknown items.",
	Reply:   LocationStatus{},
}, locationCommand(LocationAsNew))

var releaseAsDelivered = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/release-as-delivered", ID: "releaseAsDelivered", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Release a held location without sending its unknown items. If the location removes items after delivery, they are suspended instead.",
	Reply:   LocationStatus{},
}, locationCommand(LocationAsDelivered))

// PreviewRelease implements ReleasePreviewer.
func (c *Client) PreviewRelease(ctx context.Context, location string) (*ReleasePreview, error) {
	return get[*ReleasePreview](ctx, c, previewRelease.path(location), nil)
}

// PlanRelease implements RestoreReleaser.
func (c *Client) PlanRelease(ctx context.Context, location string, stopped time.Time) (*ReleasePreview, error) {
	query := url.Values{}
	if !stopped.IsZero() {
		query.Set("stopped_at", stopped.Format(time.RFC3339Nano))
	}
	return get[*ReleasePreview](ctx, c, planRelease.path(location), query)
}

// Release implements RestoreReleaser.
func (c *Client) Release(ctx context.Context, location string, r apitypes.ReleaseRequest) (*LocationStatus, error) {
	return post[LocationStatus](ctx, c, releaseLocation.path(location), r)
}
