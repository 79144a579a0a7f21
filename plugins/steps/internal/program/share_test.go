package program

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

var errOverloaded = errors.New("overloaded")

func TestOnlyEqualStepsOfAnApplicationShare(t *testing.T) {
	var closed []string
	join := func(endpoint, table, want string) *Share {
		t.Helper()
		closeOwn := func() error {
			closed = append(closed, endpoint)
			return nil
		}
		got, s := Join(endpoint, 1, endpoint, closeOwn, map[string][]byte{"table": []byte(table)})
		if got != want {
			t.Errorf("%s uses the workers of %s, want those of %s", endpoint, got, want)
		}
		return s
	}
	first, second := join("shop.a", "1", "shop.a"), join("shop.b", "1", "shop.a")
	first.Close()
	join("shop.c", "2", "shop.c").Close()
	join("bank.d", "1", "bank.d").Close()
	second.Close()
	join("shop.e", "1", "shop.e").Close()
	if want := []string{"shop.c", "bank.d", "shop.a", "shop.e"}; !slices.Equal(closed, want) || len(groups) != 0 {
		t.Errorf("closed %v and kept %d, want %v and 0", closed, len(groups), want)
	}
}

func equalSteps(t *testing.T, n int) []*Share {
	steps := make([]*Share, n)
	for i := range steps {
		_, steps[i] = Join("port", 2, 0, func() error { return nil })
		t.Cleanup(func() { steps[i].Close() })
	}
	return steps
}

func TestABurstNeedsFewWorkers(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var (
			mu         sync.Mutex
			busy, peak int
			senders    sync.WaitGroup
		)
		add := func(n int) {
			mu.Lock()
			defer mu.Unlock()
			busy += n
			peak = max(peak, busy)
		}
		steps := equalSteps(t, 1000)
		for _, s := range steps {
			senders.Go(func() {
				_ = s.Do(t.Context(), errOverloaded, func() error {
					add(1)
					time.Sleep(slowAfter / 2)
					add(-1)
					return nil
				})
			})
		}
		senders.Wait()
		if want := cap(steps[0].group.turns); peak != want {
			t.Errorf("%d messages ran concurrently, want %d", peak, want)
		}
	})
}

func TestStuckStepsDoNotBlockEqualOnes(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		good := equalSteps(t, 1)[0]
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		stick := func(s *Share) {
			_ = s.Do(ctx, errOverloaded, func() error {
				<-ctx.Done()
				return nil
			})
		}
		expectWait := func(want time.Duration) {
			t.Helper()
			synctest.Wait()
			start := time.Now()
			if err := good.Do(ctx, errOverloaded, func() error { return nil }); err != nil || time.Since(start) != want {
				t.Errorf("waited %v with %v, want %v", time.Since(start), err, want)
			}
		}
		flooded := equalSteps(t, 1)[0]
		for range 1000 {
			go stick(flooded)
		}
		expectWait(0)
		for _, s := range equalSteps(t, cap(good.group.turns)) {
			go stick(s)
		}
		expectWait(slowAfter)
	})
}
