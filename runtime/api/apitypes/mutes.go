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
