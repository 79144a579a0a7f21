package ledger

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestWriteTimerReportsOnlySustainedSlowness(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name        string
		writes      int
		took, pause time.Duration
		fastBetween bool
		want        time.Duration
	}{
		{"one long sync", 1, 25 * s, 0, false, 0},
		{"a few seconds", 8, s, 0, false, 0},
		{"occasional spikes", 20, s, 10 * s, true, 0},
		{"every write", 10, s, 0, false, s},
		{"every other write", 10, s, 0, true, s},
		{"rare writes, all slow", 5, s, 10 * s, false, s},
	} {
		race.Synctest(t, func(t *testing.T) {
			timer := writeTimer{limit: s / 2}
			for range c.writes {
				began := time.Now()
				time.Sleep(c.took)
				timer.observe(began)
				time.Sleep(c.pause)
				if c.fastBetween {
					timer.observe(time.Now())
				}
			}
			if got := timer.slow(); got != c.want {
				t.Errorf("%s: got %v, want %v", c.name, got, c.want)
			}
			time.Sleep(slowWindow + s)
			if got := timer.slow(); got != 0 {
				t.Errorf("%s: got %v after the recovery", c.name, got)
			}
		})
	}
}
