// Package await lets tests wait for conditions that depend on other goroutines, processes or nodes.
package await

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// Limit is the timeout of [Until], and suits any wait whose duration is not under test.
const Limit = time.Minute

// Success calls check until it returns nil. After the timeout, the test fails with the last error.
// It suits checks that call an API or run a command.
func Success(t testing.TB, timeout time.Duration, check func() error) {
	t.Helper()
	if err := Poll(context.Background(), timeout, check); err != nil {
		t.Fatal(err)
	}
}

// OrRetry is like [Success], but a test that times out runs once more, alone. It is for waits that
// say nothing about messages, such as the wait for a node to start. See [solo.Retry].
func OrRetry(t testing.TB, timeout time.Duration, check func() error) {
	t.Helper()
	if err := Poll(context.Background(), timeout, check); err != nil {
		solo.Retry(t, err)
	}
}

// Until waits for a cheap condition. After a minute it fails the test with the given description.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	if !Every(context.Background(), 5*time.Millisecond, Limit, holds) {
		t.Fatalf("timed out after %v waiting until %s", Limit, what)
	}
}

// Poll is like [Success], but returns the last error, and also gives up when ctx ends. It calls a
// slow check less often, to leave the CPU to the processes under test.
func Poll(ctx context.Context, timeout time.Duration, check func() error) error {
	var err error
	start := time.Now()
	interval := func(took time.Duration) time.Duration {
		return min(max(20*time.Millisecond, 3*took), 250*time.Millisecond)
	}
	if poll(ctx, timeout, interval, func() bool { err = check(); return err == nil }) {
		return nil
	}
	return fmt.Errorf("after %v: %w", time.Since(start).Round(time.Millisecond), err)
}

// Every checks a condition at a fixed interval, and reports whether it held before the timeout or
// the end of ctx. It is for measurements, and for faults that must follow an event closely.
func Every(ctx context.Context, interval, timeout time.Duration, holds func() bool) bool {
	return poll(ctx, timeout, func(time.Duration) time.Duration { return interval }, holds)
}

// poll derives each pause from the duration of the preceding check.
func poll(ctx context.Context, timeout time.Duration, interval func(took time.Duration) time.Duration, holds func() bool) bool {
	for end := time.Now().Add(timeout); ; {
		start := time.Now()
		if holds() {
			return true
		}
		if time.Now().After(end) {
			return false
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(interval(time.Since(start))):
		}
	}
}
