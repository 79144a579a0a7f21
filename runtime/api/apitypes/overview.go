package apitypes

import "time"

// OverviewFilter selects the traffic of an [Overview].
type OverviewFilter struct {
	// Application is the name of an application. The default is all.
	Application string `json:"application,omitempty"`
	// Since (inclusive) and Until (exclusive) are rounded up to the start of an interval. The default is the
	// last 24 hours.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

// Overview is the traffic of many receive locations together, over time.
type Overview struct {
	// Points are consecutive intervals of StepMS milliseconds, the first beginning at Start. They
	// omit the part of the period that is in the future or no longer stored.
	Start  time.Time       `json:"start"`
	StepMS int64           `json:"step_ms"`
	Points []OverviewPoint `json:"points"`
	// Total has the sums of the points, and their largest backlog.
	Total OverviewPoint `json:"total"`
	// LatencyMS is the mean time from picking up a delivered message until its last port had it.
	LatencyMS float64 `json:"latency_ms"`
}

// OverviewPoint has the counts of one interval.
type OverviewPoint struct {
	Received uint64 `json:"received"`
	// Delivered counts a message once, when its last port has it.
	Delivered uint64 `json:"delivered"`
	// Failures counts each time that a message is suspended, refused, or sent to a failed_to port. One
	// message can fail several times.
	Failures uint64 `json:"failures"`
	// Waiting is the sum of each location's largest backlog.
	Waiting uint64 `json:"waiting"`
}

// End returns the end of the last interval.
func (o *Overview) End() time.Time {
	return o.Start.Add(time.Duration(o.StepMS*int64(len(o.Points))) * time.Millisecond)
}
