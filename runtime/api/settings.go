package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// ClusterSetter is a [Backend] that stores cluster-wide settings.
type ClusterSetter interface {
	ClusterSettings(ctx context.Context) (*ClusterSettings, error)
	// SetCluster changes settings on the running cluster and returns the resulting settings.
	SetCluster(ctx context.Context, c ClusterChange) (*ClusterSettings, error)
}

// SettingsEditor is a [Backend] that stores node file settings for the whole cluster.
type SettingsEditor interface {
	// EditSettings applies all of the edit or nothing, and returns the resulting settings.
	EditSettings(ctx context.Context, e SettingsEdit) (*ClusterSettings, error)
}

var settingsRoutes = []*route{getSettings, setProfile, editSettings, finishUpgrade}

var getSettings = newRoute(routes.Route{
	Pattern: "GET /v1/cluster/settings", ID: "getSettings", Role: RoleViewer, Access: routes.Cluster,
	Summary:     "Get the cluster settings and the node files' values, without passwords.",
	Reply:       ClusterSettings{},
	MatchMethod: true,
}, read(func(r *http.Request, setter ClusterSetter) (any, error) {
	return setter.ClusterSettings(r.Context())
}))

var setProfile = newRoute(routes.Route{
	Pattern: "POST /v1/cluster/settings", ID: "setProfile", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Change the timing profile.",
	Body:    ClusterChange{}, Reply: ClusterSettings{},
}, change(withBody(maxSmallBody, func(r *http.Request, setter ClusterSetter, c ClusterChange) (any, error) {
	return setter.SetCluster(r.Context(), c)
})))

var editSettings = newRoute(routes.Route{
	Pattern: "POST /v1/cluster/settings/values", ID: "editSettings", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Set or unset cluster settings.",
	Body:    SettingsEdit{}, Reply: ClusterSettings{},
}, change(withBody(maxSmallBody, func(r *http.Request, editor SettingsEditor, e SettingsEdit) (any, error) {
	return editor.EditSettings(r.Context(), e)
})))

var _ ClusterSetter = (*Client)(nil)

// ClusterSettings implements ClusterSetter.
func (c *Client) ClusterSettings(ctx context.Context) (*ClusterSettings, error) {
	return get[*ClusterSettings](ctx, c, getSettings.path(), nil)
}

// SetCluster implements ClusterSetter.
func (c *Client) SetCluster(ctx context.Context, change ClusterChange) (*ClusterSettings, error) {
	return post[ClusterSettings](ctx, c, setProfile.path(), change)
}

// EditSettings implements SettingsEditor.
func (c *Client) EditSettings(ctx context.Context, e SettingsEdit) (*ClusterSettings, error) {
	var settings ClusterSettings
	err := c.change(ctx, editSettings.path(), e, &settings)
	return &settings, err
}
