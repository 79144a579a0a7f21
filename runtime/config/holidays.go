package config

import (
	"cmp"
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/schedule"
)

// windowOf returns nil if neither a window nor holidays restrict the times.
func windowOf(window, timezone string, holidays schedule.Holidays) (*schedule.Window, error) {
	if window == "" && holidays == "" {
		return nil, nil
	}
	w, err := schedule.ParseWindow(cmp.Or(window, "00:00-24:00"), timezone)
	if err != nil {
		return nil, err
	}
	return w.Except(holidays), nil
}

// decodeHolidays is a mapstructure hook.
func decodeHolidays(_, to reflect.Type, value any) (any, error) {
	if to != reflect.TypeFor[schedule.Holidays]() {
		return value, nil
	}
	return schedule.ParseHolidays(datesIn(value))
}

func datesIn(list any) (dates []string) {
	items, _ := list.([]any)
	for _, item := range items {
		dates = append(dates, fmt.Sprint(item))
	}
	return dates
}

// holidays checks the holidays of a section, which may also have a cron expression.
func (c *deploymentCheck) holidays(section keyPath) {
	at := section.with("holidays")
	dates := datesIn(c.lookup(at))
	for i := range dates {
		item := at.with(strconv.Itoa(i))
		if _, err := schedule.ParseHolidays(dates[i : i+1]); err != nil && !c.isSuspect(item) {
			c.errorf(item, "use 2026-12-25, or 12-25 for every year", "%v", err)
		}
	}
	holidays, _ := schedule.ParseHolidays(dates)
	text, _ := c.lookup(section.with("cron")).(string)
	if cron, err := schedule.ParseCron(text, ""); err == nil && cron.Except(holidays).Next(time.Now()).IsZero() {
		c.errorf(at, "change cron or holidays", "%s fires only on holidays", quoted(text))
	}
}
