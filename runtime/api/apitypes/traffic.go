package apitypes

import "time"

// Periods of a [Traffic] series.
const (
	PeriodHour  = "hour"
	PeriodDay   = "day"
	PeriodMonth = "month" // 30 days
)

// TrafficPeriods lists the periods, shortest first.
var TrafficPeriods = []string{PeriodHour, PeriodDay, PeriodMonth}

// Traffic is the traffic of one receive location or send port over time, for the whole cluster.
type Traffic struct {
	// Period is one of TrafficPeriods.
	Period string `json:"period"`
	// Points are consecutive intervals of StepMS milliseconds, the first beginning at Start. The
	// last one is still in progress.
	Start  time.Time      `json:"start"`
	StepMS int64          `json:"step_ms"`
	Points []TrafficPoint `json:"points"`
}

// TrafficPoint is the traffic in one interval.
type TrafficPoint struct {
	// Messages and Bytes were received by a location, or delivered by a port.
	Messages uint64 `json:"messages"`
	Bytes    uint64 `json:"bytes"`
	// Failures counts a port's failed attempts, or a location's failed reads and suspensions.
	Failures uint64 `json:"failures"`
	// Finished is the number of latency samples. A message can be received in one interval and finish in a later one.
	Finished uint64 `json:"finished"`
	// LatencyMS is the mean and MaxLatencyMS the longest time from picking a message up to its
	// arrival at the port. For a location, it is the time until the last port had the message.
	LatencyMS    float64 `json:"latency_ms"`
	MaxLatencyMS float64 `json:"max_latency_ms"`
}

// TrafficSummary is the recent traffic of all endpoints. It omits those without traffic in the
// last 24 hours.
type TrafficSummary struct {
	Locations map[string]RecentTraffic `json:"locations"`
	Ports     map[string]RecentTraffic `json:"ports"`
	// Links omits the pairs without a current rate.
	Links []TrafficLink `json:"links"`
}

// RecentTraffic summarizes the traffic of one endpoint.
type RecentTraffic struct {
	// PerMinute is the current message rate, averaged over about five minutes.
	PerMinute float64 `json:"per_minute"`
	// Hour has the number of messages in each minute of the last hour, oldest first.
	Hour []uint64 `json:"hour"`
	// Day is the number of messages in the last 24 hours.
	Day uint64 `json:"day"`
	// Hours has the same messages by hour, oldest first.
	Hours []uint64 `json:"hours,omitempty"`
}

// TrafficLink is the current rate of the messages from one location to one port.
type TrafficLink struct {
	Location  string  `json:"location"`
	Port      string  `json:"port"`
	PerMinute float64 `json:"per_minute"`
}
