package main

import "testing"

func TestOnlyFilesWithARetakeIntervalRecur(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "rates.csv", "x")
	for interval, want := range map[string]bool{"1h": true, "0s": false} {
		item := one(t, newSource(t, dir, map[string]any{"after_delivery": "keep", "retake_interval": interval}))
		if item.Recurring != want {
			t.Errorf("retake_interval %s: recurring is %v, want %v", interval, item.Recurring, want)
		}
	}
}
