// Package await lets tests wait for conditions that other goroutines, processes or nodes bring
// about.
package await

import (
	"testing"
	"time"
)

const (
	// limit bounds every wait; a condition that is met ends the wait at once.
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

// Until returns when a condition holds. After a minute the test fails, and says what is missing.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(limit); !holds(); time.Sleep(look) {
		if time.Now().After(end) {
			t.Fatalf("after %v still not: %s", limit, what)
		}
	}
}
