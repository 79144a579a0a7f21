// Package testsize lets a test do less work under -short, and more in the full suite.
package testsize

import "testing"

// Shortened is the attribute that tells internal/testkit/testrun to run a test again at its full size.
const Shortened = "shortened"

// Pick returns short under -short, and full otherwise.
func Pick[T any](t testing.TB, short, full T) T {
	if !testing.Short() {
		return full
	}
	t.Attr(Shortened, "true")
	return short
}
