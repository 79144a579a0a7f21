// Package await lets tests wait for conditions that depend on other goroutines, processes or nodes.
package await

import (
	"testing"
	"time"
)

const (
	// limit is the timeout of Until.
	limit = time.Minute
	look  = 5 * time.Millisecond
)

// Success calls check every 100 ms until it returns nil. After the timeout, the test fails with the
// last error. It suits checks that call an API or run a command.
func Success(t testing.TB, timeout time.Duration, check func() error) {
	t.Helper()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(timeout); ; <-tick.C {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("after %v: %v", timeout, err)
		}
	}
}

// Until waits for a condition. After a minute it fails the test with the given description.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(limit); !holds(); time.Sleep(look) {
		if time.Now().After(end) {
			t.Fatalf("timed out after %v waiting until %s", limit, what)
		}
	}
}
