package web

import (
	"encoding/json"
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/internal/lib/linediff"
)

// functions are the template functions.
var functions = template.FuncMap{
	"ago": ago, "join": strings.Join, "ids": ids, "path": pathOf, "capitalize": capitalize,
	"state": health.OfState, "rate": humanize.Rate, "plural": humanize.Plural, "number": number, "backlog": humanize.Backlog, "size": size,
	"text":     func(data []byte) string { return strings.ToValidUTF8(string(data), "\uFFFD") },
	"outcomes": health.OfPorts,
	"timeline": health.TimelineOf,
	"step":     stepTitle,
	"diffKind": linediff.Kind,
	"prose":    prose,
	"event":    eventTitle,
	"bytes":    exactSize,
	"apiPath":  apiPath,
	"manual":   manualLink,
	"inAndOut": inAndOut,
	"isPlaced": isPlaced,
	"isPast":   func(at *time.Time) bool { return at.Before(time.Now()) },
	"next":     func(i int) int { return i + 1 },
	"last":     func(all []period) period { return all[len(all)-1] }, // never empty
}

// number formats an integer with thousands separators.
func number(n any) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// inAndOut formats two integer counts, such as "3 in, 1 out". It omits zeros.
func inAndOut(in, out any) string {
	parts := []string{number(in) + " in", number(out) + " out"}
	return strings.Join(only(parts, func(part string) bool { return part[0] != '0' }), ", ")
}

// size formats an integer number of bytes. It returns "" for 0, which often means unknown.
func size(n any) string {
	bytes, _ := strconv.ParseFloat(fmt.Sprint(n), 64)
	if bytes <= 0 {
		return ""
	}
	return humanize.Bytes(bytes)
}

// exactSize formats a number of bytes without rounding, so that it can be compared with a file.
func exactSize(n int64) string {
	if n == 1 {
		return "1 byte"
	}
	return number(n) + " bytes"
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

// ids returns the request body of a command for one message.
func ids(id string) (string, error) {
	data, err := json.Marshal(map[string][]string{"ids": {id}})
	return string(data), err
}
