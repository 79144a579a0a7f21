package ports

import (
	"testing"
	"time"
)

func TestRefusalsAreReportedForADay(t *testing.T) {
	now := time.Now()
	b := &Breaker{refusals: minRefusals, refusedAt: now}
	for after, want := range map[time.Duration]bool{23 * time.Hour: true, 24 * time.Hour: false} {
		if got := b.state(now.Add(after)).Refused > 0; got != want {
			t.Errorf("after %v: reported = %v, want %v", after, got, want)
		}
	}
}
