package apitypes

// MaxReleaseItems is the maximum length of ReleasePreview.Items.
const MaxReleaseItems = 2000

// ReleasePreview has the items at a held location's source that are not known to be delivered.
type ReleasePreview struct {
	Location string `json:"location"`
	// Count is the number of items, and Removed how many of them the location deletes or moves
	// after a delivery.
	Count   int `json:"count"`
	Removed int `json:"removed"`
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
}
