package exchange

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var errGateway = ports.ErrorOf(&adapterpb.Error{Text: "504", Unanswered: true})

// failFor fails every send for a while, and gives every probe one answer. It returns the times of each
// message's sends.
func (w *world) failFor(d time.Duration, err error, probe adapterpb.Arrival) map[string][]time.Time {
	end := time.Now().Add(d)
	sends := map[string][]time.Time{}
	w.probe = func(string, *Message) adapterpb.Arrival { return probe }
	w.fail = func(_ string, m *Message) error {
		sends[m.GetId()] = append(sends[m.GetId()], time.Now())
		if time.Now().Before(end) {
			return err
		}
		return nil
	}
	return sends
}

func wantWithinDefaultRetry(t *testing.T, sends map[string][]time.Time) {
	t.Helper()
	for _, times := range sends {
		if len(times) > 1+defaultRetry.Attempts {
			t.Fatalf("a message was sent %d times", len(times))
		}
		for i := 1; i < len(times); i++ {
			if gap := times[i].Sub(times[i-1]); gap < defaultRetry.Interval {
				t.Fatalf("a message was repeated after %v", gap)
			}
		}
	}
}

func TestSendThatMayHaveArrivedFollowsRetry(t *testing.T) {
	for name, err := range map[string]error{"500": errServer, "504": errGateway, "the check passes": errTimeout, "the check fails": errFrozen} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				sends := w.failFor(time.Hour, err, adapterpb.Arrival_ARRIVAL_UNKNOWN)
				e, s := w.owner(map[string]PortPolicy{"out": defaultRetry})
				defer e.Close()
				s.listEvery(time.Minute, 17)
				if w.fate("one") != pb.Fate_SUSPENDED || w.sends["out"] != 4 {
					t.Errorf("the message is %v after %d sends", w.fate("one"), w.sends["out"])
				}
				wantWithinDefaultRetry(t, sends)
			})
		})
	}
}

func TestHarmlessOrInterruptedSendIsRepeatedSoon(t *testing.T) {
	for name, c := range map[string]struct {
		err   error
		probe adapterpb.Arrival
	}{
		"absent":          {errGateway, adapterpb.Arrival_ARRIVAL_ABSENT},
		"repeatable":      {errGateway, adapterpb.Arrival_ARRIVAL_REPEATABLE},
		"adapter restart": {ErrInterrupted, adapterpb.Arrival_ARRIVAL_UNKNOWN},
		"broker restart":  {ports.ErrorOf(&adapterpb.Error{Unanswered: true, Interrupted: true}), adapterpb.Arrival_ARRIVAL_UNKNOWN},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.failFor(100*time.Millisecond, c.err, c.probe)
				e, s := w.owner(map[string]PortPolicy{"out": defaultRetry})
				defer e.Close()
				s.listEvery(time.Second, 2)
				w.want("after two seconds", "out", "one")
			})
		})
	}
}

func TestUnansweredSendWaitsForItsRetry(t *testing.T) {
	for name, c := range map[string]struct {
		policy  PortPolicy
		ordered bool
		err     error
		sends   int
	}{
		"ordered":           {PortPolicy{Attempts: 3}, true, errGateway, 4},
		"not ordered":       {PortPolicy{Attempts: 3}, false, errGateway, 4},
		"answered":          {PortPolicy{Attempts: 3}, true, errServer, 4},
		"no retries":        {PortPolicy{}, true, errGateway, 1},
		"in_doubt: suspend": {PortPolicy{Attempts: 3, SuspendInDoubt: true}, true, errGateway, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.location = func(l *Location) { l.Ordered = c.ordered }
				w.failFor(time.Hour, c.err, adapterpb.Arrival_ARRIVAL_UNKNOWN)
				c.policy.Interval = 5 * time.Minute
				e, s := w.owner(map[string]PortPolicy{"out": c.policy})
				defer e.Close()
				s.listEvery(time.Second, 2)
				w.wantSends("out", 1)
				s.listEvery(time.Minute, 4)
				w.wantSends("out", 1)
				s.listEvery(time.Minute, 15)
				w.wantSends("out", c.sends)
			})
		})
	}
}

func TestRequestOfAWaitingSenderIsNotRepeatedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.location = func(l *Location) { l.Ordered = true }
		w.failFor(time.Hour, errGateway, adapterpb.Arrival_ARRIVAL_UNKNOWN)
		w.requestTerm(0, portPolicies{"out": {Attempts: 3, Interval: time.Hour}})
		w.wantSends("out", 1)
	})
}

func TestHoursOfServerErrorsSuspendNoBacklog(t *testing.T) {
	for _, err := range []error{errServer, errGateway} {
		for _, backlog := range []int{40, 300} {
			t.Run(fmt.Sprint(err, " for ", backlog), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newWorld(t)
					w.putMany("a", backlog)
					sends := w.failFor(3*time.Hour, err, adapterpb.Arrival_ARRIVAL_UNKNOWN)
					e, s := w.owner(map[string]PortPolicy{"out": defaultRetry})
					defer e.Close()
					s.listEvery(time.Minute, 3*60+7)
					if got := len(w.arrivals("out")); got != backlog {
						t.Errorf("%d of %d arrived", got, backlog)
					}
					wantWithinDefaultRetry(t, sends)
				})
			})
		}
	}
}

func TestMessagesThatAlwaysFindThePortUnavailableDoNotKeepItDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.failPrefix("b", errReported)
		e, s := w.owner(map[string]PortPolicy{"out": defaultRetry})
		defer e.Close()
		for i := range 3 {
			w.putMany(fmt.Sprint("b", i), 1)
			s.listEvery(time.Second, 1)
			w.putMany(fmt.Sprint("g", i), 1)
			s.listEvery(time.Second, 1)
		}
		if got := len(w.arrivals("out")); got != 3 {
			t.Errorf("%d of 3 good messages arrived", got)
		}
		for range 30 {
			s.listEvery(time.Minute, 1)
			if state := portState(e, "out"); state.Down || state.Retrying != 3 {
				t.Fatalf("the port is %+v", state)
			}
		}
	})
}

func TestOperatorEndsTheWaitForARetry(t *testing.T) {
	for _, err := range []error{errChecked, errTimeout, errGateway, errReported} {
		t.Run(err.Error(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				keys := w.putMany("a", 40) // some are parked
				w.failFor(time.Hour, err, adapterpb.Arrival_ARRIVAL_UNKNOWN)
				e, s := w.owner(map[string]PortPolicy{"out": {Attempts: 3, Interval: time.Hour}})
				defer e.Close()
				s.listEvery(time.Second, 120)
				w.mu.Lock()
				w.fail = nil
				w.mu.Unlock()
				key := keys[slices.IndexFunc(keys, func(key string) bool { return w.fate(key) == pb.Fate_INTENDED })]
				if err := e.Retry("in", key); err != nil {
					t.Fatal(err)
				}
				time.Sleep(100 * time.Millisecond)
				if !slices.Contains(w.contents("out"), key) {
					t.Error("the message was not retried")
				}
				e.PortStarted("out")
				time.Sleep(intake.TickInterval + time.Second)
				w.want("after port start", "out", keys...)
				if e.Retry("in", key) == nil {
					t.Error("a delivered message was retried")
				}
			})
		})
	}
}
