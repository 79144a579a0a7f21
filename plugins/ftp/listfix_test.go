package main

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// keyAt returns a file's key at a given time, on a server without MLSD or MDTM.
func keyAt(t *testing.T, now, line string) (key string) {
	t.Helper()
	at, err := time.Parse(time.DateTime, now)
	if err != nil {
		t.Fatal(err)
	}
	race.Synctest(t, func(t *testing.T) {
		time.Sleep(time.Until(at)) // synctest's fake clock
		s := startScripted(t, "SIZE", map[string]handler{"LIST": sends(line + "\r\n")})
		src := newSource(t, s.props("after_delivery", "keep", "server_time_zone", "Asia/Tokyo"))
		for _, item := range list(t, src) {
			key = item.Key
		}
		src.Close()
	})
	return key
}

// A file keeps its key when LIST changes its time format, and across New Year.
func TestMissingYearIsInferredConsistently(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ name, now, time, want string }{
		{"half a year old, still without a year", "2027-03-01 12:00:00", "Aug 31 10:33", "2026-08-31"},
		{"half a year old, with a year", "2027-03-03 12:00:00", "Aug 31  2026", "2026-08-31"},
		{"new, where the next year has begun", "2026-12-31 23:50:00", "Jan  1 08:45", "2027-01-01"},
		{"the same, when it has begun here", "2027-01-01 00:50:00", "Jan  1 08:45", "2027-01-01"},
		{"of the last evening of the year", "2027-01-01 00:10:00", "Dec 31 23:55", "2026-12-31"},
		{"by a clock that is some hours ahead", "2026-06-10 12:00:00", "Jun 11 20:00", "2026-06-11"},
		{"ahead, with a year", "2026-06-10 12:00:00", "Aug 31  2027", "2027-08-31"},
	} {
		for listed, line := range map[string]string{
			"a":      "-rw-r--r-- 1 a b 5 " + test.time + " a",
			"1:30 a": "-rw-r--r-- 1 a b 5 " + test.time + " 1:30 a",
		} {
			if got, want := keyAt(t, test.now, line), "/in/"+listed+"|5|"+test.want+"T00:00:00Z"; got != want {
				t.Errorf("%s: key %q, want %q", test.name, got, want)
			}
		}
	}
	if got, want := keyAt(t, "2026-01-10 12:00:00", "08-31-26  10:33AM                    5 a"), "/in/a|5|2026-08-31T00:00:00Z"; got != want {
		t.Errorf("in the format of DOS: key %q, want %q", got, want)
	}
}
