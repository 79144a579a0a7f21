package await

import (
	"testing"
	"time"
)

// Receive returns the next value from ch, or the zero value if ch is closed. After a minute it fails
// the test with the given description.
func Receive[T any](t testing.TB, what string, ch <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-ch:
	case <-time.After(Limit):
		t.Fatalf("timed out after %v waiting for %s", Limit, what)
	}
	return v
}
