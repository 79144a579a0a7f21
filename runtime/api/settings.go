package api

import (
	"context"
	"errors"
	"net/http"
)

// ClusterSetter is a [Backend] that keeps the settings of the cluster as a whole.
type ClusterSetter interface {
	ClusterSettings(ctx context.Context) (*ClusterSettings, error)
	// SetCluster changes settings while everything runs, and returns all.
	SetCluster(ctx context.Context, c ClusterChange) (*ClusterSettings, error)
}

// ClusterSettings are the settings of the cluster as a whole, and how far its nodes go by them.
type ClusterSettings struct {
	// Profile names the times of leases, ledger and gossip: local, lan or wan.
	Profile string `json:"profile"`
	// LeaseMS is how long leases last now, ProfileLeaseMS how long when all nodes go by the
	// profile.
	LeaseMS        int64          `json:"lease_ms"`
	ProfileLeaseMS int64          `json:"profile_lease_ms"`
	Nodes          []NodeSettings `json:"nodes"`
	// Values has the settings that override node files, and the node files' own values.
	Values   []Setting `json:"values,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
}

// The sources of a Setting.
const (
	SourceCluster  = "cluster"
	SourceNodeFile = "node-file"
)

// Setting is a key's value in one source. Passwords and webhook URLs are hidden.
type Setting struct {
	Key    string `json:"key"`
	Value  string `json:"value"`
	Source string `json:"source"`
	// Nodes have this value in their node files. Overridden is true if it has no effect there.
	Nodes      []string `json:"nodes,omitempty"`
	Overridden bool     `json:"overridden,omitempty"`
}

// SettingsEditor is a [Backend] that stores node file settings for the whole cluster.
type SettingsEditor interface {
	// EditSettings applies all of the edit or nothing, and returns the resulting settings.
	EditSettings(ctx context.Context, e SettingsEdit) (*ClusterSettings, error)
}

// SettingsEdit is the body of POST /v1/cluster/settings/values. Its parts are applied in order.
type SettingsEdit struct {
	// Unset has keys or sections to remove.
	Unset []string `json:"unset,omitempty"`
	// File is in the format of a node file, and replaces the sections that it has. The extension
	// of FileName selects the format; the default is YAML.
	File     string `json:"file,omitempty"`
	FileName string `json:"file_name,omitempty"`
	// Set has values by key. Lists are written a,b and maps a=b,c=d.
	Set map[string]string `json:"set,omitempty"`
}

// MaxSettingsFile is the maximum size of SettingsEdit.File, in bytes.
const MaxSettingsFile = 24 << 10

// NodeSettings is what one node goes by.
type NodeSettings struct {
	Node string `json:"node"`
	// Profile has the times of the node's ledger and gossip, which are read when it starts.
	Profile string `json:"profile"`
	// Restart: the cluster has another profile, which the node takes at its next start.
	Restart bool `json:"restart"`
	// FileProfile is in the node file, and counts only for the node that makes a cluster.
	FileProfile string `json:"file_profile"`
}

// ClusterChange is the body of POST /v1/cluster/settings.
type ClusterChange struct {
	Profile string `json:"profile"`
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
