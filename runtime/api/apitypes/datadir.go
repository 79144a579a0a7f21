package apitypes

import "time"

// DataDir describes a node's data directory.
type DataDir struct {
	Path string `json:"path"`
	// FreeBytes and TotalBytes describe its file system; TotalBytes is 0 if they are unknown.
	FreeBytes  uint64 `json:"free_bytes"`
	TotalBytes uint64 `json:"total_bytes"`
	// WriteError is the error of the latest test write.
	WriteError string `json:"write_error,omitempty"`
	// SlowWriteMS is the average duration of the ledger's recent slow writes. It is 0 unless the disk
	// is too slow for the cluster's profile.
	SlowWriteMS int64 `json:"slow_write_ms,omitempty"`
	// Copy is set if the ledger's directory was copied into place.
	Copy *DataDirCopy `json:"copy,omitempty"`
}

// DataDirCopy describes a ledger directory that was copied into place.
type DataDirCopy struct {
	// LastUsed is when a node last ran on the original before it was copied.
	LastUsed time.Time `json:"last_used"`
	// Found is when the node first started on the copy.
	Found time.Time `json:"found"`
	// Alert means that the cluster as a whole may have gone back to that time, and that no operator
	// has acknowledged it. The other nodes bring a single outdated node up to date.
	Alert bool `json:"alert"`
}
