package tracking

import (
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

func TestHistoryStopsGrowingOnASmallDisk(t *testing.T) {
	const total = 4 << 20
	var others atomic.Int64
	w := newWorld(t, func(c *Config) {
		c.Disk = datadir.NewBudget(c.Dir, func(dir string) (uint64, uint64, bool) {
			return uint64(max(total-others.Load()-datadir.Usage(dir), 0)), total, true
		})
	})
	w.fill("first", total)
	w.settle()
	before := w.onDiskBytes()
	if before > total/2 {
		t.Errorf("the history takes %d of %d bytes", before, total)
	}
	others.Store(total)
	w.fill("second", total/4)
	w.settle()
	if after := w.onDiskBytes(); after < before*3/4 || after > total/2 {
		t.Errorf("a shortage has changed the history from %d to %d bytes", before, after)
	}
}

func TestSlowSyncKeepsNoEvictedSegment(t *testing.T) {
	w := newWorld(t, small)
	var waiting []part
	for len(waiting) < 2 { // the store's own syncer may get them first
		w.fill("first", LeastMaxBytes/2)
		waiting, _ = w.takeUnsynced()
	}
	w.fill("second", 2*LeastMaxBytes)
	if size := w.onDiskBytes(); size > LeastMaxBytes {
		t.Errorf("the history takes %d bytes during a sync, want at most %d", size, LeastMaxBytes)
	}
	w.syncSegments(waiting, true)
	if w.log.lines("cannot write the history") > 0 {
		t.Error("syncing an evicted segment counts as a failure of the disk")
	}
}
