package exchange

import (
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// deliveryGoroutines counts the goroutines of the caller's bubble that are in package delivery.
func deliveryGoroutines() (n int) {
	bubble := regexp.MustCompile(`synctest bubble \d+\]`).FindString(string(debug.Stack()))
	stacks := make([]byte, 16<<20)
	stacks = stacks[:runtime.Stack(stacks, true)]
	for stack := range strings.SplitSeq(string(stacks), "\n\n") {
		if strings.Contains(stack, bubble) && strings.Contains(stack, "internal/delivery.") {
			n++
		}
	}
	return n
}

func TestWaitingMessagesHaveAReasonAndNoGoroutine(t *testing.T) {
	for cause, c := range map[string]struct {
		err    error
		reason string
		within time.Duration
	}{
		apitypes.WaitPaused: {nil, "outside its window", time.Hour},
		apitypes.WaitDown:   {Unreachable("connection refused"), "connection refused", 30 * time.Second},
		apitypes.WaitRetry:  {errChecked, "no such folder", defaultRetry.Interval},
	} {
		t.Run(cause, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, policies := nightWorld(t, func(*Location) {})
				if c.err != nil {
					policies["night"] = defaultRetry
					w.failPrefix("n", c.err)
				}
				keys := w.putMany("n", 50) // more than can wait with their content
				e, s := w.owner(policies)
				defer e.Close()
				s.listEvery(time.Second, 10)
				synctest.Wait()
				if n := deliveryGoroutines(); n != 0 {
					t.Errorf("%d goroutines are waiting", n)
				}
				for _, key := range keys {
					m, _ := e.Describe("in", key)
					if len(m.Waits) != 1 || m.Waits[0].NextAttempt == nil {
						t.Fatalf("%s has the waits %+v", key, m.Waits)
					}
					wait := m.Waits[0]
					got := fmt.Sprintln(wait.Port, wait.Cause, wait.Reason)
					if want := fmt.Sprintln("night", cause, c.reason); got != want {
						t.Fatalf("%s waits for %q, want %q", key, got, want)
					}
					if next := time.Until(*wait.NextAttempt); next < -time.Second || next > c.within {
						t.Fatalf("%s is tried in %v, want within %v", key, next, c.within)
					}
				}
			})
		})
	}
}
