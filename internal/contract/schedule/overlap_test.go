package schedule

import "testing"

func TestCronEverWithinWindow(t *testing.T) {
	for _, c := range []struct {
		cron, window string
		want         bool
	}{
		{"0 6 * * *", "06:00-22:00", true},
		{"0 22 * * *", "06:00-22:00", false},
		{"@daily", "06:00-22:00", false},
		{"@daily", "22:00-04:00", true},
		{"*/30 * * * *", "06:05-06:25", false},
		{"0 8 * * 0,6", "Mon-Fri 06:00-22:00", false},
		{"0 2 * * 6", "Fri 22:00-04:00", true},
		{"0 2 * * 5", "Fri 22:00-04:00", false},
		{"0 8 29 2 *", "Wed 06:00-22:00", true},
		{"0 8 1 * 0", "Mon 06:00-22:00", true}, // the first of the month or Sunday
		{"0 23 1 * *", "06:00-22:00, Sat 08:00-12:00", false},
	} {
		cron, err := ParseCron(c.cron, "Europe/Paris")
		if err != nil {
			t.Fatal(err)
		}
		window, err := ParseWindow(c.window, "Europe/Paris")
		if err != nil {
			t.Fatal(err)
		}
		if got := cron.EverWithin(window); got != c.want {
			t.Errorf("%q within %q: %v, want %v", c.cron, c.window, got, c.want)
		}
	}
}
