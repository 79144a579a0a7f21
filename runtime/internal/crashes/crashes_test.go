package crashes

import (
	"testing"
	"time"
)

func TestSuspectIsForgottenAfterAnHour(t *testing.T) {
	for age, want := range map[time.Duration]bool{50 * time.Minute: true, 61 * time.Minute: false} {
		var about subject
		tracker := NewTracker()
		tracker.suspects[about] = &suspect{alone: maxAlone, lastAt: time.Now().Add(-age)}
		if got := tracker.suspectLocked(about) != nil; got != want {
			t.Errorf("%v after the crash: suspected = %v, want %v", age, got, want)
		}
	}
}
