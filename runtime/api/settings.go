package api

import (
	"context"
	"errors"
	"net/http"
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

const (
	settingsPath      = "/v1/cluster/settings"
	settingValuesPath = settingsPath + "/values"
)

func (s *Server) settingsRoutes(mux *router) {
	if editor, ok := s.backend.(SettingsEditor); ok {
		mux.Handle(settingValuesPath, s.change(func(r *http.Request) (any, error) {
			var e SettingsEdit
			if err := decode(r, maxSmallBody, &e); err != nil {
				return nil, err
			}
			return editor.EditSettings(r.Context(), e)
		}))
	}
	setter, ok := s.backend.(ClusterSetter)
	if !ok {
		return
	}
	mux.Handle("GET "+settingsPath, s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
		return setter.ClusterSettings(r.Context())
	}))
	mux.Handle(settingsPath, s.change(func(r *http.Request) (any, error) {
		var c ClusterChange
		if err := decode(r, maxSmallBody, &c); err != nil {
			return nil, err
		}
		return setter.SetCluster(r.Context(), c)
	}))
}

var _ ClusterSetter = (*Client)(nil)

// ClusterSettings implements ClusterSetter.
func (c *Client) ClusterSettings(ctx context.Context) (*ClusterSettings, error) {
	return get[*ClusterSettings](ctx, c, settingsPath, nil)
}

// SetCluster implements ClusterSetter.
func (c *Client) SetCluster(ctx context.Context, change ClusterChange) (*ClusterSettings, error) {
	var settings ClusterSettings
	err := c.change(ctx, settingsPath, change, &settings)
	return &settings, err
}

// EditSettings implements SettingsEditor.
func (c *Client) EditSettings(ctx context.Context, e SettingsEdit) (*ClusterSettings, error) {
	var settings ClusterSettings
	err := c.change(ctx, settingValuesPath, e, &settings)
	if p := (*Problem)(nil); errors.As(err, &p) && p.Status == http.StatusNotFound {
		err = Conflict("this node's version of Fairlead has no cluster-wide settings other than the profile: upgrade every node first")
	}
	return &settings, err
}
