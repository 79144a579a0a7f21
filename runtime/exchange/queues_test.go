package exchange

import (
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// deliveryGoroutines counts the goroutines of the caller's bubble that work on a message.
func deliveryGoroutines() (n int) {
	bubble := regexp.MustCompile(`synctest bubble \d+\]`).FindString(string(debug.Stack()))
	stacks := make([]byte, 16<<20)
	stacks = stacks[:runtime.Stack(stacks, true)]
	for stack := range strings.SplitSeq(string(stacks), "\n\n") {
		delivers := strings.Contains(stack, "internal/delivery.") && !strings.Contains(stack, "(*Leftovers).Run")
		if delivers && strings.Contains(stack, bubble) {
			n++
		}
	}
	return n
}

func TestWaitingMessagesHaveAReasonAndParkedOnesNoGoroutine(t *testing.T) {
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
				w, policies := nightWorld(t, func(l *Location) { l.MaxInFlight = 4 })
				if c.err != nil {
					policies["night"] = defaultRetry
					w.failPrefix("n", c.err)
				}
				keys := w.putMany("n", 50) // more than can wait with their content
				e, s := w.owner(policies)
				defer e.Close()
				s.listEvery(time.Second, 10)
				synctest.Wait()
				if n := deliveryGoroutines(); n > 4*4+1 {
					t.Errorf("%d goroutines are waiting, want only those of the loaded messages and a trial", n)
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

func TestNewItemsDoNotStarveParkedOnesAtASlowPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _ := nightWorld(t, func(*Location) {})
		w.configure = func(c *Config) { c.BatchCaller = singleCaller{&slowNight{world: w}} }
		first := w.putMany("n", 60)
		e, s := w.owner(map[string]PortPolicy{"out": {}, "night": {}})
		defer e.Close()
		s.listEvery(time.Second, 10)
		for minute := range 17 { // the port takes four a minute
			w.putMany(fmt.Sprint("nn", minute), 5)
			s.listEvery(30*time.Second, 2)
		}
		for _, key := range first {
			if w.fate(key) == pb.Fate_INTENDED {
				t.Errorf("%s still waits after %d others have arrived", key, len(w.arrivals("night")))
			}
		}
	})
}

func TestParkedItemsOfAStoppedLocationDoNotBlameThePort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, policies := nightWorld(t, func(*Location) {})
		keys := w.putMany("n", 50)
		e, s := w.owner(policies)
		defer e.Close()
		s.listEvery(time.Second, 10)
		e.SetStopped("in", true)
		time.Sleep(2 * time.Hour)
		parked := slices.IndexFunc(keys, func(key string) bool { return w.fate(key) == pb.Fate_INTENDED })
		m, _ := e.Describe("in", keys[parked])
		if want := (apitypes.Wait{Port: "night", Cause: apitypes.WaitPaused, Reason: "location in is stopped"}); !slices.Equal(m.Waits, []apitypes.Wait{want}) {
			t.Errorf("got %+v, want %+v", m.Waits, want)
		}
	})
}

func TestSendInsideARateLimitNamesItsPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.configure = func(c *Config) { c.BatchCaller = singleCaller{&slowNight{world: w}} }
		w.put("a", "a")
		e, s := w.owner(map[string]PortPolicy{"night": {HasRate: true}})
		defer e.Close()
		s.listEvery(time.Second, 1)
		m, _ := e.Describe("in", "a")
		if want := (apitypes.Wait{Port: "night", Cause: apitypes.WaitRate}); !slices.Equal(m.Waits, []apitypes.Wait{want}) {
			t.Errorf("got %+v, want %+v", m.Waits, want)
		}
	})
}
