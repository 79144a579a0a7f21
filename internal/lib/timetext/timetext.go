// Package timetext parses the times that users and generated clients write.
package timetext

import (
	"cmp"
	"regexp"
	"strings"
	"time"
)

// zoned matches a date, the hour and minute, optional seconds, and a zone. The sign may be a space,
// because that is what an unescaped + in a query string becomes. Java appends the zone's name.
var zoned = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d(?:[.,]\d+)?)? ?(?:Z|UTC|GMT|([+ -])(\d\d):?(\d\d)?)(?:\[[^\]]+\])?$`)

// ParseZoned parses an RFC 3339 time whose zone is written as Z, UTC, GMT, +01:00, +0100 or +01.
func ParseZoned(text string) (time.Time, bool) {
	if found := zoned.FindStringSubmatch(strings.ToUpper(text)); found != nil {
		date, clock, seconds, sign, hours, minutes := found[1], found[2], found[3], found[4], found[5], found[6]
		zone := "Z"
		if sign != "" {
			zone = strings.ReplaceAll(sign, " ", "+") + hours + ":" + cmp.Or(minutes, "00")
		}
		text = date + "T" + clock + cmp.Or(seconds, ":00") + zone
	}
	t, err := time.Parse(time.RFC3339, text)
	return t, err == nil
}

// ParseIn is like ParseZoned, but also accepts a time without a zone, and a date for its start.
func ParseIn(text string, zone *time.Location) (time.Time, bool) {
	local := strings.Replace(text, "T", " ", 1)
	for _, layout := range []string{time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.ParseInLocation(layout, local, zone); err == nil {
			return t, true
		}
	}
	return ParseZoned(text)
}
