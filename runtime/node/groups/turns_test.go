package groups

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestGroupsChangeInTurns(t *testing.T) {
	for name, c := range map[string]struct{ takes, gap time.Duration }{
		"quick":   {time.Millisecond, time.Millisecond},
		"hanging": {time.Hour, turnLimit},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				changing := newTurns()
				began := time.Now()
				starts := make([]time.Duration, 3)
				var groups sync.WaitGroup
				for i := range starts {
					groups.Go(func() {
						changing.run(t.Context(), func(context.Context) {
							starts[i] = time.Since(began)
							<-time.After(c.takes)
						})
					})
				}
				groups.Wait()
				slices.Sort(starts)
				if want := []time.Duration{0, c.gap, 2 * c.gap}; !slices.Equal(starts, want) {
					t.Errorf("the groups began after %v, want %v", starts, want)
				}
			})
		})
	}
}

func TestEndingGroupLeavesItsTurn(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		changing := newTurns()
		ending, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		changing.run(t.Context(), func(context.Context) {
			changing.run(ending, func(context.Context) { t.Error("a group that has ended got a turn") })
		})
	})
}
