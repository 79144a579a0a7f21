package expiry

import (
	"testing"
	"time"
)

const day = 24 * time.Hour

func TestDue(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		name           string
		lifetime, left time.Duration
		due            bool
	}{
		{"a ten-year CA with two months left", 3650 * day, 60 * day, false},
		{"a ten-year CA in its last month", 3650 * day, 29 * day, true},
		{"90 days, just after its renewal began", 90 * day, 29 * day, false},
		{"90 days, a week later", 90 * day, 22 * day, true},
		{"a fresh seven-day certificate", 7 * day, 7 * day, false},
		{"seven days, on the last one", 7 * day, day, true},
		{"expired long ago", time.Hour, -365 * day, true},
		{"expired before it began", -8 * day, -day, true},
	} {
		p := Period{Start: now.Add(c.left - c.lifetime), End: now.Add(c.left)}
		if got := p.Due(now); got != c.due {
			t.Errorf("%s: due is %v, want %v", c.name, got, c.due)
		}
	}
}

func TestIdleCredentialIsForgotten(t *testing.T) {
	now := time.Now()
	for lifetime, want := range map[time.Duration]time.Duration{time.Hour: time.Hour, 365 * day: 32 * day} {
		if got := (Period{Start: now, End: now.Add(lifetime)}).InUseUntil(now).Sub(now); got != want {
			t.Errorf("lifetime %v: in use for %v, want %v", lifetime, got, want)
		}
	}
}
