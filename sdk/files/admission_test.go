package files

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestFollowUpDoesNotWaitForTheBacklog(t *testing.T) {
	for transfer, limit := range map[time.Duration]time.Duration{time.Second: time.Second, 5 * time.Minute: 0} {
		race.Synctest(t, func(t *testing.T) {
			c := (&countingServer{limit: 1}).pool(t, 1)
			use := func(size int64, takes time.Duration) {
				var a admission
				defer a.end()
				b, err := c.Acquire(a.request(t.Context(), size))
				if err != nil {
					t.Error(err)
					return
				}
				time.Sleep(takes)
				b.Release()
			}
			var all sync.WaitGroup
			for range 8 {
				all.Go(func() {
					use(largeTransfer, transfer)
					time.Sleep(50 * time.Millisecond) // the commit
					began := time.Now()
					if use(0, 0); time.Since(began) > limit {
						t.Errorf("with transfers of %s, a rename waited %s", transfer, time.Since(began))
					}
				})
			}
			all.Wait()
		})
	}
}

func TestWaitingCountsAsProgressForALimitedTime(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var last atomic.Int64
		began := time.Now()
		stop := whileQueued(func() { last.Store(int64(time.Since(began))) })
		time.Sleep(time.Hour)
		if got := time.Duration(last.Load()); got != queuedMax {
			t.Errorf("last progress after %s, want %s", got, queuedMax)
		}
		if stop(); time.Duration(last.Load()) != time.Hour {
			t.Error("getting the connection did not count as progress")
		}
	})
}
