package apitypes

import "time"

// MaxReleaseItems is the maximum length of ReleasePreview.Items.
const MaxReleaseItems = 2000

// ReleasePreview has the items at a held location's source that are not known to be delivered.
type ReleasePreview struct {
	Location string `json:"location"`
	// Restored is true if a restore is the only reason for the hold.
	Restored bool `json:"restored,omitempty"`
	// Count is the number of items, and Removed how many of them the location deletes or moves
	// after a delivery.
	Count   int `json:"count"`
	Removed int `json:"removed"`
	// InDoubt is how many of them the old cluster may have delivered before a restore.
	InDoubt int `json:"in_doubt,omitempty"`
	// Unaffected is the number of other items, which are delivered, discarded or suspended.
	Unaffected int `json:"unaffected,omitempty"`
	// Unlisted is true for a broker or a listener, whose items cannot be counted.
	Unlisted bool `json:"unlisted,omitempty"`
	// Items has the first items, sorted by name.
	Items []ReleaseItem `json:"items"`
	// Digest changes when an item appears, disappears or changes.
	Digest string `json:"digest"`
	// LeftOut has the entries that the adapter does not list yet. A release does not affect them.
	LeftOut []Left `json:"left_out,omitempty"`
}

// ReleaseItem is an item of a ReleasePreview.
type ReleaseItem struct {
	Name string `json:"name"`
	// Size is -1 if it is unknown.
	Size int64 `json:"size"`
	// Kept is true if the item stays at the source after a delivery.
	Kept bool `json:"kept"`
	// InDoubt is true if the old cluster may have delivered the item before a restore.
	InDoubt bool `json:"in_doubt,omitempty"`
}

// ReleaseRequest is the body of POST /v1/locations/{name}/release.
type ReleaseRequest struct {
	// StoppedAt is when the old cluster stopped. Items that arrived later are new, and the others are in
	// doubt. The default is the time of the restore.
	StoppedAt time.Time `json:"stopped_at,omitzero"`
	// Delivered keeps the items in doubt from being sent.
	Delivered bool `json:"delivered,omitempty"`
}
