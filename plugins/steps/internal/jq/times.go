package jq

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/decimal"
)

// jq holds a time as seconds since 1970, or broken down into an array. These conversions use decimal
// digits, because floating point would turn .123 into .122999.

// timeOf reads either form, and rounds it to microseconds.
func timeOf(v any) (time.Time, bool) {
	items, isBrokenDown := v.([]any)
	if !isBrokenDown {
		seconds, fraction, ok := splitSeconds(v)
		return time.Unix(int64(seconds), 0).Add(fraction).UTC(), ok
	}
	var fields [6]int
	var fraction time.Duration
	for i, item := range items[:min(len(items), len(fields))] {
		var ok bool
		if i == len(fields)-1 {
			fields[i], fraction, ok = splitSeconds(item)
		} else {
			fields[i], ok = gojq.ToInt(item)
		}
		if !ok || fields[i] == math.MinInt || fields[i] == math.MaxInt {
			return time.Time{}, false
		}
	}
	return time.Date(fields[0], time.Month(fields[1]+1), fields[2], fields[3], fields[4], fields[5], 0, time.UTC).Add(fraction), true
}

func splitSeconds(v any) (seconds int, fraction time.Duration, ok bool) {
	if seconds, ok := v.(int); ok {
		return seconds, 0, true
	}
	n, err := toDecimal(v)
	if err != nil {
		return 0, 0, false
	}
	whole, _ := n.Round(0, "floor") // the modes are valid
	rest, _ := n.Sub(whole).Mul(decimal.FromInt(1e6)).Round(0, "half_even")
	microseconds, _ := rest.Int()
	seconds, ok = whole.Int()
	return seconds, time.Duration(microseconds) * time.Microsecond, ok
}

// withFraction returns whole seconds plus the fraction of a time's second.
func withFraction(seconds int64, t time.Time) any {
	n := decimal.FromInt(seconds)
	if t.Nanosecond() == 0 {
		return fromDecimal(n, nil)
	}
	fraction, _ := decimal.Parse(strings.TrimRight(fmt.Sprintf("0.%09d", t.Nanosecond()), "0"))
	return json.Number(n.Add(fraction).String())
}

func secondsOf(t time.Time) any { return withFraction(t.Unix(), t) }

func brokenDown(t time.Time) []any {
	t = t.UTC()
	return []any{t.Year(), int(t.Month()) - 1, t.Day(), t.Hour(), t.Minute(), withFraction(int64(t.Second()), t), int(t.Weekday()), t.YearDay() - 1}
}
