package files

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestKeyedMutexSerializesPerFile(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var turns KeyedMutex
		done, err := turns.Lock(t.Context(), "a")
		if err != nil {
			t.Fatal(err)
		}
		other, err := turns.Lock(t.Context(), "b")
		if err != nil {
			t.Fatal(err)
		}
		other()
		ended, cancel := context.WithCancelCause(t.Context())
		reason := errors.New("enough")
		gaveUp := make(chan error, 1)
		go func() { _, err := turns.Lock(ended, "a"); gaveUp <- err }()
		var waiting sync.WaitGroup
		inside := 0
		for range 10 {
			waiting.Go(func() {
				done, err := turns.Lock(t.Context(), "a")
				if err != nil {
					t.Error(err)
					return
				}
				inside++ // the race detector catches concurrent holders
				done()
			})
		}
		synctest.Wait()
		if inside != 0 {
			t.Error("the lock was acquired before its holder released it")
		}
		cancel(reason)
		if err := <-gaveUp; !errors.Is(err, reason) {
			t.Errorf("gave up with %v", err)
		}
		done()
		waiting.Wait()
		if inside != 10 || len(turns.files) != 0 {
			t.Errorf("%d had their turn, %d files are remembered", inside, len(turns.files))
		}
	})
}
