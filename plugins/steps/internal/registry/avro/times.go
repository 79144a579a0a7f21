package avro

import (
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
)

// timeType is a logical type that counts days, or fractions of a second. Its JSON is ISO 8601.
type timeType struct {
	kind                       kind
	hasDate, hasClock, hasZone bool
	// places is the number of digits in the fraction of a second.
	places int
}

var timeTypes = map[string]timeType{
	"date":                   {kind: intKind, hasDate: true},
	"time-millis":            {kind: intKind, hasClock: true, places: 3},
	"time-micros":            {kind: longKind, hasClock: true, places: 6},
	"timestamp-millis":       {kind: longKind, hasDate: true, hasClock: true, hasZone: true, places: 3},
	"timestamp-micros":       {kind: longKind, hasDate: true, hasClock: true, hasZone: true, places: 6},
	"timestamp-nanos":        {kind: longKind, hasDate: true, hasClock: true, hasZone: true, places: 9},
	"local-timestamp-millis": {kind: longKind, hasDate: true, hasClock: true, places: 3},
	"local-timestamp-micros": {kind: longKind, hasDate: true, hasClock: true, places: 6},
	"local-timestamp-nanos":  {kind: longKind, hasDate: true, hasClock: true, places: 9},
}

const (
	secondsPerDay = 24 * 60 * 60
	// The calendar repeats every 400 years.
	yearsPerCycle, daysPerCycle = 400, 146097
	// endOfDay is a valid time in PostgreSQL, and so in the topics that capture its changes.
	endOfDay = "24:00:00"
)

func (timeType) jsonKind() string { return jsonvalue.String }

func (t timeType) perSecond() int64 { return [...]int64{1, 1e3, 1e6, 1e9}[t.places/3] }

func (t timeType) appendJSON(b []byte, n int64) ([]byte, error) {
	unit := t.perSecond()
	if !t.hasDate && (n < 0 || n > secondsPerDay*unit) {
		return nil, fmt.Errorf("%d is not a time of day", n)
	}
	seconds, fraction := n/unit, n%unit
	if fraction < 0 {
		seconds--
		fraction += unit
	}
	b = append(b, '"')
	switch {
	case !t.hasClock:
		return append(appendDate(b, time.Unix(n*secondsPerDay, 0).UTC()), '"'), nil
	case t.hasDate:
		b = append(appendDate(b, time.Unix(seconds, 0).UTC()), 'T')
		b = time.Unix(seconds, 0).UTC().AppendFormat(b, time.TimeOnly)
	case seconds == secondsPerDay:
		b = append(b, endOfDay...)
	default:
		b = time.Unix(seconds, 0).UTC().AppendFormat(b, time.TimeOnly)
	}
	point := len(b)
	b = strconv.AppendInt(b, unit+fraction, 10) // the leading 1 keeps the fraction's zeros
	b[point] = '.'
	if t.hasZone {
		b = append(b, 'Z')
	}
	return append(b, '"'), nil
}

// appendDate gives a year outside 0 to 9999 a sign. Applications use the extremes to mean "never".
func appendDate(b []byte, at time.Time) []byte {
	if year := at.Year(); year < 0 || year > 9999 {
		return at.AppendFormat(fmt.Appendf(b, "%+05d", year), "-01-02")
	}
	return at.AppendFormat(b, time.DateOnly)
}

var timeSyntax = regexp.MustCompile(`^(?:(\d{4}|[+-]\d{4,10})(-\d\d-\d\d))?(T?)(?:(\d\d:\d\d:\d\d)(?:\.(\d+))?)?(Z|[+-][0-2]\d:[0-5]\d)?$`)

func (t timeType) parse(v *jsonvalue.Value) (int64, error) {
	m := timeSyntax.FindStringSubmatch(v.Text())
	if m == nil {
		return 0, t.malformed(v)
	}
	year, monthAndDay, separator, clock, fraction, zone := m[1], m[2], m[3], m[4], m[5], m[6]
	has := [...]bool{year != "", separator != "", clock != "", zone != ""}
	if has != [...]bool{t.hasDate, t.hasDate && t.hasClock, t.hasClock, t.hasZone} {
		return 0, t.malformed(v)
	}
	fraction = strings.TrimRight(fraction, "0")
	if len(fraction) > t.places {
		return 0, fmt.Errorf("%v has more than %d digits in its fraction of a second; round it first", v, t.places)
	}
	if !t.hasDate && clock == endOfDay && fraction == "" {
		return secondsPerDay * t.perSecond(), nil
	}
	seconds, err := unixSeconds(year, monthAndDay, clock, zone)
	if err != nil {
		return 0, t.malformed(v)
	}
	if !t.hasClock {
		seconds /= secondsPerDay
	}
	units, _ := strconv.ParseInt("0"+fraction+strings.Repeat("0", t.places-len(fraction)), 10, 64)
	n := big.NewInt(seconds)
	n.Mul(n, big.NewInt(t.perSecond()))
	n.Add(n, big.NewInt(units))
	if !n.IsInt64() || t.kind == intKind && n.Int64() != int64(int32(n.Int64())) {
		return 0, fmt.Errorf("%v is outside the range of the field's type", v)
	}
	return n.Int64(), nil
}

// unixSeconds takes the parts of timeSyntax. Those that are empty default to the start of 1970.
func unixSeconds(year, monthAndDay, clock, zone string) (int64, error) {
	if year == "" {
		year, monthAndDay = "1970", "-01-01"
	}
	if clock == "" {
		clock = "00:00:00"
	}
	if zone == "" {
		zone = "Z"
	}
	// time.Parse takes only four digits, so it gets an equivalent year.
	actual, _ := strconv.ParseInt(year, 10, 64)
	equivalent := 2000 + actual%yearsPerCycle
	at, err := time.Parse(time.RFC3339, strconv.FormatInt(equivalent, 10)+monthAndDay+"T"+clock+zone)
	return at.Unix() + (actual-equivalent)/yearsPerCycle*daysPerCycle*secondsPerDay, err
}

func (t timeType) malformed(v *jsonvalue.Value) error {
	want := `a local timestamp without a zone, such as "2027-01-05T08:00:00"`
	switch {
	case t.hasZone:
		want = `a timestamp with a zone, such as "2027-01-05T08:00:00Z"`
	case !t.hasClock:
		want = `a date such as "2027-01-05"`
	case !t.hasDate:
		want = `a time such as "08:00:00"`
	}
	return fmt.Errorf("%v is not %s", v, want)
}
