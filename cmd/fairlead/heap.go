package main

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// minHeapGrowth is the minimum allocation between garbage collections. A node with few hosts has
	// a small heap, and would otherwise spend a tenth of its CPU time collecting it.
	minHeapGrowth = 64 << 20
	// busyGrowth is the percentage by which a large heap grows between collections.
	busyGrowth = 50
	// quietGrowth replaces busyGrowth while collections are at least quietInterval apart. A node with
	// a million suspended messages is mostly idle, and one collection takes less than a second.
	quietGrowth   = 20
	quietInterval = 20 * time.Second
)

// paceCollector adjusts the GC percentage to the heap size after every collection, for the life
// of the process. It does nothing if GOGC is set.
func paceCollector(getenv func(string) string) {
	if getenv("GOGC") == "" {
		awaitCollection(pace{})
	}
}

// pace is the GC percentage set after the last collection, and the time of that collection.
type pace struct {
	growth int
	at     time.Time
}

// awaitCollection allocates an object whose cleanup runs after the next collection.
func awaitCollection(before pace) {
	marker := new(*byte) // a pointer type keeps it out of the tiny allocator
	runtime.AddCleanup(marker, func(before pace) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		now := pace{at: time.Now()}
		now.growth = heapGrowth(live[0].Value.Uint64(), now.at.Sub(before.at))
		if now.growth != before.growth {
			debug.SetGCPercent(now.growth)
		}
		awaitCollection(now)
	}, before)
}

// heapGrowth returns the GC percentage for the next collection. It changes in steps, because
// each change briefly stops the world. sinceLast is the time between the last two collections.
func heapGrowth(live uint64, sinceLast time.Duration) int {
	least := busyGrowth
	if sinceLast >= quietInterval {
		least = quietGrowth
	}
	growth := int(100 * minHeapGrowth / max(live, 8<<20))
	return max(growth/25*25, least)
}
