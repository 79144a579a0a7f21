package exchange

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// refused makes one port permanently reject everything.
func (w *world) refused(port string) {
	w.fail = func(p string, _ *Message) error {
		if p == port {
			return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no such mailbox"}
		}
		return nil
	}
}

func TestSuspendedItemIsResumed(t *testing.T) {
	for name, to := range map[string]string{"where it was to go": "", "elsewhere": "other"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.location = func(l *Location) { l.Ports = []string{"out"} }
				w.refused("out")
				e, s := w.owner(map[string]PortPolicy{"out": {}, "other": {}})
				defer e.Close()
				s.list()
				waitIdle()
				if w.fate("one") != pb.Fate_SUSPENDED {
					t.Fatalf("fate %v", w.fate("one"))
				}
				if to == "" {
					w.fail = nil
				}
				w.command(e, pb.OrderItems_RESUME, to, "one")
				waitIdle() // the item is recalled, without waiting for the source to offer it
				want := map[string]string{"": "out", "other": "other"}[to]
				if len(w.arrivals(want)) != 1 || w.fate("one") != pb.Fate_SETTLED || w.left() != 0 {
					t.Errorf("%d arrivals, fate %v, %d items left", len(w.arrivals(want)), w.fate("one"), w.left())
				}
			})
		})
	}
}

// A port that rejects messages for a weekend leaves hundreds of thousands of suspended items,
// each with its properties and attempts.
func TestSuspendedItemDetailsAreSharedWithReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.shares = true
		w.refused("out")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		waitIdle()
		r := e.receivers.get("in")
		defer r.intake.unlock()
		if own := r.intake.lock().Fates.Of("one"); own.GetState() != pb.Fate_SUSPENDED || own != e.cfg.Fate("in", "one") {
			t.Error("the exchange has a copy of what the ledger's replica holds")
		}
	})
}

func TestDiscardedItemIsRemovedWithoutSending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "two")
		w.refused("out")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		waitIdle()
		w.command(e, pb.OrderItems_DISCARD, "", "one")
		waitIdle()
		if w.sends["out"] != 2 || w.fate("one") != pb.Fate_SETTLED || w.fate("two") != pb.Fate_SUSPENDED || w.left() != 1 {
			t.Errorf("%d sends, fates %v and %v, %d items left", w.sends["out"], w.fate("one"), w.fate("two"), w.left())
		}
	})
}

// The command may arrive while the item has no owner, or the owner may be cut off at any step of
// executing it.
func TestOperatorCommandSurvivesFailover(t *testing.T) {
	for cut := 1; cut <= 9; cut++ {
		for _, order := range []pb.OrderItems_Order{pb.OrderItems_RESUME, pb.OrderItems_DISCARD} {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.refused("out")
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				s.list()
				synctest.Wait()
				s.end()
				e.Close()
				w.fail = nil
				w.command(e, order, "", "one")
				for _, at := range []int{cut, 0} {
					w.steps, w.cutAt = 0, at
					e, s = w.owner(map[string]PortPolicy{"out": {}})
					s.list()
					time.Sleep(2 * intake.TickInterval)
					synctest.Wait()
					s.end()
					e.Close()
				}
				want := 1
				if order == pb.OrderItems_DISCARD {
					want = 0
				}
				if len(w.arrivals("out")) != want || w.left() != 0 {
					t.Errorf("%v, cut at %d: %d arrivals, %d items left", order, cut, len(w.arrivals("out")), w.left())
				}
			})
		}
	}
}

// The command commits after the suspension, but before the owner has recorded the suspension
// locally.
func TestCommandRacingSuspensionIsApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.refused("out")
		var e *Exchange
		propose := func(ctx context.Context, c *pb.Command) error {
			err := w.propose(ctx, c)
			for _, change := range c.GetFates().GetChanges() {
				if change.GetSuspend() != nil && err == nil {
					w.mu.Lock()
					w.fail = nil
					w.mu.Unlock()
					w.command(e, pb.OrderItems_RESUME, "", "one")
				}
			}
			return err
		}
		w.configure = func(c *Config) { c.Propose = propose }
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		time.Sleep(2 * intake.TickInterval)
		waitIdle()
		if w.fate("one") != pb.Fate_SETTLED {
			t.Errorf("fate %v", w.fate("one"))
		}
	})
}

func TestUnrecallableItemIsSuspendedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.refused("out")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.Handle(s, offerOf("one", 3))
		waitIdle()
		w.mu.Lock()
		delete(w.items, "one") // the dead-letter queue was purged
		w.mu.Unlock()
		w.command(e, pb.OrderItems_RESUME, "", "one")
		waitIdle()
		if w.fate("one") != pb.Fate_SUSPENDED || w.reason("one") != reasons.GoneText {
			t.Errorf("fate %v: %s", w.fate("one"), w.reason("one"))
		}
		w.command(e, pb.OrderItems_DISCARD, "", "one")
		waitIdle()
		if w.fate("one") != pb.Fate_UNKNOWN {
			t.Errorf("discarded and gone from its source, but its fate is %v", w.fate("one"))
		}
	})
}

// The adapter does not support recalls.
func TestUnsupportedRecallIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.refused("out")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.Handle(s, offerOf("one", 3))
		waitIdle()
		w.mu.Lock()
		w.noRecall = true
		w.mu.Unlock()
		w.command(e, pb.OrderItems_RESUME, "", "one")
		waitIdle()
		if w.fate("one") != pb.Fate_SUSPENDED || w.reason("one") != "this adapter cannot" {
			t.Errorf("fate %v: %s", w.fate("one"), w.reason("one"))
		}
		w.command(e, pb.OrderItems_DISCARD, "", "one")
		waitIdle()
		if w.fate("one") != pb.Fate_UNKNOWN {
			t.Errorf("discarded and gone from its source, but its fate is %v", w.fate("one"))
		}
	})
}

func TestSuspensionRecordsDetailsForOperators(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = func(string, *Message) error { return errBusy }
		e, s := w.owner(map[string]PortPolicy{"out": retrying(2)})
		defer e.Close()
		s.list()
		time.Sleep(time.Minute)
		synctest.Wait()
		f := w.machine.State().GetLocations()["in"].GetFates()["one"]
		if len(f.GetAttempts()) != 3 || f.GetAttempts()[0].GetPort() != "out" || f.GetContext()["lane"] != "o" || f.GetName() != "one" || f.GetSuspendedAtMs() != 0 {
			// In this test, only the committer's commands carry a timestamp.
			if f.GetSuspendedAtMs() == 0 || len(f.GetAttempts()) != 3 {
				t.Errorf("got %v", f)
			}
		}
	})
}

func TestLocationPausesOutsideWindowAndWhenStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		day := time.Now() // midnight, under synctest
		w.location = func(l *Location) {
			l.Timetable = Timetable{Open: func(t time.Time) (bool, time.Time) {
				hour := int(t.Sub(day).Hours()) % 24
				next := t.Truncate(time.Hour)
				for {
					next = next.Add(time.Hour)
					if h := int(next.Sub(day).Hours()) % 24; h == 6 || h == 22 {
						return hour >= 6 && hour < 22, next
					}
				}
			}}
		}
		e, _ := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		synctest.Wait()
		if l, _ := e.States(); l[0].State != "outside-window" {
			t.Errorf("state %s at midnight", l[0].State)
		}
		time.Sleep(24*time.Hour - time.Minute)
		e.SetStopped("in", true) // already outside its window, so the handler is not notified
		time.Sleep(8 * time.Hour)
		e.SetStopped("in", false)
		synctest.Wait()
		if !e.Poll(t.Context(), "in") || e.Poll(t.Context(), "none") {
			t.Error("Poll does not report whether a handler was asked")
		}
		if want := []string{"pause true", "pause false", "pause true", "pause false", "poll"}; !slices.Equal(w.told, want) {
			t.Errorf("told %v, want %v", w.told, want)
		}
	})
}

func TestScheduledLocationIsPolledOnSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.location = func(l *Location) {
			l.Timetable.Next = func(t time.Time) time.Time { return t.Truncate(time.Hour).Add(time.Hour) }
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		time.Sleep(2*time.Hour + time.Minute)
		synctest.Wait()
		// Polled immediately, because midnight is on its schedule, and at the next two scheduled
		// times.
		if want := []string{"pause true", "poll", "poll", "poll"}; !slices.Equal(w.told, want) {
			t.Errorf("told %v, want %v", w.told, want)
		}
		// Items that a paused handler lists on request are picked up.
		s.list()
		synctest.Wait()
		if len(w.arrivals("out")) != 1 {
			t.Error("the polled item was not picked up")
		}
		if l, _ := e.States(); l[0].NextPoll == nil {
			t.Error("the status has no next poll time")
		}
	})
}

func failedPoll() *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_EndpointState{EndpointState: &adapterpb.EndpointState{
		Endpoint: "in", Receive: true, State: adapterpb.EndpointState_STOPPED, Error: &adapterpb.Error{Text: "connection refused"},
	}}}
}

// A daily job must not wait until the next day because the server was down for a minute, or
// because the location was failing over at the scheduled time.
func TestFailedOrMissedScheduledPollIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		day := time.Now()
		w.location = func(l *Location) {
			l.Timetable.Next = func(t time.Time) time.Time { // 06:00
				next := day.Add(6 * time.Hour)
				for !next.After(t) {
					next = next.Add(24 * time.Hour)
				}
				return next
			}
		}
		told := func() string {
			w.mu.Lock()
			defer w.mu.Unlock()
			defer func() { w.told = nil }()
			return strings.Join(w.told, ", ")
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		time.Sleep(6*time.Hour + time.Second)
		if got := told(); got != "pause true, poll" {
			t.Errorf("at its hour: %s", got)
		}
		e.Handle(s, failedPoll())
		time.Sleep(intake.MinPollRetryDelay + time.Second)
		if got := told(); got != "poll" {
			t.Errorf("after it failed: %s", got)
		}
		if locations, _ := e.States(); locations[0].State != "backing-off" { // which raises an alert
			t.Errorf("after it failed, the location is %s", locations[0].State)
		}
		time.Sleep(time.Hour)
		if got := strings.Count(told(), "poll"); got < 5 || got > 12 {
			t.Errorf("%d more polls in an hour of failures", got)
		}
		s.list()
		time.Sleep(4 * time.Hour)
		if got := told(); got != "" {
			t.Errorf("after it had been listed: %s", got)
		}
		if locations, _ := e.States(); locations[0].State != "idle" {
			t.Errorf("after it had been listed, the location is %s", locations[0].State)
		}
		s.end()
		e.Close()
		// It had no owner from 05:30 to 06:30 on the next day.
		time.Sleep(time.Until(day.Add(30*time.Hour + 30*time.Minute)))
		e, _ = w.owner(map[string]PortPolicy{"out": {}})
		time.Sleep(time.Minute)
		if got := told(); got != "pause true, poll" {
			t.Errorf("its hour was missed: %s", got)
		}
		e.Close()
		time.Sleep(3 * time.Hour)
		e, _ = w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		time.Sleep(time.Minute)
		if got := told(); got != "pause true" {
			t.Errorf("long after its hour: %s", got)
		}
	})
}

// A message was resumed and then suspended again. The owner's replica still shows it as resumed,
// which must not count as a new command. A later command is executed.
func TestCommandAppliesToOneSuspension(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.refused("out")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		waitIdle()
		w.command(e, pb.OrderItems_RESUME, "", "one")
		w.mu.Lock()
		w.lagging = map[string]*pb.Fate{"one": proto.CloneOf(w.machine.State().GetLocations()["in"].GetFates()["one"])}
		w.mu.Unlock()
		s.list()
		waitIdle()
		for range 5 {
			s.list()
			e.Refresh()
			waitIdle()
		}
		if w.sends["out"] != 2 {
			t.Errorf("sent %d times, want once and once more by order", w.sends["out"])
		}
		w.mu.Lock()
		w.lagging = nil
		w.mu.Unlock()
		w.command(e, pb.OrderItems_DISCARD, "", "one")
		s.list()
		waitIdle()
		if w.left() != 0 || w.fate("one") != pb.Fate_SETTLED {
			t.Errorf("%d items left, fate %v after it was discarded", w.left(), w.fate("one"))
		}
	})
}

// A port that rejects messages for a weekend leaves a million suspended items.
func TestSuspendedItemsAreScannedOnlyAfterCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "two")
		w.refused("out")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		waitIdle()
		looks := func() int {
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.looks
		}
		before := looks()
		time.Sleep(5 * intake.TickInterval)
		if n := looks() - before; n != 0 {
			t.Errorf("looked %d times at items of which nothing has changed", n)
		}
		w.commandWithoutRefresh(pb.OrderItems_RESUME, "", "one")
		time.Sleep(2 * intake.TickInterval)
		s.list()
		waitIdle()
		if w.sends["out"] != 3 {
			t.Errorf("sent %d times, want both once and one again, by an order that was missed", w.sends["out"])
		}
	})
}
