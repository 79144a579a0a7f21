package natsjs

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestConcurrentSearchesShareScans(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var s searches
		var all sync.WaitGroup
		scans, release := 0, make(chan struct{})
		for i := range 50 {
			all.Go(func() {
				id := fmt.Sprint(i)
				b := s.join(id, time.Now(), 1)
				err := s.await(t.Context(), b, func() error {
					scans++
					<-release
					for even := 0; even < 50; even += 2 {
						b.markFound(fmt.Sprint(even), 1)
					}
					return nil
				})
				if err != nil || (b.found[id] > 0) != (i%2 == 0) {
					t.Errorf("message %s: found %v, error %v", id, b.found[id], err)
				}
			})
		}
		synctest.Wait()
		close(release)
		if all.Wait(); scans > 2 {
			t.Errorf("%d scans, want at most 2", scans)
		}
	})
}
