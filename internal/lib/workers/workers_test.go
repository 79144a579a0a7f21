package workers

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestIdleWorkerTakesNextJob(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		p, done := New(), 0
		if p.Take(func() { done++ }) {
			t.Fatal("a pool without workers accepted a job")
		}
		go p.Work(ctx, func() { done++ })
		synctest.Wait()
		if !p.Take(func() { done++ }) {
			t.Fatal("the idle worker did not accept the job")
		}
		synctest.Wait()
		if done != 2 {
			t.Errorf("%d jobs are done, want 2", done)
		}
		cancel()
		synctest.Wait()
		if p.Take(func() {}) {
			t.Error("a worker accepted a job after its context ended")
		}
	})
}

// Only maxIdle goroutines remain, however many jobs ran concurrently.
func TestIdleWorkersAreLimited(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		p, release := New(), make(chan struct{})
		var ended sync.WaitGroup
		for range maxIdle + 10 {
			ended.Go(func() { p.Work(ctx, func() { <-release }) })
		}
		synctest.Wait()
		close(release)
		synctest.Wait()
		if have := p.idle.Load(); have != maxIdle {
			t.Errorf("%d workers are idle, want %d", have, maxIdle)
		}
		cancel()
		ended.Wait()
	})
}
