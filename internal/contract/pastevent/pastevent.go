// Package pastevent marks the warnings of adapters and steps that report something that has happened,
// rather than a condition. Such a warning starts with the event's time, and can be acknowledged.
package pastevent

import (
	"strings"
	"time"
)

const (
	// Lifetime is the longest that a warning about an event raises an alert.
	Lifetime = 24 * time.Hour
	// Separator joins the warnings of one endpoint.
	Separator = "; also, "
)

// Warning returns the warning about an event. Its text cannot pose as a second warning.
func Warning(at time.Time, text string) string {
	return at.UTC().Format("2006-01-02T15:04:05.000Z") + ": " + strings.ReplaceAll(text, Separator, "; ")
}

// Parse splits a warning. The time is zero if the warning is about a condition.
func Parse(warning string) (time.Time, string) {
	prefix, text, _ := strings.Cut(warning, ": ")
	at, err := time.Parse(time.RFC3339, prefix)
	if err != nil {
		return time.Time{}, warning
	}
	return at, text
}
