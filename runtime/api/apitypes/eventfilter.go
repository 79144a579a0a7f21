package apitypes

import (
	"slices"
	"strings"
	"time"
)

// EventFilter selects events. An event must match all fields that are set.
type EventFilter struct {
	// Since (inclusive) and Until (exclusive) limit the time of the event.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Kind is one of EventKinds, or several separated by commas.
	Kind  string `json:"kind,omitempty"`
	Group string `json:"group,omitempty"`
	// Node selects the events about a node, and the changes of owner from or to it.
	Node string `json:"node,omitempty"`
}

// Matches reports whether the filter selects an event.
func (f *EventFilter) Matches(e *Event) bool {
	switch {
	case f.Group != "" && e.Group != f.Group:
		return false
	case f.Node != "" && e.Node != f.Node && e.From != f.Node && e.To != f.Node:
		return false
	case f.Kind != "" && !slices.Contains(strings.Split(f.Kind, ","), e.Kind):
		return false
	case !f.Until.IsZero() && !e.At.Before(f.Until):
		return false
	}
	return !e.At.Before(f.Since)
}

// EventList has the events of a period, oldest first.
type EventList struct {
	Events []Event `json:"events"`
	// Coverage is incomplete if the journal has gaps, or if more than 10,000 events match.
	Coverage *Coverage `json:"coverage"`
}
