package program

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// ErrMemory means that a program was killed for exceeding Options.MaxMemory.
var ErrMemory = errors.New("the memory limit was exceeded; split the message first, or raise max_memory")

const memoryInterval = 100 * time.Millisecond

// watchMemory polls instead of setting a resource limit, because a program that survives a failed
// allocation may exit successfully with incomplete output.
func watchMemory(pid int, limit int64, kill func(error)) (stop func()) {
	if limit == 0 {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for pause.For(ctx, memoryInterval) {
			if residentBytes(pid) > limit {
				kill(ErrMemory)
			}
		}
	})
	return func() {
		cancel()
		watcher.Wait()
	}
}
