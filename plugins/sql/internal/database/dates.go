package database

import (
	"fmt"
	"regexp"
	"time"
)

var (
	// yearLast matches a date such as 03.04.2027 or 3/4/27, whose order a server must guess.
	yearLast = regexp.MustCompile(`^\D*\d\d?[-/. ]+\d\d?[-/. ]+\d`)
	// timeWithZone matches the end of a time and the start of its offset or abbreviation.
	timeWithZone = regexp.MustCompile(`(?i)\d:\d\d(\.\d+)? *([AP]M *)?([-+]\d|Z|[A-Z]{3})`)
	endsInUTC    = regexp.MustCompile(`(?i)(\d ?Z|UTC|GMT|[-+]00:?(00)?) *$`)
)

// dateParsers show how each server reads a date in a stated order.
var dateParsers = map[Driver]string{
	Postgres:  "to_date(:%s, 'DD.MM.YYYY')",
	MySQL:     "STR_TO_DATE(:%s, '%%d.%%m.%%Y')",
	SQLServer: "CONVERT(date, :%s, 104) for DD.MM.YYYY",
}

// fitTime refuses a date whose order, or a time whose zone, the server would lose. It converts a
// declared instant for a column without a zone.
func (s *Statement) fitTime(i int, v Value) (Value, error) {
	t, name := s.target(i), s.Names[i]
	if t.guessesOrder && v.Kind == Text && yearLast.MatchString(v.Text) {
		return v, fmt.Errorf("%w by guessing the order of day, month and year; send a date such as 2026-01-31, or state the order, as in %s",
			ErrAltered, fmt.Sprintf(dateParsers[s.driver], name))
	}
	if !t.dropsZone || !timeWithZone.MatchString(v.Text) {
		return v, nil
	}
	zone := s.described.Load().zone
	instant, _ := AsInstant(v.Text)
	at, err := time.Parse(time.RFC3339Nano, instant)
	keep := fmt.Sprintf("write CAST(:%s AS %s) to keep the time as written", name, t.typeName)
	if t.castLater {
		keep = fmt.Sprintf("cast it to timestamptz to use its zone, or write CAST(:%s AS text) to keep the time as written", name)
	}
	switch {
	case err != nil && endsInUTC.MatchString(v.Text) && isInZone(time.Now().UTC(), zone):
		return v, nil
	case err != nil:
		return v, fmt.Errorf("%w by ignoring its time zone; %s", ErrAltered, keep)
	case v.Kind == Instant:
		return Value{Text, at.In(zone).Format(timestampLayout)}, nil
	case isInZone(at, zone):
		return v, nil
	}
	return v, fmt.Errorf("%w by ignoring its time zone; declare it as instant under types to convert it to %s, or %s", ErrAltered, zone, keep)
}

func isInZone(t time.Time, zone *time.Location) bool {
	_, written := t.Zone()
	_, offset := t.In(zone).Zone()
	return written == offset
}
