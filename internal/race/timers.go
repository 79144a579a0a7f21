package race

import "runtime"

// SerializeTimers limits the process to one running goroutine at a time if the race detector is on.
// Call it from TestMain in packages that run long simulations with testing/synctest.
//
// In Go 1.26, the timers of a synctest bubble share one detector context, and the process crashes
// if two of them fire in parallel (https://go.dev/issue/78156). The detector still finds races,
// because it tracks synchronization, not actual overlap.
func SerializeTimers() {
	if Enabled {
		runtime.GOMAXPROCS(1)
	}
}
