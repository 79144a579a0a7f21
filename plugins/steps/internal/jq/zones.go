package jq

import (
	"errors"
	"fmt"
	"regexp"
	"time"
	_ "time/tzdata" // the machine need not have a database of time zones

	"github.com/itchyny/gojq"
)

// zones caches time zones by name.
type zones map[string]*time.Location

func (z zones) load(v any) (*time.Location, error) {
	name, _ := v.(string)
	if zone := z[name]; zone != nil {
		return zone, nil
	}
	zone, err := time.LoadLocation(name)
	unnamed := name == "" || name == "Local" || name == "localtime"
	if err != nil || unnamed {
		return nil, fmt.Errorf("unknown time zone %s; use a name like Europe/Paris", gojq.Preview(v))
	}
	z[name] = zone
	return zone, nil
}

var (
	offsetDirective       = regexp.MustCompile(`%:*[zs]`)
	abbreviationDirective = regexp.MustCompile(`%[Z+]`)
)

// abbreviationOf returns the zone's abbreviation in a parsed time, or "" if it has none or has an offset too.
func abbreviationOf(t time.Time, format string) string {
	if !abbreviationDirective.MatchString(format) || offsetDirective.MatchString(format) {
		return ""
	}
	name, _ := t.Zone()
	return name
}

func isUTC(abbreviation string) bool {
	return abbreviation == "UTC" || abbreviation == "GMT" || abbreviation == "+00" || abbreviation == "+0000"
}

// resolve returns the first moment at which the clocks of a zone show the given time, with its abbreviation.
func (z zones) resolve(clock time.Time, format string, name any) (time.Time, error) {
	zone, err := z.load(name)
	if err != nil {
		return clock, err
	}
	if offsetDirective.MatchString(format) {
		return clock, errors.New("the format already determines the time zone; remove the second argument")
	}
	stated := abbreviationOf(clock, format)
	if isUTC(stated) {
		return clock, nil
	}
	for _, days := range []int{-1, 1} { // the offsets before and after a change
		_, offset := clock.AddDate(0, 0, days).In(zone).Zone()
		t := clock.Add(-time.Duration(offset) * time.Second)
		abbreviation, actual := t.In(zone).Zone()
		if actual == offset && (stated == "" || stated == abbreviation) {
			return t.In(zone), nil
		}
	}
	if stated != "" {
		return clock, fmt.Errorf("%s does not use %s at %s; check the zone's name", zone, stated, clock.Format(time.DateTime))
	}
	return clock, fmt.Errorf("the time %s does not exist in %s, whose clocks skip it; correct the value", clock.Format(time.DateTime), zone)
}
