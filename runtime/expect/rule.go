package expect

import (
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/internal/lib/filename"
)

// Rule is a parsed, immutable expectation. Create it with [Parse].
type Rule struct {
	spec     Spec
	zone     *time.Location
	atLeast  int
	days     [7]bool // Sunday first
	holidays schedule.Holidays
	// from and to are offsets from midnight. from may be negative, and to may exceed 24 hours.
	// If every is set, the range is divided into periods of that length.
	from, to, every time.Duration
}

// Period is an interval in which items are counted. They are overdue after the deadline.
type Period struct {
	Start, Deadline time.Time
}

// Counts reports whether an item with the given name counts toward the rule.
func (r *Rule) Counts(name string) bool { return matches(r.spec.Name, name, false) }

// CountsIgnoringCase is Counts for a location that matches names in any case.
func (r *Rule) CountsIgnoringCase(name string) bool { return matches(r.spec.Name, name, true) }

func matches(pattern, name string, ignoreCase bool) bool {
	return pattern == "" || filename.Match(pattern, name, ignoreCase) || filename.Match(pattern, path.Base(name), ignoreCase)
}

// AtLeast returns the number of items expected in each period.
func (r *Rule) AtLeast() int { return r.atLeast }

// String describes the rule. The text is part of an alert's key, so it should not change.
func (r *Rule) String() string {
	what := r.spec.Name
	if what == "" || what == "*" {
		what = "item"
	}
	text := fmt.Sprintf("%d %s", r.atLeast, what)
	if r.spec.By != "" {
		text += " by " + r.spec.By
	} else {
		text += " every " + strings.TrimSuffix(strings.TrimSuffix(r.every.String(), "0s"), "0m")
		if r.spec.Between != "" {
			text += " between " + r.spec.Between
		}
	}
	if r.spec.Days != "" {
		text += " on " + r.spec.Days
	}
	return fmt.Sprintf("%s (%s)", text, r.zone)
}

// horizon is how many days to search for a period. A weekly rule may skip several weeks
// because of holidays.
const horizon = 60

// At returns the latest period that started at or before t, and the period before it. A period
// is zero if there is none within two months.
func (r *Rule) At(t time.Time) (now, before Period) {
	year, month, day := t.In(r.zone).Date()
	for back := -1; back < horizon; back++ {
		periods := r.periodsOf(year, month, day-back)
		for i := len(periods) - 1; i >= 0; i-- {
			switch p := periods[i]; {
			case p.Start.After(t):
			case now.Start.IsZero():
				now = p
			default:
				return now, p
			}
		}
	}
	return now, before
}

// Next returns the first period that starts after t. It is zero if there is none within two months.
func (r *Rule) Next(t time.Time) Period {
	year, month, day := t.In(r.zone).Date()
	for ahead := -1; ahead < horizon; ahead++ {
		for _, p := range r.periodsOf(year, month, day+ahead) {
			if p.Start.After(t) {
				return p
			}
		}
	}
	return Period{}
}

// periodsOf returns a day's periods, or nil if nothing is expected on that day.
func (r *Rule) periodsOf(year int, month time.Month, day int) []Period {
	noon := time.Date(year, month, day, 12, 0, 0, 0, r.zone)
	if !r.days[noon.Weekday()] || r.holidays.Contains(noon) {
		return nil
	}
	start, end := r.clockAt(year, month, day, r.from), r.clockAt(year, month, day, r.to)
	if r.every == 0 {
		return []Period{{start, end}}
	}
	var periods []Period
	for at := start; !at.Add(r.every).After(end); at = at.Add(r.every) {
		periods = append(periods, Period{at, at.Add(r.every)})
	}
	return periods
}

// clockAt converts a wall-clock time on a day to an instant. If the time occurs twice because of
// daylight saving, it returns the later one. If the time is skipped, it returns the moment of
// the change.
func (r *Rule) clockAt(year int, month time.Month, day int, clock time.Duration) time.Time {
	wall := time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Add(clock)
	var latest time.Time
	for _, near := range []time.Duration{-26 * time.Hour, 26 * time.Hour} {
		_, offset := wall.Add(near).In(r.zone).Zone()
		at := wall.Add(-time.Duration(offset) * time.Second).In(r.zone)
		if _, is := at.Zone(); is == offset && at.After(latest) {
			latest = at
		}
	}
	if !latest.IsZero() {
		return latest
	}
	_, offset := wall.Add(-26 * time.Hour).In(r.zone).Zone()
	after := wall.Add(-time.Duration(offset) * time.Second).In(r.zone) // already past the change
	jump, _ := after.ZoneBounds()
	return jump
}

// Count holds the item counts of the two latest periods that had any items.
type Count struct {
	// Since is when the rule took effect. Periods that started earlier are ignored.
	Since time.Time
	// Start is the start of the latest period with items, and Earlier the start of the one
	// before it.
	Start        time.Time
	Items        int
	Earlier      time.Time
	EarlierItems int
}

// Missing describes a period in which too few items arrived.
type Missing struct {
	Period
	Came int
}

// Judge returns the overdue period at the given time, or nil if nothing is overdue. After a
// missed deadline, items stay overdue until enough arrive in that period or a later one.
func (r *Rule) Judge(c Count, now time.Time) *Missing {
	period, before := r.At(now)
	came := func(p Period) int {
		switch {
		case p.Start.Equal(c.Start):
			return c.Items
		case p.Start.Equal(c.Earlier):
			return c.EarlierItems
		}
		return 0
	}
	holds := func(p Period) bool { return !p.Start.IsZero() && !p.Start.Before(c.Since) }
	switch {
	case !holds(period) || came(period) >= r.atLeast:
		return nil
	case !now.Before(period.Deadline):
		return &Missing{period, came(period)}
	case holds(before) && came(before) < r.atLeast:
		return &Missing{before, came(before)}
	}
	return nil
}
