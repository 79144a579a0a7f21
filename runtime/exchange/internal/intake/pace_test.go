package intake

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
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

func TestOffersFollowTheRateOfDeliveries(t *testing.T) {
	s := newSimulation(t, false)
	s.cfg.MinInFlight = 4
	s.cfg.MaxInFlight = 32
	var offered, outstanding, extra int
	fillWindow := func() {
		requests, _ := s.Schedule()
		for _, r := range requests {
			if w := r.GetWiden(); w != nil {
				extra = int(w.GetExtra())
			}
		}
		for ; outstanding < s.cfg.MinInFlight+extra; outstanding++ {
			offered++
			key := fmt.Sprintf("a/out/%d", offered)
			s.source = append(s.source, key)
			s.offered(&adapterpb.Offer{Item: &adapterpb.Item{Key: key}, Widens: true})
		}
	}
	for _, phase := range []struct {
		each time.Duration
		want int
	}{{time.Second, 4}, {time.Millisecond, 32}, {time.Minute, 4}} {
		for range 100 {
			fillWindow()
			s.now = s.now.Add(phase.each) // the pace may fall after the source has used its window
			s.perform()
			if len(s.running) != outstanding {
				t.Fatalf("%d of %d offers have started", len(s.running), outstanding)
			}
			s.finish(s.running[0], items.Outcome{Delivered: true})
			outstanding--
		}
		if got := s.cfg.MinInFlight + extra; got != phase.want {
			t.Errorf("with a delivery every %v, the source may make %d offers, want %d", phase.each, got, phase.want)
		}
	}
}

func TestWindowCountsTheOutputOfSteps(t *testing.T) {
	s := newSimulation(t, false)
	s.cfg.MinInFlight = 4
	s.cfg.MaxInFlight = 32
	s.cfg.MayGrow = func() bool { return true }
	for i := range 500 {
		s.source = append(s.source, fmt.Sprintf("a/out/%d", i))
	}
	s.list()
	s.perform()
	for _, phase := range []struct {
		output int64 // 0 if the steps have not finished
		want   int
	}{{0, 4}, {1 << 10, 32}, {50 << 20, 4}, {1 << 20, 8}} {
		for range 100 {
			s.advance(s.running[0])
			for key := range s.flights.byKey {
				if phase.output > 0 {
					s.Weighed(key, phase.output)
				}
			}
			s.perform()
		}
		if len(s.running) != phase.want {
			t.Errorf("with outputs of %d bytes, %d items are in flight, want %d", phase.output, len(s.running), phase.want)
		}
	}
}

func TestStepsGetMoreMessagesOnlyAfterManySmallOutputs(t *testing.T) {
	for _, c := range []struct {
		name  string
		small int
		then  func(s *simulation, key string)
		want  int
	}{
		{"a few small outputs", smallRun / 2, func(*simulation, string) {}, 4},
		{"many small outputs", smallRun, func(*simulation, string) {}, 4 * widerBy},
		{"then a larger one", smallRun, func(s *simulation, key string) { s.Weighed(key, smallWeight+1) }, 4},
		{"then a step that is not pure", smallRun, func(s *simulation, _ string) { s.Narrow() }, 4},
	} {
		s := newSimulation(t, false)
		s.cfg.MinInFlight = 4
		s.cfg.MaxInFlight = 64
		s.cfg.MayGrow = func() bool { return true }
		for i := range 500 {
			s.source = append(s.source, fmt.Sprintf("a/out/%d", i))
		}
		s.list()
		s.perform()
		for key := range s.flights.byKey {
			for range c.small {
				s.Weighed(key, 1<<10)
			}
			c.then(s, key)
			break
		}
		for range 200 {
			s.advance(s.running[0])
			s.perform()
		}
		if len(s.running) != c.want {
			t.Errorf("%s: %d unweighed items are in flight, want %d", c.name, len(s.running), c.want)
		}
	}
}

func TestOffersThatAwaitConfirmationLeaveTheWindow(t *testing.T) {
	s := newSimulation(t, false)
	s.cfg.MinInFlight = 4
	s.cfg.MaxInFlight = 32
	s.cfg.FixedOffers = true
	for i := range 32 {
		s.source = append(s.source, fmt.Sprintf("a/out/%d", i))
		s.offered(&adapterpb.Offer{Item: &adapterpb.Item{Key: s.source[i], Size: paceBytes}})
	}
	for _, want := range []int{4, 8, 12} {
		s.perform()
		if len(s.running) != want {
			t.Fatalf("%d offers have started, want %d", len(s.running), want)
		}
		for key := range s.flights.byKey {
			s.Decided(key)
		}
	}
}
