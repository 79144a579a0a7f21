package pause

import (
	"context"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestForHonorsDurationAndContext(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		began := time.Now()
		if !For(t.Context(), time.Hour) || time.Since(began) != time.Hour {
			t.Errorf("an hour took %v", time.Since(began))
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began = time.Now()
		if For(ctx, time.Hour) || time.Since(began) != time.Minute {
			t.Errorf("a context of a minute ended after %v", time.Since(began))
		}
		if !For(t.Context(), -time.Hour) {
			t.Error("For waited for a duration that had already elapsed")
		}
	})
}

func TestDoublingIsCapped(t *testing.T) {
	want := map[int]time.Duration{0: time.Second, 1: 2 * time.Second, 3: 8 * time.Second, 4: 10 * time.Second, 15: 10 * time.Second, 1000: 10 * time.Second}
	for failures, want := range want {
		if got := Doubling(time.Second, 10*time.Second, failures); got != want {
			t.Errorf("after %d failures: %v, want %v", failures, got, want)
		}
	}
}

func TestEveryRunsUntilCanceled(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute+time.Second)
		defer cancel()
		calls := 0
		Every(ctx, time.Minute, func() { calls++ })
		if calls != 3 {
			t.Errorf("%d calls in three minutes, want 3", calls)
		}
	})
}
