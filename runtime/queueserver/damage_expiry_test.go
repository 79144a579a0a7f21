package queueserver

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestDamageAndLossAreReportedForADay(t *testing.T) {
	for age, want := range map[time.Duration]bool{23 * time.Hour: true, 25 * time.Hour: false} {
		s, at := Storage(t.TempDir()), time.Now().Add(-age)
		if err := errors.Join(os.Mkdir(s.path(damagedDir), 0o700), os.Chtimes(s.path(damagedDir), at, at)); err != nil {
			t.Fatal(err)
		}
		if got := s.Replaced() != ""; got != want {
			t.Errorf("after %v: damage reported = %v, want %v", age, got, want)
		}
		var d resetDetector
		d.Losses = []Loss{{Queue: "orders", Detected: at}}
		if got := len(d.recentLosses()) > 0; got != want {
			t.Errorf("after %v: loss reported = %v, want %v", age, got, want)
		}
	}
}
