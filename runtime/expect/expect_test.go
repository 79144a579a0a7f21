package expect

import (
	"errors"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func rule(t *testing.T, s Spec) *Rule {
	t.Helper()
	r, err := Parse(s)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func at(t *testing.T, text string) time.Time {
	t.Helper()
	if text == "" {
		return time.Time{}
	}
	paris, err := time.LoadLocation("Europe/Paris")
	if err != nil {
		t.Fatal(err)
	}
	when, err := time.ParseInLocation("2006-01-02 15:04", text, paris)
	if err != nil {
		t.Fatal(err)
	}
	return when
}

// follow counts the given arrivals as the ledger would, and evaluates the rule.
func follow(r *Rule, since time.Time, came []time.Time, now time.Time) *Missing {
	c := Count{Since: since}
	for _, at := range came {
		if at.After(now) {
			break
		}
		if p, _ := r.At(at); !p.Start.Equal(c.Start) {
			c.Earlier, c.EarlierItems, c.Start, c.Items = c.Start, c.Items, p.Start, 0
		}
		c.Items++
	}
	return r.Judge(c, now)
}

func TestItemsStayOverdueUntilTheyArrive(t *testing.T) {
	daily := Spec{By: "06:30", Days: "Mon-Fri", Holidays: []string{"12-25", "2026-12-31"}, Timezone: "Europe/Paris"}
	evening := Spec{By: "02:00", Since: "20:00", Timezone: "Europe/Paris"}
	hourly := Spec{AtLeast: 2, Every: sdk.Duration(time.Hour), Between: "08:00-18:00", Days: "Mon-Fri", Timezone: "Europe/Paris"}
	for _, c := range []struct {
		name  string
		spec  Spec
		came  []string
		now   string
		since string // the overdue period's deadline, or "" for none
	}{
		{"before the deadline", daily, nil, "2026-12-01 06:29", "2026-11-30 06:30"},
		{"it came", daily, []string{"2026-12-01 05:00"}, "2026-12-01 12:00", ""},
		{"it did not", daily, []string{"2026-11-30 05:00"}, "2026-12-01 06:30", "2026-12-01 06:30"},
		{"yesterday's came, today is young", daily, []string{"2026-11-30 05:00"}, "2026-12-01 06:29", ""},
		{"it came late", daily, []string{"2026-12-01 09:00"}, "2026-12-01 09:00", ""},
		{"a late one does not stand for the next", daily, []string{"2026-12-01 09:00"}, "2026-12-02 06:30", "2026-12-02 06:30"},
		{"it is missing over night", daily, []string{"2026-11-30 05:00"}, "2026-12-02 01:00", "2026-12-01 06:30"},
		{"nothing is expected on Sunday", daily, []string{"2026-12-04 05:00"}, "2026-12-06 12:00", ""},
		{"nor on a holiday", daily, []string{"2026-12-24 05:00"}, "2026-12-25 12:00", ""},
		{"nor on that of one year", daily, []string{"2026-12-30 05:00"}, "2026-12-31 12:00", ""},
		{"Friday's is missing on Sunday", daily, []string{"2026-12-03 05:00"}, "2026-12-06 12:00", "2026-12-04 06:30"},
		{"summer time has begun", daily, []string{"2026-03-27 05:00"}, "2026-03-30 06:29", ""},
		{"and the deadline is by the new clock", daily, []string{"2026-03-27 05:00"}, "2026-03-30 06:30", "2026-03-30 06:30"},
		{"from the evening before", evening, []string{"2026-12-01 20:01"}, "2026-12-02 03:00", ""},
		{"too early an evening", evening, []string{"2026-12-01 19:59"}, "2026-12-02 03:00", "2026-12-02 02:00"},
		{"two in the hour", hourly, []string{"2026-12-01 08:10", "2026-12-01 08:20"}, "2026-12-01 09:10", ""},
		{"one in the hour", hourly, []string{"2026-12-01 08:10"}, "2026-12-01 09:00", "2026-12-01 09:00"},
		{"one more is not enough", hourly, []string{"2026-12-01 08:10", "2026-12-01 09:10"}, "2026-12-01 09:20", "2026-12-01 09:00"},
		{"a full hour ends it", hourly, []string{"2026-12-01 08:10", "2026-12-01 09:10", "2026-12-01 09:11"}, "2026-12-01 09:20", ""},
		{"a good hour stands until the next is over", hourly, []string{"2026-12-01 08:10", "2026-12-01 08:11", "2026-12-01 09:10"}, "2026-12-01 09:59", ""},
		{"quiet after hours", hourly, []string{"2026-12-01 17:10", "2026-12-01 17:11"}, "2026-12-01 23:00", ""},
	} {
		var came []time.Time
		for _, text := range c.came {
			came = append(came, at(t, text))
		}
		m := follow(rule(t, c.spec), at(t, "2026-01-01 00:00"), came, at(t, c.now))
		switch want := at(t, c.since); {
		case m == nil && c.since != "":
			t.Errorf("%s: nothing is overdue, want the period due at %v", c.name, want)
		case m != nil && !m.Deadline.Equal(want):
			t.Errorf("%s: got the period due at %v, want %q", c.name, m.Deadline, c.since)
		}
	}
}

func TestRuleStartsWithFirstFullPeriod(t *testing.T) {
	r := rule(t, Spec{By: "06:30", Timezone: "Europe/Paris"})
	deployed := at(t, "2026-12-01 05:00")
	if m := r.Judge(Count{Since: deployed}, at(t, "2026-12-01 23:00")); m != nil {
		t.Errorf("missing on the day of its deployment: %+v", m)
	}
	if r.Judge(Count{Since: deployed}, at(t, "2026-12-02 06:30")) == nil {
		t.Error("nothing is missing the day after")
	}
}

func TestDeadlinesAcrossDaylightSaving(t *testing.T) {
	r := rule(t, Spec{By: "02:30", Timezone: "Europe/Paris"})
	for _, c := range []struct{ day, want string }{
		{"2026-03-29 12:00", "2026-03-29T01:00:00Z"}, // 02:30 is skipped, so use the moment of the change
		{"2026-10-25 12:00", "2026-10-25T01:30:00Z"}, // 02:30 occurs twice, so use the later one
		{"2026-10-26 12:00", "2026-10-26T01:30:00Z"},
	} {
		if p, _ := r.At(at(t, c.day)); p.Deadline.UTC().Format(time.RFC3339) != c.want {
			t.Errorf("on %s the deadline is %v, want %s", c.day, p.Deadline.UTC(), c.want)
		}
	}
	hours := rule(t, Spec{Every: sdk.Duration(time.Hour), Timezone: "Europe/Paris"})
	for day, want := range map[int]int{28: 24, 29: 23} {
		if n := len(hours.periodsOf(2026, time.March, day)); n != want {
			t.Errorf("%d March has %d hours, want %d", day, n, want)
		}
	}
}

func TestNamePattern(t *testing.T) {
	r := rule(t, Spec{Name: "ORD*.edi", By: "06:30"})
	for name, want := range map[string]bool{"ORD1.edi": true, "in/ORD1.edi": true, "INV1.edi": false} {
		if r.Counts(name) != want {
			t.Errorf("%s counts: %v, want %v", name, !want, want)
		}
	}
	if !rule(t, Spec{Name: "\u00dc*", By: "06:30"}).Counts("U\u0308bersicht") {
		t.Error("a decomposed name does not count")
	}
}

func TestInvalidSpecNamesKeyAndRemedy(t *testing.T) {
	hour := sdk.Duration(time.Hour)
	for key, s := range map[string]Spec{
		"by":       {},
		"timezone": {By: "06:30", Timezone: "Paris"},
		"name":     {By: "06:30", Name: "["},
		"days":     {By: "06:30", Days: "working days"},
		"holidays": {By: "06:30", Holidays: []string{"25.12."}},
		"since":    {By: "06:30", Since: "06:30"},
		"between":  {Every: hour, Between: "8-18"},
		"every":    {Every: hour, Between: "08:00-08:30"},
	} {
		_, err := Parse(s)
		if p := (*Problem)(nil); !errors.As(err, &p) || p.Key != key || p.Remedy == "" {
			t.Errorf("%+v: got %v, want a problem for %s", s, err, key)
		}
	}
}
