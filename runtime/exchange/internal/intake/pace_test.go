package intake

import (
	"fmt"
	"testing"
	"time"
)

func TestItemsInFlightFollowTheRateOfDeliveries(t *testing.T) {
	s := newSimulation(t, false)
	s.cfg.MinInFlight = 4
	s.cfg.MaxInFlight = 32
	for i := range 500 {
		s.source = append(s.source, fmt.Sprintf("a/out/%d", i))
	}
	s.list()
	s.perform()
	if len(s.running) != 4 {
		t.Fatalf("%d items are in flight at first, want 4", len(s.running))
	}
	for _, phase := range []struct {
		each time.Duration
		want int
	}{{time.Second, 4}, {time.Millisecond, 32}, {210 * time.Millisecond, 10}, {time.Minute, 4}} {
		for range 100 {
			s.now = s.now.Add(phase.each)
			s.advance(s.running[0])
		}
		if len(s.running) != phase.want {
			t.Errorf("with a delivery every %v, %d items are in flight, want %d", phase.each, len(s.running), phase.want)
		}
	}
}
