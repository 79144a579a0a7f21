package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// MuteLister is a [Backend] that has mutes.
type MuteLister interface {
	ListMutes(ctx context.Context) (*apitypes.MuteList, error)
}

// Muter is a [Backend] whose alerts an operator can mute. Its methods authorize the caller.
type Muter interface {
	Mute(ctx context.Context, r apitypes.MuteRequest) (*apitypes.Mute, error)
	// Unmute returns the mute that it ended.
	Unmute(ctx context.Context, r apitypes.UnmuteRequest) (*apitypes.Mute, error)
}

// Acknowledger is a [Backend] whose alerts about past events an operator can end.
type Acknowledger interface {
	// Acknowledge authorizes the caller, and returns the alerts that it has acknowledged.
	Acknowledge(ctx context.Context, r apitypes.AcknowledgeRequest) ([]Attention, error)
}

var muteRoutes = []*route{listMutes, muteAlerts, unmuteAlerts, acknowledgeAlerts}

var listMutes = newRoute(routes.Route{
	Pattern: "GET /v1/alerts/mutes", ID: "listMutes", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the mutes that are in force.",
	Reply:   apitypes.MuteList{},
}, read(func(r *http.Request, mutes MuteLister) (any, error) {
	return mutes.ListMutes(r.Context())
}))

var muteAlerts = newRoute(routes.Route{
	Pattern: "POST /v1/alerts/mute", ID: "muteAlerts", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Mute the alerts of an application, host, location, port or node.",
	Details: "Replaces the object's current mute. Muted alerts stay in the status, but send no notifications.",
	Body:    apitypes.MuteRequest{}, Reply: apitypes.Mute{},
}, change(withBody(maxSmallBody, func(r *http.Request, muter Muter, request apitypes.MuteRequest) (any, error) {
	return muter.Mute(r.Context(), request)
})))

var unmuteAlerts = newRoute(routes.Route{
	Pattern: "POST /v1/alerts/unmute", ID: "unmuteAlerts", Role: RoleOperator, Access: routes.Filtered,
	Summary: "End a mute early.",
	Body:    apitypes.UnmuteRequest{}, Reply: apitypes.Mute{},
}, change(withBody(maxSmallBody, func(r *http.Request, muter Muter, request apitypes.UnmuteRequest) (any, error) {
	return muter.Unmute(r.Context(), request)
})))

var acknowledgeAlerts = newRoute(routes.Route{
	Pattern: "POST /v1/alerts/acknowledge", ID: "acknowledgeAlerts", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Clear an object's alerts that have `event_at`, until the next event.",
	Body:    apitypes.AcknowledgeRequest{}, Reply: []Attention{},
}, change(withBody(maxSmallBody, func(r *http.Request, b Acknowledger, request apitypes.AcknowledgeRequest) (any, error) {
	return b.Acknowledge(r.Context(), request)
})))

var (
	_ MuteLister = (*Client)(nil)
	_ Muter      = (*Client)(nil)
)

// ListMutes implements MuteLister.
func (c *Client) ListMutes(ctx context.Context) (*apitypes.MuteList, error) {
	return get[*apitypes.MuteList](ctx, c, listMutes.path(), nil)
}

// Mute implements Muter.
func (c *Client) Mute(ctx context.Context, r apitypes.MuteRequest) (*apitypes.Mute, error) {
	return post[apitypes.Mute](ctx, c, muteAlerts.path(), r)
}

// Unmute implements Muter.
func (c *Client) Unmute(ctx context.Context, r apitypes.UnmuteRequest) (*apitypes.Mute, error) {
	return post[apitypes.Mute](ctx, c, unmuteAlerts.path(), r)
}

// Acknowledge implements Acknowledger.
func (c *Client) Acknowledge(ctx context.Context, r apitypes.AcknowledgeRequest) ([]Attention, error) {
	acknowledged, err := post[[]Attention](ctx, c, acknowledgeAlerts.path(), r)
	return *acknowledged, err
}

// AuthorizeAll returns an error unless the caller may operate everything in an application. An
// empty name stands for the whole cluster.
func AuthorizeAll(ctx context.Context, application string) error {
	h := PrincipalFrom(ctx)
	switch {
	case h == nil, h.granted(application, appname.Operate), h.hasRole(RoleOperator) && h.All():
		return nil
	case h.hasRole(RoleOperator):
		return refused("%s is limited to %s and cannot manage nodes or whole applications", h.Name, h.Scope)
	case application == "":
		return refused("%s has the role %s, but this request needs the role %s", h.Name, h.Role, RoleOperator)
	}
	return h.lacks(appname.Operate)
}
