package testcluster

import (
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// TempDir returns a directory whose path is short enough for Unix sockets. It is removed unless
// the test fails.
func TempDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "fl-")
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("logs and data are in %s", dir)
			return
		}
		os.RemoveAll(dir)
	})
	return dir
}

// LogOnFailure prints the end of a log file if the test fails or times out.
func LogOnFailure(t testing.TB, file string) {
	const maxLines = 60
	t.Cleanup(func() {
		if !t.Failed() && !solo.Retried(t) {
			return
		}
		if data, err := os.ReadFile(file); err == nil {
			lines := strings.Split(strings.TrimSpace(string(data)), "\n")
			t.Logf("--- %s\n%s", file, strings.Join(lines[max(0, len(lines)-maxLines):], "\n"))
		}
	})
}

// Rand returns a random source and logs its seed, which FAIRLEAD_SEED overrides.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	seed := uint64(time.Now().UnixNano())
	if given := os.Getenv("FAIRLEAD_SEED"); given != "" {
		var err error
		if seed, err = strconv.ParseUint(given, 10, 64); err != nil {
			t.Fatalf("FAIRLEAD_SEED: %v", err)
		}
	}
	t.Logf("FAIRLEAD_SEED=%d repeats this run's choices", seed)
	return rand.New(rand.NewPCG(seed, 0))
}
