package main

import (
	"runtime"
	"runtime/debug"
	"testing"
	"time"
)

func TestHeapGrowthShrinksWithHeapSize(t *testing.T) {
	for live, want := range map[uint64]int{0: 800, 10 << 20: 625, 64 << 20: 100, 1 << 30: busyGrowth} {
		if got := heapGrowth(live, time.Second); got != want {
			t.Errorf("a heap of %d MiB may grow by %d %%, want %d", live>>20, got, want)
		}
	}
	if got := heapGrowth(1<<30, time.Minute); got != quietGrowth {
		t.Errorf("a large heap that is seldom collected may grow by %d %%, want %d", got, quietGrowth)
	}
}

func TestGCPercentIsAdjustedAfterCollection(t *testing.T) {
	before := debug.SetGCPercent(100)
	defer debug.SetGCPercent(before)
	paceCollector(func(string) string { return "" })
	for deadline := time.Now().Add(time.Minute); ; runtime.Gosched() {
		runtime.GC()
		was := debug.SetGCPercent(100)
		if was != 100 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("the GC percentage did not change within a minute")
		}
	}
}
