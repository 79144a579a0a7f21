package ports

import (
	"testing"
	"time"
)

func TestRetryDelayGrowsToADay(t *testing.T) {
	if got := (Policy{Interval: time.Minute, Backoff: 2}).RetryDelay(20); got != 24*time.Hour {
		t.Errorf("got %v, want 24h", got)
	}
}
