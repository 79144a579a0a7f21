package bindings

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// window is a service window. BizTalk converted its times to UTC when it was configured.
type window struct {
	on       bool
	from, to time.Duration // since midnight
	days     []string      // Mon, Tue, ...; empty means every day
}

const day = 24 * time.Hour

// windowOf parses a service window. A window that covers the whole day counts as no window.
func windowOf(enabled, from, to string) (w window, err error) {
	if !isTrue(enabled) {
		return w, nil
	}
	if w.from, err = clock(from); err != nil {
		return w, err
	}
	if w.to, err = clock(to); err != nil {
		return w, err
	}
	if w.to%time.Minute == 59*time.Second { // treat 21:59:59 as 22:00
		w.to += time.Second
	}
	w.from, w.to = w.from.Truncate(time.Minute), w.to.Truncate(time.Minute)%day
	w.on = w.from != w.to
	return w, nil
}

func clock(text string) (time.Duration, error) {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t, err = time.Parse("2006-01-02T15:04:05", text)
	}
	if err != nil {
		return 0, fmt.Errorf("%q is not a time", shortened(text))
	}
	t = t.UTC()
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute + time.Duration(t.Second())*time.Second, nil
}

// text formats the window for a deployment file, shifted by the given offset.
func (w window) text(later time.Duration) string {
	from, to := (w.from+later+day)%day, (w.to+later+day)%day
	if from == to {
		from, to = 0, day
	}
	if to == 0 {
		to = day
	}
	hours := fmt.Sprintf("%02d:%02d-%02d:%02d", int(from.Hours()), int(from.Minutes())%60, int(to.Hours()), int(to.Minutes())%60)
	if len(w.days) == 0 {
		return hours
	}
	parts := make([]string, len(w.days))
	for i, d := range w.days {
		parts[i] = d + " " + hours
	}
	return strings.Join(parts, ", ")
}

// offsets returns a zone's UTC offsets in winter and in summer.
func offsets(zone *time.Location) (winter, summer time.Duration) {
	year := time.Now().Year()
	_, january := time.Date(year, 1, 1, 12, 0, 0, 0, zone).Zone()
	_, july := time.Date(year, 7, 1, 12, 0, 0, 0, zone).Zone()
	return time.Duration(min(january, july)) * time.Second, time.Duration(max(january, july)) * time.Second
}

var weekdays = []string{"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"}

// recurrence adds the days from a location's schedule (BizTalk Server 2016 and later). It
// returns a note if the schedule cannot be converted.
func (w *window) recurrence(l *element) (missing string) {
	kind := l.value("ScheduleRecurrenceType")
	interval := l.value("ScheduleRecurrenceInterval")
	switch strings.ToLower(kind) {
	case "", "none":
		return ""
	case "daily":
		if interval == "" || interval == "1" {
			return ""
		}
	case "weekly":
		for _, word := range strings.FieldsFunc(l.value("ScheduleDaysOfWeek"), func(r rune) bool { return r == ' ' || r == ',' }) {
			if i := slices.Index(weekdays, strings.ToLower(word)); i >= 0 {
				w.days = append(w.days, word[:1]+strings.ToLower(word[1:3]))
			}
		}
		if len(w.days) == 7 {
			w.days = nil
		}
		if len(w.days) > 0 {
			w.on = true
		}
		if interval == "" || interval == "1" {
			return ""
		}
	}
	return fmt.Sprintf("schedule (%s, every %s) has no equivalent; see schedule.cron and schedule.window", shortened(kind), shortened(interval))
}
