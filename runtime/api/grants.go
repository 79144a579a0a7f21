package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// GrantStore is a [Backend] that stores which resources each application may use.
type GrantStore interface {
	Grants(ctx context.Context, application string) (*apitypes.Grants, error)
	EditGrants(ctx context.Context, application string, e apitypes.GrantsEdit) (*apitypes.Grants, error)
}

var grantRoutes = []*route{getGrants, editGrants}

var getGrants = newRoute(routes.Route{
	Pattern: "GET /v1/applications/{name}/grants", ID: "getGrants", Role: RoleViewer, Access: routes.ByApplication,
	Summary:     "List the resources that an application may use.",
	Reply:       apitypes.Grants{},
	MatchMethod: true,
}, read(func(r *http.Request, store GrantStore) (any, error) {
	return store.Grants(r.Context(), r.PathValue("name"))
}))

var editGrants = newRoute(routes.Route{
	Pattern: "POST /v1/applications/{name}/grants", ID: "editGrants", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Grant resources to an application, or revoke them.",
	Body:    apitypes.GrantsEdit{}, Reply: apitypes.Grants{},
}, change(withBody(maxSmallBody, func(r *http.Request, store GrantStore, e apitypes.GrantsEdit) (any, error) {
	return store.EditGrants(r.Context(), r.PathValue("name"), e)
})))

var _ GrantStore = (*Client)(nil)

// Grants implements GrantStore.
func (c *Client) Grants(ctx context.Context, application string) (*apitypes.Grants, error) {
	return get[*apitypes.Grants](ctx, c, getGrants.path(application), nil)
}

// EditGrants implements GrantStore.
func (c *Client) EditGrants(ctx context.Context, application string, e apitypes.GrantsEdit) (*apitypes.Grants, error) {
	return post[apitypes.Grants](ctx, c, editGrants.path(application), e)
}
