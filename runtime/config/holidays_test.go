package config

import (
	"strings"
	"testing"
	"time"
)

func TestEveryScheduleTakesHolidays(t *testing.T) {
	for _, edit := range [][2]string{
		{"to: [daily]", `schedule: {holidays: [DATE], timezone: Europe/Paris}`},
		{"to: [daily]", `schedule: {holidays: [DATE], cron: "@daily"}`},
		{"clustered: true", `drill: {holidays: [DATE], cron: "@daily"}`},
		{"clustered: true", `failback: {holidays: [DATE], window: "01:00-02:00"}`},
		{"format: csv", `holidays: [DATE], cron: "@daily"`},
	} {
		parse := func(date string) (*Deployment, error) {
			text := strings.Replace(batchDeployment, edit[0], edit[0]+", "+strings.Replace(edit[1], "DATE", date, 1), 1)
			return ParseDeployment("app.yaml", file(text), batchFacts(t))
		}
		if _, err := parse("2027-02-29"); err == nil || !strings.Contains(err.Error(), "holidays[0]") {
			t.Errorf("%s with an impossible date: got %v", edit[1], err)
		}
		d, err := parse("2027-03-29, 12-25")
		if err != nil {
			t.Fatal(err)
		}
		wantLines(t, d.Warnings)
		if encoded, _ := d.Encode(); !strings.Contains(string(encoded), `["2027-03-29","12-25"]`) {
			t.Errorf("%s is stored as %s", edit[1], encoded)
		}
	}
}

func TestHolidaysImplyAWindow(t *testing.T) {
	christmas := time.Date(2026, 12, 25, 12, 0, 0, 0, time.UTC)
	polls, _, _ := Schedule{Holidays: "12-25"}.Times()
	sends, _ := SendPort{Holidays: "12-25"}.Hours()
	for day, want := range map[time.Time]bool{christmas: false, christmas.AddDate(0, 0, 1): true} {
		if polls.IsOpen(day) != want || sends.IsOpen(day) != want {
			t.Errorf("%v: want open = %v", day, want)
		}
	}
}
