//go:build !linux && !windows

package handler

import "time"

// killDescendants does nothing: without /proc, descendants that have left the group cannot
// be found.
func killDescendants(string, int, time.Duration) *survivor { return nil }

// stateOf returns "": the system does not report the state.
func stateOf(int) string { return "" }
