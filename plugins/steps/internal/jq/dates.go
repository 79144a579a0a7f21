package jq

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/itchyny/gojq"
	"github.com/itchyny/timefmt-go"
)

// rfc3339 drops the digits below a microsecond, which a float64 could round up to the next day.
var rfc3339 = regexp.MustCompile(`^([-\d]+)[Tt ]([:\d]+)(?:\.(\d{1,6})\d*)?([Zz]|[-+][:\d]+)$`)

// calendar has the date functions of one program.
type calendar struct {
	zones zones
	// offsets has the zones of the times that the current record has parsed. The key is the time of day
	// in UTC, which adding days does not change.
	offsets map[int64]*time.Location
	// refuse fails the record, even if the program catches the error.
	refuse func(error) error
}

func (c calendar) functions() []gojq.CompilerOption {
	return []gojq.CompilerOption{
		gojq.WithFunction("_fromdate", 0, 0, c.fromDate),
		gojq.WithFunction("_mktime", 0, 0, mktime),
		gojq.WithFunction("_gmtime", 0, 0, c.gmtime),
		gojq.WithFunction("_strptime", 1, 2, c.strptime),
		gojq.WithFunction("_strftime", 1, 2, c.strftime),
	}
}

func mktime(v any, _ []any) any {
	t, ok := timeOf(v)
	if !ok || isNumber(v) {
		return fmt.Errorf("mktime: %s is not a broken-down time; parse text with strptime first", gojq.Preview(v))
	}
	return secondsOf(t)
}

func (c calendar) gmtime(v any, _ []any) any {
	t, ok := timeOf(v)
	if !ok || !isNumber(v) {
		return fmt.Errorf("gmtime: %s is not a time in seconds; parse text with fromdate first", gojq.Preview(v))
	}
	if err := c.checkRange(v); err != nil {
		return err
	}
	return brokenDown(t)
}

// checkRange refuses a number of seconds beyond the year 9999.
func (c calendar) checkRange(v any) error {
	const maxSeconds = 253402300800
	if seconds, _ := gojq.ToFloat64(v); math.Abs(seconds) > maxSeconds {
		return c.refuse(fmt.Errorf("%s is too large for a time in seconds; divide milliseconds by 1000", gojq.Preview(v)))
	}
	return nil
}

func (c calendar) fromDate(v any, _ []any) any {
	text, _ := v.(string)
	parts := rfc3339.FindStringSubmatch(text)
	if parts == nil {
		return fmt.Errorf("fromdate: %s is not an RFC 3339 time like 2027-01-05T23:30:00Z; use strptime for other formats", gojq.Preview(v))
	}
	t, err := parseTime(parts[1]+"T"+parts[2]+strings.ToUpper(parts[4]), "%Y-%m-%dT%H:%M:%S%z")
	if err != nil {
		return fmt.Errorf("fromdate: %w", err)
	}
	c.rememberZone(t)
	fraction, _ := time.ParseDuration("0." + parts[3] + "s") // it has only digits
	return secondsOf(t.Add(fraction))
}

// overflowChecks find the dates that timefmt moves to the next month or year. Each parses the text
// again with one field overridden so that nothing overflows, which must not change another field.
var overflowChecks = []struct {
	applies      *regexp.Regexp
	text, format string
	field        func(time.Time) int
}{
	{regexp.MustCompile(`%[deFDxcv+]`), "01", "%m", time.Time.Day},
	{regexp.MustCompile(`%j`), "001", "%j", time.Time.Year},
	{regexp.MustCompile(`%V`), "01", "%V", isoYear},
}

func isoYear(t time.Time) int {
	year, _ := t.ISOWeek()
	return year
}

// parseTime is like timefmt.Parse, but refuses impossible dates.
func parseTime(text, format string) (time.Time, error) {
	t, err := timefmt.ParseInLocation(text, format, time.UTC)
	if err != nil {
		return t, err
	}
	for _, check := range overflowChecks {
		if !check.applies.MatchString(format) {
			continue
		}
		// The seconds are overridden too, because a leap second is a valid overflow.
		stated, _ := timefmt.Parse(text+"|00", format+"|%S")
		safe, _ := timefmt.Parse(text+"|00|"+check.text, format+"|%S|"+check.format)
		if check.field(stated) != check.field(safe) {
			return t, fmt.Errorf("the date %q does not exist; correct the value", text)
		}
	}
	return t, nil
}

// strptime returns jq's broken-down time, in UTC.
func (c calendar) strptime(v any, args []any) any {
	text, isText := v.(string)
	format, isFormat := args[0].(string)
	if !isText || !isFormat {
		return fmt.Errorf("strptime needs two strings, but got %s and %s", gojq.Preview(v), gojq.Preview(args[0]))
	}
	t, err := c.parse(text, format, args[1:])
	if err != nil {
		return fmt.Errorf("strptime: %w", err)
	}
	c.rememberZone(t)
	return brokenDown(t)
}

func (c calendar) parse(text, format string, optionalZone []any) (time.Time, error) {
	t, err := parseTime(text, format)
	if err != nil {
		return t, err
	}
	if year := t.Year(); year < 1000 && !strings.Contains(text, fmt.Sprintf("%04d", year)) {
		return t, c.refuse(fmt.Errorf("%q is read as the year %d, because %%Y needs four digits; if the year has two digits, use %%y; if you try several formats, put those with %%y first", text, year))
	}
	if len(optionalZone) > 0 {
		return c.zones.resolve(t, format, optionalZone[0])
	}
	if name := abbreviationOf(t, format); name != "" && !isUTC(name) {
		return t, c.refuse(fmt.Errorf(`the abbreviation %s does not identify a time zone; name the zone, as in strptime(%q; "Europe/Paris"), `+
			"and also in strftime to keep the local date and time", name, format))
	}
	return t, nil
}

func (c calendar) strftime(v any, args []any) any {
	t, isTime := timeOf(v)
	format, isFormat := args[0].(string)
	if err := c.checkRange(v); err != nil {
		return err
	}
	switch {
	case !isTime:
		return fmt.Errorf("strftime: %s is not a time in seconds; parse text with fromdate or strptime first", gojq.Preview(v))
	case !isFormat:
		return fmt.Errorf("strftime: the format %s is not a string", gojq.Preview(args[0]))
	case len(args) == 1:
		return c.formatInUTC(t, format)
	}
	zone, err := c.zones.load(args[1])
	if err != nil {
		return fmt.Errorf("strftime: %w", err)
	}
	return timefmt.Format(t.In(zone), format)
}

func (c calendar) rememberZone(t time.Time) {
	if t.Day() != t.UTC().Day() {
		c.offsets[timeOfDay(t)] = t.Location()
	}
}

func timeOfDay(t time.Time) int64 { return int64(t.Sub(t.Truncate(24 * time.Hour)).Seconds()) }

var clockDirective = regexp.MustCompile(`%[-_0^#:]*[HIklMTRrXcszZ+]`)

// formatInUTC refuses to write a date without its time if the input had another date.
func (c calendar) formatInUTC(t time.Time, format string) any {
	text := timefmt.Format(t, format)
	if zone := c.offsets[timeOfDay(t)]; zone != nil && !clockDirective.MatchString(format) {
		if local := timefmt.Format(t.In(zone), format); local != text {
			return c.refuse(fmt.Errorf(`the date is %s in the input's time zone, but %s in UTC; name the zone, as in strftime(%q; "Europe/Paris"), or "UTC"`, local, text, format))
		}
	}
	return text
}
