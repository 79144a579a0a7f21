package apitypes

import "time"

// Mute stops the notifications about one subject during planned work. Its alerts stay in the status.
type Mute struct {
	// Kind is application, host, location, port or node. Name is the name of that object.
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
	// By is the operator who set the mute.
	By    string    `json:"by"`
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
}

// MuteKinds lists the kinds of objects that can be muted.
var MuteKinds = []string{"application", "host", "location", "port", "node"}

// MuteList has the mutes that are in force, in the order in which they end.
type MuteList struct {
	Mutes []Mute `json:"mutes"`
}

// MuteRequest mutes the alerts of one object. It needs either a duration or an end time.
type MuteRequest struct {
	// Kind is application, host, location, port or node. Name is the full name of that object.
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Reason is one line of at most 200 characters. It is shown with each muted alert.
	Reason string `json:"reason"`
	// DurationMS is at most 7 days.
	DurationMS int64 `json:"duration_ms,omitempty"`
	// Until is at most 7 days from now.
	Until *time.Time `json:"until,omitempty"`
}

// UnmuteRequest ends the mute of one object.
type UnmuteRequest struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// AcknowledgeRequest names the object whose alerts about past events are acknowledged.
type AcknowledgeRequest struct {
	// Kind is location, port, node or cluster.
	Kind string `json:"kind"`
	// Name is not needed for the cluster.
	Name string `json:"name,omitempty"`
}
