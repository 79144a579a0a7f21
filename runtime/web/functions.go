package web

import (
	"encoding/json"
	"fmt"
	"html/template"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// functions are the template functions.
var functions = template.FuncMap{
	"ago": ago, "clock": clock, "join": strings.Join, "size": size, "ids": ids, "tone": tone, "expected": expected,
	"last": func(all []period) period { return all[len(all)-1] }, // never empty
}

// ago formats a time relative to now.
func ago(at any) string {
	when := timeOf(at)
	if when.IsZero() {
		return ""
	}
	d := time.Since(when)
	switch {
	case d < 0:
		return "in " + span(-d)
	case d < time.Second:
		return "now"
	}
	return span(d) + " ago"
}

func span(d time.Duration) string {
	for _, unit := range []struct {
		long time.Duration
		name string
	}{{24 * time.Hour, "days"}, {time.Hour, "hours"}, {time.Minute, "min"}} {
		if d >= 2*unit.long {
			return fmt.Sprintf("%d %s", d/unit.long, unit.name)
		}
	}
	return fmt.Sprintf("%d s", d/time.Second)
}

func clock(at any) string {
	when := timeOf(at)
	if when.IsZero() {
		return ""
	}
	return when.UTC().Format("2006-01-02 15:04:05") + " UTC"
}

func timeOf(at any) time.Time {
	switch at := at.(type) {
	case time.Time:
		return at
	case *time.Time:
		if at != nil {
			return *at
		}
	}
	return time.Time{}
}

func size(n int64) string {
	switch {
	case n <= 0:
		return ""
	case n < 10<<10:
		return fmt.Sprintf("%d B", n)
	case n < 10<<20:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d MiB", n>>20)
}

// ids returns the request body of a command for one message.
func ids(id string) (string, error) {
	data, err := json.Marshal(map[string][]string{"ids": {id}})
	return string(data), err
}

// tone returns the CSS class for a state.
func tone(state string) string {
	switch state {
	case "alive", "running", "idle", "polling", "ready", "settled", "delivered":
		return "good"
	case "dead", "failed", "unowned", "suspended", "quarantined":
		return "bad"
	case "left", "stopped", "outside-window":
		return "dim"
	}
	return "warn"
}

// expected summarizes a location's overdue expect rules, or returns "" if there are none.
func expected(all []api.Expected) string {
	missing := 0
	for _, e := range all {
		if e.Missing {
			missing++
		}
	}
	if missing == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d expect rules overdue", missing, len(all))
}
