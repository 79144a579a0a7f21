package pipeline

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func (f *fixture) chainThatOpensIn(d time.Duration) *Chain {
	step := f.step("slow", slow)
	step.Properties = func(context.Context) ([]byte, error) { return fmt.Appendf(nil, "%q", d), nil }
	return f.chain(step)
}

func (f *fixture) expectOpenTimeouts(c *Chain, limits ...string) {
	f.t.Helper()
	for _, limit := range limits {
		f.expect(c, "a", "retry: step 1 (slow): did not open within "+limit+"; "+slowOpenRemedy)
	}
}

func TestASlowStepGetsMoreTimeToOpen(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		c := f.chainThatOpensIn(90 * time.Second)
		f.expectOpenTimeouts(c, "30s", "1m0s")
		f.expect(c, "a", "A")

		// The step also opens in the process that isolates a message, and in the restarted one.
		f.expect(c, "crash", "failure: step 1 (slow): the step's process exited twice while it worked on this message; `fairlead events` has the cause: unexpected EOF")
		f.expect(c, "b", "B")
	})
}

func TestAStepThatNeverOpensIsReportedEarly(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		c := f.chainThatOpensIn(time.Hour)
		f.expectOpenTimeouts(c, "30s", "1m0s", "2m0s", "4m0s", "5m0s", "5m0s")

		done := f.start(t.Context(), c, "a")
		synctest.Wait()
		start := time.Now()
		_, err := c.Warnings(t.Context())
		equal(t, fmt.Sprint(err), "step 1 (slow): still opening after 30s; "+slowOpenRemedy)
		equal(t, time.Since(start), 30*time.Second)
		<-done
	})
}

func TestOpenTimeoutAppliesToTheFirstAttempt(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		f.runner.cfg.OpenTimeout = MaxOpenTimeout
		c := f.chainThatOpensIn(4 * time.Minute)
		f.expect(c, "a", "A")

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := f.chainThatOpensIn(4 * time.Minute).Warnings(ctx)
		equal(t, fmt.Sprint(err), "step 1 (slow): did not open within 1m0s; "+slowOpenRemedy)
	})
}
