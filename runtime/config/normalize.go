package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/knadh/koanf/v2"

	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/sdk"
)

// Unambiguous alternative spellings are rewritten to their canonical form before validation, so
// that nodes of every version can read the stored deployment.

// normalizers maps the deployment keys that accept alternative spellings to their converters.
var normalizers = map[string]func(string) (string, bool){
	"drain_timeout": normalizeDuration, "within": normalizeDuration, "retry_after": normalizeDuration, "every": normalizeDuration,
	"attention_after": normalizeDuration, "interval": normalizeDuration, "timeout": normalizeDuration,
	"window": normalizeWindow, "between": normalizeWindow, "cron": normalizeCron, "rate": normalizeRate, "timezone": normalizeZone,
}

// normalize rewrites the values in a tree, except endpoint properties and the settings of steps.
func (d *document) normalize(t *tree, p keyPath) {
	for i, item := range t.items {
		d.normalize(item, p.with(strconv.Itoa(i)))
	}
	for _, key := range t.keys {
		value, at := t.fields[key], p.with(key)
		switch text, isText := value.value.(string); {
		case key == "endpoint", key == "with" && len(p) >= 4 && slices.Contains(stepKeys, p[len(p)-2]):
		case key == "address" && len(p) == 2 && p[0] == "hosts":
			t.fields[key] = wrapAddress(value)
		case value.kind != scalarKind:
			d.normalize(value, at)
		case key == "rate" && !isText && value.value != nil:
			d.errorf(at, fmt.Sprintf("use %[1]v/s, %[1]v/m or %[1]v/h", value.value), "%v has no time unit", value.value)
			d.handle(at)
		case isText && (key == "memory" || key == "max_bytes"):
			if size := d.normalizeSize(at, strings.TrimSpace(text)); size != nil {
				value.value = size
			}
		case isText && normalizers[key] != nil:
			if better, ok := normalizers[key](strings.TrimSpace(text)); ok {
				value.value = better
			}
		}
	}
}

// normalizeLimits rewrites the durations and sizes of a node's settings, from any layer.
func (d *document) normalizeLimits(k *koanf.Koanf) error {
	var errs []error
	for _, key := range []string{"history.max_age", "history.content_max_age", "journal.max_age"} {
		if text, ok := k.Get(key).(string); ok {
			if age, ok := normalizeDuration(strings.TrimSpace(text)); ok {
				errs = append(errs, k.Set(key, age))
			}
		}
	}
	for _, key := range []string{"history.max_bytes", "journal.max_bytes", "queue_server.max_bytes"} {
		if text, ok := k.Get(key).(string); ok {
			if size := d.normalizeSize(splitKey(key), strings.TrimSpace(text)); size != nil {
				errs = append(errs, k.Set(key, size))
			}
		}
	}
	return errors.Join(errs...)
}

// normalizeEndpoint rewrites an endpoint's durations and sizes.
func (e *endpointCheck) normalizeEndpoint(s *schema, p keyPath, values map[string]any) {
	t := e.root.descend(p)
	for _, key := range sortedKeys(values) {
		text, isText := values[key].(string)
		if !isText || t == nil || t.child(key) == nil {
			continue
		}
		about := subschema(s.raw, key)
		var better any
		switch {
		case about["pattern"] == durationPattern:
			if d, ok := normalizeDuration(strings.TrimSpace(text)); ok {
				better = d
			}
		case about["type"] == "integer":
			better = e.normalizeSize(p.with(key), strings.TrimSpace(text))
		}
		if better != nil {
			values[key], t.child(key).value = better, better
		}
	}
}

var (
	durationPattern = sdk.Duration(0).JSONSchema().Pattern
	durationWords   = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?)\s*([a-z]+)\s*`)
	timeUnits       = map[string]time.Duration{
		"ms": time.Millisecond, "s": time.Second, "sec": time.Second, "second": time.Second,
		"m": time.Minute, "min": time.Minute, "minute": time.Minute, "h": time.Hour, "hr": time.Hour, "hour": time.Hour, "d": 24 * time.Hour, "day": 24 * time.Hour,
	}
)

func parseUnit(word string) (time.Duration, bool) {
	word = strings.ToLower(word)
	if unit, ok := timeUnits[word]; ok {
		return unit, true
	}
	unit, ok := timeUnits[strings.TrimSuffix(word, "s")]
	return unit, ok && len(word) > 2
}

// ParseDuration parses a duration in any form that a configuration file accepts, such as 90m or 1d.
func ParseDuration(text string) (time.Duration, error) {
	if normal, ok := normalizeDuration(text); ok {
		text = normal
	}
	return time.ParseDuration(text)
}

// normalizeDuration accepts forms such as 1d, 30 s and 5 minutes.
func normalizeDuration(text string) (string, bool) {
	if _, err := time.ParseDuration(text); err == nil || text == "" {
		return "", false
	}
	var sum time.Duration
	for rest := strings.ToLower(text); rest != ""; {
		found := durationWords.FindStringSubmatch(rest)
		if found == nil {
			return "", false
		}
		n, err := strconv.ParseFloat(found[1], 64)
		unit, ok := parseUnit(found[2])
		if err != nil || !ok || n*float64(unit) > float64(1<<62) {
			return "", false
		}
		sum += time.Duration(n * float64(unit))
		if sum < 0 {
			return "", false
		}
		rest = rest[len(found[0]):]
	}
	return sum.String(), true
}

var (
	sizeWords   = regexp.MustCompile(`(?i)^([0-9]{1,12})\s*([kmg])(i?)b?$`)
	binaryUnits = map[string]int64{"k": 1 << 10, "m": 1 << 20, "g": 1 << 30}
	plainUnits  = map[string]int64{"k": 1e3, "m": 1e6, "g": 1e9}
)

// normalizeSize accepts forms such as 10MiB. It rejects 10MB, which is ambiguous.
func (d *document) normalizeSize(p keyPath, text string) any {
	found := sizeWords.FindStringSubmatch(text)
	if found == nil {
		return nil
	}
	n, err := strconv.ParseInt(found[1], 10, 64)
	unit := strings.ToLower(found[2])
	if err != nil || n > (1<<62)/binaryUnits[unit] {
		return nil
	}
	if found[3] != "" {
		return n * binaryUnits[unit]
	}
	d.errorf(p, fmt.Sprintf("use %d or %d", n*plainUnits[unit], n*binaryUnits[unit]), "%s is ambiguous: it can mean %d or %d bytes", quoted(text), n*plainUnits[unit], n*binaryUnits[unit])
	d.handle(p)
	return nil
}

var (
	fullDay   = regexp.MustCompile(`(?i)\b(sun|mon|tues?|wed(?:nes)?|thu(?:rs?)?|fri|sat(?:ur)?)(?:day)?s?\b`)
	clockWord = regexp.MustCompile(`\b([0-9]{1,2})(?::([0-9]{2}))?\b`)
	dash      = regexp.MustCompile(`\s*[-–]\s*`)
)

// normalizeWindow accepts forms such as Monday-Friday 6:00 - 22:00 and 6-22.
func normalizeWindow(text string) (string, bool) {
	better := dash.ReplaceAllString(text, "-")
	better = fullDay.ReplaceAllStringFunc(better, func(day string) string { return strings.ToUpper(day[:1]) + strings.ToLower(day[1:3]) })
	better = clockWord.ReplaceAllStringFunc(better, func(clock string) string {
		found := clockWord.FindStringSubmatch(clock)
		hour, _ := strconv.Atoi(found[1]) // two digits
		if found[2] == "" {
			found[2] = "00"
		}
		return fmt.Sprintf("%02d:%s", hour, found[2])
	})
	_, err := schedule.ParseWindow(better, "")
	return better, better != text && err == nil
}

// normalizeCron accepts 7 for Sunday, as crontab does.
func normalizeCron(text string) (string, bool) {
	fields := strings.Fields(text)
	if len(fields) != 5 || !strings.Contains(fields[4], "7") {
		return "", false
	}
	days := strings.Split(fields[4], ",")
	for i, day := range days {
		switch from, to, ranged := strings.Cut(day, "-"); {
		case day == "7":
			days[i] = "0"
		case ranged && to == "7" && (from == "0" || from == "1"):
			days[i] = "0-6"
		case ranged && to == "7" && slices.Contains([]string{"2", "3", "4", "5", "6"}, from):
			days[i] = from + "-6,0"
		}
	}
	fields[4] = strings.Join(days, ",")
	better := strings.Join(fields, " ")
	return better, better != text
}

var rateWords = regexp.MustCompile(`(?i)^([0-9]+(?:\.[0-9]+)?)\s*(?:/|per)\s*([a-z]+)$`)

// normalizeRate accepts forms such as 50/min and 50 per second.
func normalizeRate(text string) (string, bool) {
	found := rateWords.FindStringSubmatch(text)
	if found == nil {
		return "", false
	}
	unit, ok := parseUnit(found[2])
	if !ok {
		return "", false
	}
	for name, per := range rateUnits {
		if per == unit {
			return found[1] + "/" + name, true
		}
	}
	return "", false
}

// normalizeZone accepts Windows time zone names.
func normalizeZone(text string) (string, bool) {
	zone, ok := windowsZones[strings.ToLower(text)]
	return zone, ok
}
