package placement

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/schedule"
)

// Modes of failback. The empty mode means never.
const (
	FailbackNever     = "never"
	FailbackImmediate = "immediate"
	FailbackWindow    = "window"
)

// Failback defines when a group may move from a healthy owner to a better one.
type Failback struct {
	Mode string
	// From (inclusive) and To (exclusive) are the window's start and end, as durations since
	// midnight. If From is after To, the window spans midnight. If they are equal, it never
	// opens. The window follows the local clock: an hour that daylight saving time skips is not
	// in the window, and an hour that it repeats is in it twice.
	From, To time.Duration
	// Location is the time zone. Nil means UTC.
	Location *time.Location
	// Holidays are the dates on which the window stays closed.
	Holidays schedule.Holidays
}

// Open reports whether a group may fail back at the given time.
func (f Failback) Open(now time.Time) bool {
	switch f.Mode {
	case FailbackImmediate:
		return true
	case FailbackWindow:
		if f.Holidays.Contains(now.In(f.location())) {
			return false
		}
		t := sinceMidnight(now.In(f.location()))
		if f.From <= f.To {
			return f.From <= t && t < f.To
		}
		return t >= f.From || t < f.To
	}
	return false
}

func (f Failback) location() *time.Location {
	if f.Location == nil {
		return time.UTC
	}
	return f.Location
}

// sinceMidnight returns the time of day that the clock shows. On days with a clock change,
// it differs from the time that has passed since midnight.
func sinceMidnight(t time.Time) time.Duration {
	hour, minute, second := t.Clock()
	return time.Duration(hour)*time.Hour + time.Duration(minute)*time.Minute + time.Duration(second)*time.Second
}

// when returns why the group may move now.
func (f Failback) when() string {
	if f.Mode == FailbackWindow {
		return "the failback window " + f.window() + " is open"
	}
	return "failback is immediate"
}

func (f Failback) window() string {
	return fmt.Sprintf("%s-%s %s", clock(f.From), clock(f.To), f.location())
}

func clock(d time.Duration) string {
	return fmt.Sprintf("%02d:%02d", int(d/time.Hour), int(d%time.Hour/time.Minute))
}
