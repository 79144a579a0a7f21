package notice

import (
	"testing"
	"time"
)

func TestAlertExpires(t *testing.T) {
	var l Latest
	l.Raise("doubtful")
	for after, want := range map[time.Duration]int{59 * time.Minute: 1, 61 * time.Minute: 0} {
		if got := l.Warnings(time.Now().Add(after)); len(got) != want {
			t.Errorf("after %v: got %q, want %d alerts", after, got, want)
		}
	}
}
