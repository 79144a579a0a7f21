package database

import (
	"cmp"
	"regexp"
	"strings"
	"time"
)

// zonedTime is a valid date or time that was written with a zone.
type zonedTime struct {
	// local is the text without the zone, and offset is like +01:00.
	local, offset string
	hasDate       bool
}

const (
	utcOffset  = "+00:00"
	dateMinute = "2006-01-02 15:04"
)

var zoneSuffix = regexp.MustCompile(`^(.+?) ?(?:[Zz]|UTC|GMT|([-+]\d\d):?([0-5]\d)?)$`)

func splitZone(text string) (z zonedTime, ok bool) {
	m := zoneSuffix.FindStringSubmatch(text)
	if m == nil {
		return z, false
	}
	z.local = strings.Replace(m[1], "T", " ", 1)
	z.offset = cmp.Or(m[2], "+00") + ":" + cmp.Or(m[3], "00")
	if z.offset == "-00:00" {
		z.offset = utcOffset
	}
	for _, layout := range []string{time.DateTime, dateMinute, time.DateOnly, time.TimeOnly} {
		if _, err := time.Parse(layout, z.local); err == nil {
			z.hasDate = layout != time.TimeOnly
			return z, true
		}
	}
	return z, false
}

// AsInstant returns a date with a time and a zone in the form of RFC 3339. It also accepts a space for
// the T, a time without seconds, and zones such as +01, +0100 and UTC.
func AsInstant(text string) (string, bool) {
	if _, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return text, true
	}
	z, ok := splitZone(text)
	if !ok {
		return "", false
	}
	for _, layout := range []string{time.DateTime, dateMinute} {
		if t, err := time.Parse(layout+"-07:00", z.local+z.offset); err == nil {
			return t.Format(time.RFC3339Nano), true
		}
	}
	return "", false
}
