package race

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
)

// SerializeTimers limits the process to one running goroutine at a time if the race detector is on.
// Call it from TestMain in packages whose tests mostly use testing/synctest. Others use [Synctest].
//
// In Go 1.26, the timers of a synctest bubble share one detector context, and the process crashes
// if two of them fire in parallel (https://go.dev/issue/78156). The detector still finds races,
// because it tracks synchronization, not actual overlap.
func SerializeTimers() {
	if Enabled {
		runtime.GOMAXPROCS(1)
	}
}

// bubbles counts the running calls of Synctest.
var bubbles struct {
	mu      sync.Mutex
	running int
	procs   int // GOMAXPROCS before the first of them
}

// Synctest is [synctest.Test] with the protection of [SerializeTimers] for its duration, so that the
// package's other tests still run on several cores.
func Synctest(t *testing.T, f func(*testing.T)) {
	t.Helper()
	if Enabled {
		enterBubble()
		defer leaveBubble()
	}
	synctest.Test(t, f)
}

func enterBubble() {
	bubbles.mu.Lock()
	defer bubbles.mu.Unlock()
	if bubbles.running++; bubbles.running == 1 {
		bubbles.procs = runtime.GOMAXPROCS(1)
	}
}

func leaveBubble() {
	bubbles.mu.Lock()
	defer bubbles.mu.Unlock()
	if bubbles.running--; bubbles.running == 0 {
		runtime.GOMAXPROCS(bubbles.procs)
	}
}
