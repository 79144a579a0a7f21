package program

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestAllPoolsShareTheIdleLimit(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var running atomic.Int64
		expectAfter := func(d time.Duration, want int64) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			if got := running.Load(); got != want {
				t.Fatalf("%d workers are running, want %d", got, want)
			}
		}
		pools := make([]*Pool[int], 3*maxIdle)
		for i := range pools {
			pools[i] = &Pool[int]{IdleTimeout: time.Minute, Stop: func(int) { running.Add(-1) }}
			running.Add(1)
			pools[i].Put(i)
		}
		for range 3 { // steady traffic keeps its workers
			expectAfter(5*time.Second, 3*maxIdle)
			for _, p := range pools {
				w, _ := p.Take()
				p.Put(w)
				time.Sleep(time.Millisecond)
			}
		}
		expectAfter(6*time.Second, maxIdle)
		if w, ok := pools[len(pools)-1].Take(); !ok || w != len(pools)-1 {
			t.Fatal("the most recently used worker was stopped")
		}
		pools[len(pools)-2].Close()
		expectAfter(50*time.Second, maxIdle-1)
		expectAfter(4*time.Second, 1) // the one that was taken
		if len(counted) != 0 {
			t.Errorf("%d stopped workers still count", len(counted))
		}
	})
}
