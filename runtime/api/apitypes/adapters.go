package apitypes

import "time"

// MaxAdapterSize is the size limit of a pushed adapter binary, in bytes.
const MaxAdapterSize = 512 << 20

// AdapterVersion is one binary of an adapter, anywhere in the cluster.
type AdapterVersion struct {
	Name string `json:"name"`
	// Version is empty for a pinned binary that the cluster has never had.
	Version string `json:"version"`
	SHA256  string `json:"sha256"`
	// Platform is the OS and architecture, such as linux/amd64. It is unix for a pushed script.
	Platform string `json:"platform"`
	// Installed is true if a member runs this binary for deployments without a pin.
	Installed bool `json:"installed"`
	// Pushed is the time of the latest push, if there was one.
	Pushed time.Time `json:"pushed,omitzero"`
	// UsedBy lists the applications whose current deployment uses the binary.
	UsedBy []string `json:"used_by"`
	// Nodes lists the running members that have it.
	Nodes []string `json:"nodes"`
	// Missing lists the running members that should have it, but do not.
	Missing []AdapterGap `json:"missing,omitempty"`
}

// The states of an AdapterGap.
const (
	AdapterFetching   = "fetching"
	AdapterFailed     = "failed"
	AdapterDisallowed = "disallowed"
)

// AdapterGap explains why a node lacks a binary.
type AdapterGap struct {
	Node string `json:"node"`
	// State is fetching, failed or disallowed. A node keeps retrying after a failure.
	State  string `json:"state"`
	Reason string `json:"reason"`
}

// MissingAdapter is a pinned binary that some or all of the nodes that need it lack.
type MissingAdapter struct {
	Name string `json:"name"`
	// Version is empty if the binary was never pushed.
	Version     string `json:"version"`
	SHA256      string `json:"sha256"`
	Application string `json:"application"`
	// Everywhere is true if no running member has a binary that the pin allows.
	Everywhere bool         `json:"everywhere"`
	Gaps       []AdapterGap `json:"gaps,omitempty"`
}
