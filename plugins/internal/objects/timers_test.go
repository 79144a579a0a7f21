package objects_test

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
)

func TestPermissionsAreCheckedHourly(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		warned := make(chan bool)
		go objects.WatchPermissions(t.Context(), newPort(t, s, nil), func(text string) { warned <- text != "" })
		ot.Equal(t, <-warned, false)
		s.deny("Abort")
		denied := time.Now()
		ot.Equal(t, <-warned, true)
		ot.Equal(t, time.Since(denied), time.Hour)
	})
}

func TestRunningPortRemovesAbandonedUploadsHourly(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		p := newPort(t, s, nil)
		stage(t, p, message("never retried"))
		abandoned := slices.Collect(maps.Keys(s.uploads))
		for _, step := range []struct {
			elapsed time.Duration
			kept    bool
		}{{7*24*time.Hour - time.Minute, true}, {59 * time.Minute, true}, {time.Minute, false}} {
			time.Sleep(step.elapsed)
			stage(t, p, message("later"))
			for _, id := range abandoned {
				_, kept := s.uploads[id]
				ot.Equal(t, kept, step.kept)
			}
		}
	})
}

// endlessCopies is a store whose copies run until they are canceled.
type endlessCopies struct{ *memStore }

func (endlessCopies) Copy(ctx context.Context, _ objects.Object, _ string) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestCopyTimesOutAfterSixHours(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		l, err := ot.Decode[objects.Location](ot.With(moves, ot.Properties{"directory": "in", "stable_for": "0s"}))
		ot.Check(t, err)
		source, err := service.NewSource(t.Context(), l, endlessCopies{s}, env)
		ot.Check(t, err)
		defer source.Close()
		item := offer(t, s, source, "x")
		started := time.Now()
		ot.Equal(t, source.Settle(t.Context(), item) != nil, true)
		ot.Equal(t, time.Since(started), 6*time.Hour)
		s.holds(t, "x")
	})
}
