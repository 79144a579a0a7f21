package exchange

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestLateListingIsSkippedOnlyAfterANewDecision(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.SetRestored("in", "starting")
		var finished atomic.Bool
		for _, window := range []time.Duration{-time.Second, time.Minute} {
			e.Skip("in", time.Now().Add(window), func(context.Context, string) { finished.Store(true) })
			time.Sleep(2 * relistInterval)
			for range 2 {
				s.list()
				waitIdle()
			}
			if got, want := finished.Load(), window > 0; got != want {
				t.Errorf("with %v left, finished is %v, want %v", window, got, want)
			}
		}
	})
}
