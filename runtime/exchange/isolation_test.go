package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var (
	errServer    = ports.ErrorOf(&adapterpb.Error{Text: "500"})
	errChecked   = ports.ErrorOf(&adapterpb.Error{Text: "no such folder", Check: adapterpb.Error_CHECK_PASSED})
	errTimeout   = ports.ErrorOf(&adapterpb.Error{Text: "timeout", Unanswered: true, Check: adapterpb.Error_CHECK_PASSED})
	errFrozen    = ports.ErrorOf(&adapterpb.Error{Text: "timeout", Unanswered: true, Check: adapterpb.Error_CHECK_FAILED})
	errReported  = ports.ErrorOf(&adapterpb.Error{Text: "permission denied", Kind: adapterpb.Error_DISCONNECTED})
	defaultRetry = PortPolicy{Attempts: 3, Interval: 5 * time.Minute, Backoff: 1}
)

func (w *world) putMany(prefix string, n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf("%s%03d", prefix, i))
		w.put(keys[i], keys[i])
	}
	return keys
}

// failPrefix makes the messages fail whose content has the prefix.
func (w *world) failPrefix(prefix string, err error) {
	w.fail = func(_ string, m *Message) error {
		if strings.HasPrefix(string(m.GetParts()[0].GetInline()), prefix) {
			return err
		}
		return nil
	}
}

func portState(e *Exchange, name string) PortState {
	_, all := e.States()
	return all[slices.IndexFunc(all, func(p PortState) bool { return p.Name == name })]
}

func TestBadMessagesDoNotDelayGoodOnes(t *testing.T) {
	for name, c := range map[string]struct {
		err error
		bad int
	}{
		"the check passes": {errChecked, 200}, "there is no check": {errServer, 200}, "the adapter reports an outage": {errReported, 6}, "they time out": {errTimeout, 40},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				bad := w.putMany("b", c.bad)
				w.putMany("g", 10)
				w.failPrefix("b", c.err)
				e, s := w.owner(map[string]PortPolicy{"out": defaultRetry})
				defer e.Close()
				s.listEvery(time.Second, 45)
				if got := len(w.arrivals("out")); got != 10 {
					t.Errorf("%d of 10 good messages arrived", got)
				}
				for i := range 30 {
					w.putMany(fmt.Sprint("h", i), 1)
					if s.listEvery(30*time.Second, 2); len(w.arrivals("out")) != 11+i {
						t.Fatalf("later message %d is waiting", i)
					}
				}
				if i := slices.IndexFunc(bad, func(key string) bool { return w.fate(key) != pb.Fate_SUSPENDED }); i >= 0 || portState(e, "out").Down {
					t.Errorf("bad message %d is not suspended; the port is %+v", i, portState(e, "out"))
				}
				if errors.Is(c.err, errChecked) && w.sends["out"] != 40+4*c.bad {
					t.Errorf("%d sends, want four for each bad message, parked or not", w.sends["out"])
				}
			})
		})
	}
}

func TestOutageCostsNoAttemptAndNoRetryInterval(t *testing.T) {
	for name, c := range map[string]struct {
		err     error
		lasts   time.Duration
		ordered bool
	}{
		"it ends before the check": {errTimeout, 500 * time.Millisecond, true},
		"a gateway gets no answer": {ports.ErrorOf(&adapterpb.Error{Unanswered: true}), 20 * time.Second, true},
		"a table is locked":        {&AdapterError{Kind: adapterpb.Error_BUSY}, 27 * time.Second, true},
		"the check fails":          {errFrozen, time.Hour, true},
		"the adapter reports it":   {errReported, time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, end := newWorld(t), time.Now().Add(c.lasts)
				w.putMany("a", 10)
				w.location = func(l *Location) { l.Ordered = c.ordered }
				w.fail = func(string, *Message) error {
					if time.Now().Before(end) {
						return c.err
					}
					return nil
				}
				e, s := w.owner(map[string]PortPolicy{"out": {Attempts: 1, Interval: 5 * time.Minute}})
				defer e.Close()
				s.list()
				time.Sleep(c.lasts)
				s.listEvery(time.Second, 31)
				if got := len(w.arrivals("out")); got != 10 {
					t.Errorf("%d of 10 arrived within half a minute of the outage", got)
				}
			})
		})
	}
}

// nightWorld routes the items that start with "n" to a port that opens after an hour, and others to "out".
func nightWorld(t *testing.T, edit func(*Location)) (*world, map[string]PortPolicy) {
	w, opens := newWorld(t), time.Now().Add(time.Hour)
	w.location = func(l *Location) {
		l.Route = func(p map[string]string) ([]string, error) {
			if p["lane"] == "n" {
				return []string{"night"}, nil
			}
			return []string{"out"}, nil
		}
		edit(l)
	}
	return w, map[string]PortPolicy{"out": {}, "night": {Shut: func(now time.Time) (string, time.Time) {
		if now.Before(opens) {
			return "outside its window", opens
		}
		return "", time.Time{}
	}}}
}

func TestWaitingPortDoesNotBlockOtherRoutes(t *testing.T) {
	for name, c := range map[string]struct {
		edit     func(*Location)
		failover bool
		out      int
	}{
		"routes":        {func(*Location) {}, false, 5},
		"failover":      {func(*Location) {}, true, 5},
		"at least once": {func(l *Location) { l.AtLeastOnce = true }, false, 5},
		"both ports":    {func(l *Location) { l.Route = nil }, false, 305},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, policies := nightWorld(t, c.edit)
				reads := 0
				w.readFail = func(string) *adapterpb.Error { reads++; return nil }
				w.putMany("n", 300)
				e, s := w.owner(policies)
				defer func() { e.Close() }()
				if s.listEvery(time.Second, 10); c.failover {
					s.end()
					e.Close()
					e, s = w.owner(policies)
				}
				w.putMany("o", 5)
				s.listEvery(time.Second, 20)
				night := max(300, c.out)
				if ls, _ := e.States(); len(w.arrivals("out")) != c.out || portState(e, "night").Retrying != night || ls[0].InFlight > 20 || ls[0].InDoubt != 0 || !strings.Contains(ls[0].Left[0].Reason, "port night") {
					t.Errorf("%d arrived at the open port; %+v; %+v", len(w.arrivals("out")), portState(e, "night"), ls[0])
				}
				time.Sleep(time.Hour) // without a listing
				waitIdle()
				if len(w.arrivals("night")) != night || len(w.arrivals("out")) != c.out || w.left() != 0 || w.probes != 0 || reads > 3*305 {
					t.Errorf("sends %v, %d left, %d probes, %d reads", w.sends, w.left(), w.probes, reads)
				}
			})
		})
	}
}

func TestReadOnceItemsAreNeverParked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, policies := nightWorld(t, func(*Location) {})
		w.once = true
		w.putMany("n", 50)
		e, s := w.owner(policies)
		defer e.Close()
		s.listEvery(time.Second, 30)
		if ls, _ := e.States(); !strings.Contains(ls[0].LastError, "waiting for send port night") {
			t.Errorf("the blocked location reports %+v", ls[0])
		}
		s.listEvery(time.Minute, 62)
		if got := len(w.arrivals("night")); got != 50 {
			t.Errorf("%d of 50 arrived", got)
		}
	})
}

func TestOperatorCanRedirectParkedMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, policies := nightWorld(t, func(*Location) {})
		keys := w.putMany("n", 40)
		e, s := w.owner(policies)
		defer e.Close()
		s.listEvery(time.Second, 5)
		w.latency = time.Millisecond
		var all sync.WaitGroup
		for _, key := range keys[1:] {
			all.Go(func() {
				if err := e.Suspend(t.Context(), "in", key, "by an operator"); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		w.command(e, pb.OrderItems_RESUME, "out", keys[1:]...)
		s.listEvery(time.Second, 6)
		if got, waiting := len(w.arrivals("out")), portState(e, "night").Retrying; got != 39 || waiting != 1 {
			t.Errorf("%d of 39 were redirected, and %d still wait", got, waiting)
		}
	})
}

// slowNight makes every send to the port "night" take a minute.
type slowNight struct {
	*world
	now, most int
}

func (p *slowNight) Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error) {
	if r.Port == "night" {
		count := func(by int) { p.mu.Lock(); defer p.mu.Unlock(); p.now += by; p.most = max(p.most, p.now) }
		count(1)
		pause.For(ctx, time.Minute)
		count(-1)
	}
	return p.world.Call(ctx, t, r)
}

func TestSlowPortDoesNotBlockOtherRoutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _ := nightWorld(t, func(*Location) {})
		slow, reads := &slowNight{world: w}, 0
		w.configure = func(c *Config) { c.BatchCaller = singleCaller{slow} }
		w.readFail = func(string) *adapterpb.Error { reads++; return nil }
		w.putMany("n", 200)
		w.putMany("o", 5)
		e, s := w.owner(map[string]PortPolicy{"out": {}, "night": {}})
		defer e.Close()
		if s.listEvery(time.Second, 10); len(w.arrivals("out")) != 5 || portState(e, "night").Retrying != 0 {
			t.Errorf("sends %v, and the slow port is %+v", w.sends, portState(e, "night"))
		}
		time.Sleep(55 * time.Minute)
		waitIdle()
		if w.left() != 0 || w.sends["night"] != 200 || slow.most != 4 || reads > 3*205 {
			t.Errorf("%d left after sends %v, %d at once, and %d reads", w.left(), w.sends, slow.most, reads)
		}
	})
}

func TestBlockedLocationDoesNotWaitForItsNextPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, policies := nightWorld(t, func(*Location) {})
		w.putMany("n", 50)
		w.putMany("o", 5)
		e, s := w.owner(policies)
		defer e.Close()
		for polls := 0; polls == 0 || slices.Contains(w.told, "poll"); polls++ {
			if polls > intake.ConfirmingListings {
				t.Fatal("the location keeps polling")
			}
			waitIdle()
			w.mu.Lock()
			w.told = nil
			w.mu.Unlock()
			s.list()
			time.Sleep(2 * intake.TickInterval)
			waitIdle()
		}
		if got := len(w.arrivals("out")); got != 5 {
			t.Errorf("%d of 5 arrived", got)
		}
	})
}

func TestSlowPortDoesNotBlockOtherRoutesOfAListener(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _ := nightWorld(t, func(*Location) {})
		slow := &slowNight{world: w}
		routes := w.location
		w.useSteps(nil, salting())
		w.configure = func(c *Config) { c.BatchCaller = singleCaller{slow}; routes(&c.Locations[0]) }
		e, s := w.owner(map[string]PortPolicy{"out": {}, "night": {}})
		defer e.Close()
		keys := strings.Fields("n1 n2 n3 n4 n5 n6 n7 n8 n9 o1 night-leaves")
		for _, key := range keys {
			e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
				Location: "in", TimeoutMs: time.Hour.Milliseconds(), Widens: true,
				Item:    &adapterpb.Item{Key: key, Context: map[string]string{"lane": key[:1]}, Request: &adapterpb.Request{}},
				Content: &adapterpb.Content{Parts: []*adapterpb.Part{resultWith(0, key).GetContent()}},
			}}})
		}
		time.Sleep(4 * time.Second)
		if len(w.arrivals("out")) != 1 {
			t.Error("the request for the other route is still waiting")
		}
		e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SenderLeft{SenderLeft: &adapterpb.SenderLeft{Location: "in", Key: "night-leaves"}}})
		time.Sleep(4 * time.Minute)
		waitIdle()
		if w.sends["night"] != 9 || slow.most != 4 {
			t.Errorf("got %d slow sends and %d at once, want 9 and 4", w.sends["night"], slow.most)
		}
		for _, answer := range w.answers {
			want := accepted
			if answer.GetKey() == "night-leaves" {
				want = unavailable
			}
			wantVerdict(t, answer.GetKey(), answer, want)
			keys = slices.DeleteFunc(keys, func(key string) bool { return key == answer.GetKey() })
		}
		if len(keys) > 0 {
			t.Errorf("no answer for %v", keys)
		}
	})
}

func TestAttemptThatSentNothingLeavesNoDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.put("a", "a")
		w.failPrefix("a", ports.ErrorOf(&adapterpb.Error{Text: "no such folder", NotSent: true}))
		e, s := w.owner(map[string]PortPolicy{"out": {Attempts: 1, Interval: time.Second, Backoff: 1}})
		defer e.Close()
		s.listEvery(time.Minute, 5)
		if f := e.cfg.Fate("in", "a"); f.GetState() != pb.Fate_SUSPENDED || !f.IsUnsent() {
			t.Errorf("got %v, want a suspended message that no port can have", f)
		}
	})
}

func TestRedirectedMessagePassesTheBacklogOfTheOnlyPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, policies := nightWorld(t, func(l *Location) { l.Route, l.Ports = nil, []string{"night"} })
		keys := w.putMany("n", 40)
		e, s := w.owner(policies)
		defer e.Close()
		s.listEvery(time.Second, 2)
		if err := e.Suspend(t.Context(), "in", keys[0], "by an operator"); err != nil {
			t.Fatal(err)
		}
		s.listEvery(time.Second, 2) // another message takes the slot
		w.command(e, pb.OrderItems_RESUME, "out", keys[0])
		s.listEvery(time.Second, 10)
		w.want("while the port is closed", "out", keys[0])
		s.listEvery(time.Minute, 70)
		if got := len(w.arrivals("night")); got != 39 {
			t.Errorf("%d of the other 39 arrived", got)
		}
	})
}

func TestFallbackPortThatIsClosedDoesNotBlockTheOnlyPort(t *testing.T) {
	for name, policy := range map[string]PortPolicy{"backup": {Backup: "night"}, "failed_to": {FailedTo: "night"}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, policies := nightWorld(t, func(l *Location) { l.Route, l.Ports = nil, []string{"out"} })
				policies["out"] = policy
				w.fail = func(port string, m *Message) error {
					if port == "out" && m.GetContext()["lane"] == "n" {
						return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "rejected"}
					}
					return nil
				}
				w.putMany("n", 100)
				good := w.putMany("o", 5)
				e, s := w.owner(policies)
				defer e.Close()
				s.listEvery(time.Second, 20)
				w.want("while the fallback is closed", "out", good...)
				s.listEvery(time.Minute, 70)
				if got := len(w.arrivals("night")); got != 100 {
					t.Errorf("the fallback got %d of 100", got)
				}
			})
		})
	}
}

func TestMessagesQueueWhileTheirPortsStepsCannotRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, policies := nightWorld(t, func(*Location) {})
		policies["night"] = PortPolicy{Steps: chainOf(t, func(string) []*adapterpb.StepResult {
			return []*adapterpb.StepResult{{Kind: adapterpb.StepResult_RETRY, Reason: "no such program"}}
		})}
		waiting := w.putMany("n", 10)
		others := w.putMany("o", 5)
		e, s := w.owner(policies)
		defer e.Close()
		s.listEvery(time.Second, 100)
		w.want("while the steps cannot run", "out", others...)
		m, _ := e.Describe("in", waiting[0])
		if len(m.Waits) != 1 || m.Waits[0].NextAttempt == nil || !strings.Contains(m.Waits[0].Reason, "no such program") {
			t.Errorf("got waits %+v", m.Waits)
		}
		if err := e.Suspend(t.Context(), "in", waiting[0], "by an operator"); err != nil {
			t.Fatal(err)
		}

		policies["night"] = PortPolicy{Steps: chainOf(t, appending("+new"))}
		e.SetPorts(policies)
		e.RetryPort("night")
		waitIdle()
		var want []string
		for _, key := range waiting[1:] {
			want = append(want, key+"+new")
		}
		w.want("with working steps", "night", want...)
	})
}

func TestFailoverDuringAnOutageLeavesNoDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = func(string, *Message) error { return Unreachable("connection refused") }
		policies := map[string]PortPolicy{"out": {SuspendInDoubt: true}}
		e, s := w.owner(policies)
		s.listEvery(time.Second, 5)
		s.end()
		e.Close()

		w.fail = nil
		e, s = w.owner(policies)
		defer e.Close()
		s.listEvery(time.Second, 2)
		w.want("after the failover", "out", "one")
		if w.probes != 0 {
			t.Errorf("%d probes for a message that was never sent", w.probes)
		}
	})
}

func TestBacklogGoesToWhicheverOfPrimaryAndBackupReturnsFirst(t *testing.T) {
	for _, first := range []string{"main", "spare"} {
		t.Run(first, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.location = func(l *Location) { l.Ports = []string{"main"} }
				returns := time.Now().Add(5 * time.Minute)
				w.fail = func(port string, _ *Message) error {
					if port != first || time.Now().Before(returns) {
						return Unreachable("connection refused")
					}
					return nil
				}
				w.putMany("n", 100)
				e, s := w.owner(map[string]PortPolicy{"main": {Backup: "spare", BackupAfter: time.Minute}, "spare": {}})
				defer e.Close()
				s.listEvery(10*time.Second, 40)
				if got := len(w.arrivals(first)); got < 90 { // the first few found out that the backup is down
					t.Errorf("%s got %d of 100", first, got)
				}
			})
		})
	}
}

func TestOwnerCutOffFromBothItsPortAndTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		var refused atomic.Bool
		w.fail = func(string, *Message) error {
			refused.Store(true)
			return Unreachable("connection refused")
		}
		w.configure = func(c *Config) {
			c.Propose = func(ctx context.Context, command *pb.Command) error {
				if refused.Load() {
					<-ctx.Done()
					return ctx.Err()
				}
				return w.propose(ctx, command)
			}
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		s.listEvery(time.Second, 1)
		s.end()
		e.Close()

		w.fail, w.configure = nil, nil
		e, s = w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.listEvery(time.Second, 2)
		w.want("after the failover", "out", "one")
	})
}

func TestRemovingAPortWhoseStepsCannotRunStoresNoUnprocessedClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.location = func(l *Location) { l.Ports = []string{"out"} }
		missing := chainOf(t, func(string) []*adapterpb.StepResult {
			return []*adapterpb.StepResult{{Kind: adapterpb.StepResult_RETRY, Reason: "no key"}}
		})
		w.configure = func(c *Config) { c.NewID = func() string { return uuid.Must(uuid.NewV7()).String() } }
		policies := map[string]PortPolicy{
			"out":   {Steps: missing, ClaimCheck: &ClaimCheck{Port: "files", Above: 1}},
			"files": {HoldsContent: true},
		}
		e, s := w.owner(policies)
		defer e.Close()
		s.listEvery(time.Second, 2)
		delete(policies, "out")
		e.SetPorts(policies)
		s.listEvery(time.Minute, 2)
		if got := w.contents("files"); len(got) > 0 || w.fate("one") != pb.Fate_SUSPENDED {
			t.Errorf("stored %q, and the message is %v", got, w.fate("one"))
		}
	})
}
