package expect

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/sdk"
)

// Spec is a rule as written in a deployment.
type Spec struct {
	Name     string       `json:"name,omitempty" jsonschema_description:"Pattern for the item names to count, as shown by fairlead message list: * matches any characters, ? one character, [a-z] a range. Case is ignored if the location has ignore_case. Default: all items."`
	AtLeast  int          `json:"at_least,omitempty" jsonschema:"minimum=1,maximum=1000000" jsonschema_description:"Minimum number of items. Default: 1."`
	By       string       `json:"by,omitempty" jsonschema_description:"Time of day by which the items must arrive, such as 06:30. Items are counted from midnight, or from since."`
	Since    string       `json:"since,omitempty" jsonschema_description:"With by: time of day at which counting starts. A time later than by refers to the previous day. Default: 00:00."`
	Every    sdk.Duration `json:"every,omitempty" jsonschema_description:"Alternative to by: the items must arrive in every interval of this length, such as 1h, during the hours set by between."`
	Between  string       `json:"between,omitempty" jsonschema_description:"With every: the hours in which items are expected, such as 08:00-18:00. Default: the whole day."`
	Days     string       `json:"days,omitempty" jsonschema_description:"Days on which items are expected, such as Mon-Fri or Mon,Wed. Default: every day."`
	Holidays []string     `json:"holidays,omitempty" jsonschema_description:"Dates on which no items are expected, such as 2026-12-25, or 12-25 for every year."`
	Timezone string       `json:"timezone,omitempty" jsonschema_description:"IANA time zone for the rule's times, such as Europe/Paris. Default: UTC."`
}

// Problem is a validation error for one key of a Spec.
type Problem struct {
	Key, Text, Remedy string
}

func (p *Problem) Error() string { return p.Key + " " + p.Text + "; " + p.Remedy }

// Text returns a stable encoding of the spec, for use as its identity.
func (s Spec) Text() string {
	data, err := json.Marshal(s)
	if err != nil { // impossible: the spec has only strings and numbers
		panic("expect: " + err.Error())
	}
	return string(data)
}

// Parse returns the rule, or an error of type [*Problem].
func Parse(s Spec) (*Rule, error) {
	zone, err := schedule.LoadZone(s.Timezone)
	if err != nil {
		return nil, &Problem{"timezone", fmt.Sprintf("%q is not a known time zone", s.Timezone), "use an IANA time zone name, such as Europe/Paris"}
	}
	r := &Rule{spec: s, zone: zone, atLeast: max(s.AtLeast, 1)}
	if _, err := path.Match(s.Name, ""); err != nil {
		return nil, &Problem{"name", fmt.Sprintf("%q is not a valid pattern", s.Name), "close every [ with a ]"}
	}
	if r.days, err = schedule.ParseDays(s.Days); err != nil {
		return nil, &Problem{"days", err.Error(), "use a range or a list, such as Mon-Fri or Mon,Wed"}
	}
	if r.holidays, err = schedule.ParseHolidays(s.Holidays); err != nil {
		return nil, &Problem{"holidays", err.Error(), "use 2026-12-25, or 12-25 for every year"}
	}
	if (s.By == "") == (s.Every == 0) {
		return nil, &Problem{"by", "or every is required, but not both", "set either by: \"06:30\" or every: 1h"}
	}
	if s.By != "" {
		err = r.parseDaily()
	} else {
		err = r.parseInterval()
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

func clock(key, text string) (time.Duration, error) {
	c, err := schedule.ParseClock(text)
	if err != nil {
		return 0, &Problem{key, err.Error(), `write it in quotes, such as "06:30"`}
	}
	return c, nil
}

func (r *Rule) parseDaily() (err error) {
	s := r.spec
	if s.Between != "" {
		return &Problem{"between", "requires every", "with by, use since to set when counting starts"}
	}
	if r.to, err = clock("by", s.By); err != nil {
		return err
	}
	if s.Since != "" {
		if r.from, err = clock("since", s.Since); err != nil {
			return err
		}
	}
	if r.from == r.to {
		return &Problem{"since", "is the same time as by", "use an earlier time"}
	}
	if r.from > r.to {
		r.from -= 24 * time.Hour
	}
	return nil
}

func (r *Rule) parseInterval() error {
	s := r.spec
	if s.Since != "" {
		return &Problem{"since", "requires by", "with every, use between to set the hours in which items are expected"}
	}
	r.every = s.Every.D()
	r.to = 24 * time.Hour
	if s.Between != "" {
		var from, to string
		if len(s.Between) == len("08:00-18:00") {
			from, to = s.Between[:5], s.Between[6:]
		}
		begin, err1 := clock("between", from)
		end, err2 := clock("between", to)
		if errors.Join(err1, err2) != nil || s.Between[5] != '-' || begin == end {
			return &Problem{"between", fmt.Sprintf("%q is not a valid time range", s.Between), `use the form "08:00-18:00"`}
		}
		if r.from, r.to = begin, end; end < begin {
			r.to += 24 * time.Hour // the range spans midnight
		}
	}
	if r.every < time.Second || r.every > r.to-r.from {
		return &Problem{"every", fmt.Sprintf("is %v", r.every), "use at least 1s, and at most the length of between"}
	}
	return nil
}
