// Package humanize formats quantities briefly, for charts, diagrams and the web console.
package humanize

import (
	"strconv"
	"strings"
)

// short formats v with at most one decimal, and none from 10 up.
func short(v float64) string {
	if v >= 9.95 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strings.TrimSuffix(strconv.FormatFloat(v, 'f', 1, 64), ".0")
}

// scaled formats v in the largest unit that keeps it at 1 or above. Each unit is step times the
// one before.
func scaled(v, step float64, units ...string) string {
	for ; v >= 999.5 && len(units) > 1; units = units[1:] {
		v /= step
	}
	return short(v) + units[0]
}

// Count formats a number, such as 950 or 1.2k.
func Count(v float64) string { return scaled(v, 1000, "", "k", "M", "G") }

// Bytes formats a size, such as 1.5 MiB.
func Bytes(v float64) string { return scaled(v, 1024, " B", " KiB", " MiB", " GiB", " TiB") }

// Milliseconds formats a duration, such as 12 ms or 1.5 min.
func Milliseconds(v float64) string {
	switch {
	case v < 999.5:
		return short(v) + " ms"
	case v < 120e3:
		return short(v/1e3) + " s"
	case v < 7200e3:
		return short(v/60e3) + " min"
	}
	return short(v/3600e3) + " h"
}

// Rate formats messages per minute in a unit that suits them, such as 12/s or 3/min.
func Rate(perMinute float64) string {
	if perMinute >= 120 {
		return Count(perMinute/60) + "/s"
	}
	return short(perMinute) + "/min"
}

// Plural formats a number with a regular noun, such as "1 port" or "2 retries".
func Plural(n int, noun string) string {
	switch {
	case n == 1:
	case strings.HasSuffix(noun, "ry"):
		noun = strings.TrimSuffix(noun, "y") + "ies"
	default:
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}
