package delivery

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLeftoversAreReportedOncePerHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := &Leftovers{reported: map[string]time.Time{}}
		for _, step := range []struct {
			elapsed time.Duration
			want    bool
		}{{0, true}, {59 * time.Minute, false}, {time.Minute, true}} {
			time.Sleep(step.elapsed)
			if got := all.claimNotice("out"); got != step.want {
				t.Errorf("after another %v: reported = %v, want %v", step.elapsed, got, step.want)
			}
		}
	})
}
