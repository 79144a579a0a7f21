package kafka

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestThrottleExtendsSendTimeout(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		for name, c := range map[string]struct {
			age, sinceThrottle time.Duration
			want               bool
		}{
			"within the timeout":    {time.Second, time.Hour, false},
			"past the timeout":      {time.Minute, time.Hour, true},
			"throttled":             {time.Minute, -time.Minute, false},
			"just after a throttle": {time.Minute, time.Second, false},
			"throttled forever":     {time.Hour, -time.Minute, true},
		} {
			if got := isOverdue(time.Now().Add(-c.age), time.Now().Add(-c.sinceThrottle), timeout); got != c.want {
				t.Errorf("%s: overdue is %v, want %v", name, got, c.want)
			}
		}
	})
}
