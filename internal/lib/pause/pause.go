// Package pause provides cancelable sleeps and retry backoff.
package pause

import (
	"context"
	"time"
)

// For sleeps for d. It returns false if ctx ends first.
func For(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(max(d, 0))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// maxDoublings keeps Doubling from overflowing.
const maxDoublings = 16

// Doubling returns the exponential backoff after the given number of earlier failures. It starts
// at first and doubles with each failure, up to longest.
func Doubling(first, longest time.Duration, failures int) time.Duration {
	if failures >= maxDoublings {
		return longest
	}
	return min(first<<failures, longest)
}

// Every calls do once per interval until ctx ends. Intervals that elapse while do is running are
// skipped.
func Every(ctx context.Context, interval time.Duration, do func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			do()
		}
	}
}
