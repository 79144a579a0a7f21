package apitypes

// ClusterSettings holds the cluster-wide settings, and shows which nodes have applied them.
type ClusterSettings struct {
	// Profile selects the lease, ledger and gossip timeouts: fast, local, lan or wan.
	Profile string `json:"profile"`
	// LeaseMS is the current lease duration. ProfileLeaseMS is the duration once all nodes use
	// the profile.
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
	Key   string `json:"key"`
	Value string `json:"value"`
	// Source is SourceCluster or SourceNodeFile.
	Source string `json:"source"`
	// Nodes have this value in their node files. Overridden is true if it has no effect there.
	Nodes      []string `json:"nodes,omitempty"`
	Overridden bool     `json:"overridden,omitempty"`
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
	// DryRun returns the resulting values and the warnings about this edit, and changes nothing.
	DryRun bool `json:"dry_run,omitempty"`
}

// MaxSettingsFile is the maximum size of SettingsEdit.File, in bytes.
const MaxSettingsFile = 24 << 10

// NodeSettings shows the profile that one node is using.
type NodeSettings struct {
	Node string `json:"node"`
	// Profile determines the node's ledger and gossip timeouts. It is read at startup.
	Profile string `json:"profile"`
	// Restart is true if the cluster has a different profile, which the node applies at its next
	// start.
	Restart bool `json:"restart"`
	// FileProfile is the profile in the node file. It applies only when the node bootstraps a
	// cluster.
	FileProfile string `json:"file_profile"`
}

// ClusterChange is the body of POST /v1/cluster/settings.
type ClusterChange struct {
	// Profile is fast, local, lan or wan.
	Profile string `json:"profile" jsonschema:"required"`
}
