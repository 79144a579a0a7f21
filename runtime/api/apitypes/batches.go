package apitypes

import "time"

// Batch is a send port's batch that has not been delivered yet.
type Batch struct {
	// ID is also the key of the message that delivers the batch.
	ID   string `json:"id"`
	Port string `json:"port"`
	// Group is the value of the port's group_by property.
	Group    string `json:"group,omitempty"`
	Messages int    `json:"messages"`
	// Bytes is the size before any compression or steps.
	Bytes  int64     `json:"bytes"`
	Opened time.Time `json:"opened"`
	// Due is when the batch closes, unless it fills up first.
	Due time.Time `json:"due"`
	// Closed is omitted while the batch is open.
	Closed *time.Time `json:"closed,omitempty"`
	// Reason is what closed the batch: count, size, time, operator, limit or restore.
	Reason string `json:"reason,omitempty"`
}

// BatchList lists undelivered batches by port, oldest first.
type BatchList struct {
	// Batches has at most 1000 entries.
	Batches []Batch `json:"batches"`
	// Omitted is the number of further batches.
	Omitted int `json:"omitted,omitempty"`
}

// BatchClose selects the batches to close.
type BatchClose struct {
	// ID is one open batch. By default, up to 1000 open batches of the port are closed.
	ID string `json:"id,omitempty"`
}
