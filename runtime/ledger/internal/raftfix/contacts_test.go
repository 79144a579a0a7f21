package raftfix

import (
	"testing"
	"time"
)

func TestFollowerIsReadyAfterSteadyPeriod(t *testing.T) {
	now := time.Unix(1000, 0)
	c := NewContacts(time.Second, func() time.Time { return now })
	wantSteady := func(want time.Duration, last uint64) {
		t.Helper()
		if got, at := c.Steady("b"); got != want || at != last {
			t.Errorf("steady for %v at %d, want %v at %d", got, at, want, last)
		}
	}
	wantSteady(0, 0)
	for i := range uint64(10) {
		c.Record("b", i)
		now = now.Add(500 * time.Millisecond)
	}
	wantSteady(5*time.Second, 9)
	now = now.Add(501 * time.Millisecond) // the follower is silent
	wantSteady(0, 0)
	c.Record("b", 20)
	wantSteady(0, 20)
	now = now.Add(time.Second)
	wantSteady(time.Second, 20)
}
