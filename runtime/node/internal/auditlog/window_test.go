package auditlog

import (
	"testing"
	"time"
)

func TestReadsAreCountedPerHour(t *testing.T) {
	var reads window
	start := time.Now()
	for _, c := range []struct {
		after time.Duration
		want  int
	}{{0, 1}, {59 * time.Minute, 2}, {time.Hour, 1}} {
		if got := reads.count("anna", start.Add(c.after), readWindow); got != c.want {
			t.Errorf("after %v: count = %d, want %d", c.after, got, c.want)
		}
	}
}
