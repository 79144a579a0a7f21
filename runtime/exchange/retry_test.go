package exchange

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var errBusy = &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "busy"}

func TestFailedMessageGoesToBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.location = func(l *Location) { l.Ports = []string{"main"} }
		w.fail = func(port string, _ *Message) error {
			if port != "last" {
				return errBusy
			}
			return nil
		}
		main, second := retrying(2), retrying(1)
		main.Backup, second.Backup = "second", "last"
		e, s := w.owner(map[string]PortPolicy{"main": main, "second": second, "last": retrying(0)})
		defer e.Close()
		s.list()
		time.Sleep(time.Minute)
		waitIdle()
		if w.sends["main"] != 3 || w.sends["second"] != 2 || len(w.arrivals("last")) != 1 || w.fate("one") != pb.Fate_SETTLED {
			t.Errorf("sends %v, fate %v", w.sends, w.fate("one"))
		}
	})
}

// An attempt that appeared to fail may have arrived, in which case the backup must not get the
// message.
func TestBackupSkipsMessageThatArrived(t *testing.T) {
	for name, c := range map[string]struct {
		arrival adapterpb.Arrival
		suspend bool
		want    string // state, arrivals at the backup
	}{
		"it is there":                          {adapterpb.Arrival_ARRIVAL_ARRIVED, false, "SETTLED 0"},
		"it is not":                            {adapterpb.Arrival_ARRIVAL_ABSENT, true, "SETTLED 1"},
		"outcome unknown":                      {adapterpb.Arrival_ARRIVAL_UNKNOWN, false, "SETTLED 1"},
		"outcome unknown, in_doubt is suspend": {adapterpb.Arrival_ARRIVAL_UNKNOWN, true, "SUSPENDED 0"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.location = func(l *Location) { l.Ports = []string{"main"} }
				w.lose = func(port string, _ *Message) error {
					if port == "main" {
						return &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: errBroken.Error()}
					}
					return nil
				}
				w.probe = func(string, *Message) adapterpb.Arrival { return c.arrival }
				e, s := w.owner(map[string]PortPolicy{"main": {Backup: "spare", SuspendInDoubt: c.suspend}, "spare": {}})
				defer e.Close()
				s.list()
				time.Sleep(20 * time.Second)
				waitIdle()
				got := w.fate("one").String() + " " + string(rune('0'+len(w.arrivals("spare"))))
				if got != c.want {
					t.Errorf("got %s, want %s: %s", got, c.want, w.reason("one"))
				}
			})
		})
	}
}

func TestFailoverDuringRedirectToBackupDeliversOnce(t *testing.T) {
	for cut := 1; cut <= 10; cut++ {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "one")
			w.location = func(l *Location) { l.Ports = []string{"main"} }
			w.fail = func(port string, _ *Message) error {
				if port == "main" {
					return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no such mailbox"}
				}
				return nil
			}
			ports := map[string]PortPolicy{"main": {Backup: "spare"}, "spare": {}}
			for _, at := range []int{cut, 0} {
				w.steps, w.cutAt = 0, at
				e, s := w.owner(ports)
				s.list()
				synctest.Wait()
				s.end()
				e.Close()
			}
			if len(w.arrivals("spare")) != 1 || w.left() != 0 {
				t.Errorf("cut at %d: %d arrivals, %d items left", cut, len(w.arrivals("spare")), w.left())
			}
		})
	}
}

// A port that fails for every message counts as down, whatever error its adapter returns, so the
// messages keep their retries.
func TestPortFailingForAllMessagesPreservesRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var names []string
		for i := range 40 {
			names = append(names, string(rune('A'+i)))
		}
		w := newWorld(t, names...)
		w.location = func(l *Location) { l.MaxInFlight = 40 }
		broken := true
		w.fail = func(string, *Message) error {
			if broken {
				return errBusy
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": {Attempts: 4, Interval: time.Millisecond, Backoff: 1}})
		defer e.Close()
		s.list()
		time.Sleep(10 * time.Minute)
		w.mu.Lock()
		tried := w.sends["out"]
		broken = false
		w.mu.Unlock()
		_, ports := e.States()
		if tried > 100 || !ports[0].Down || ports[0].Retrying == 0 {
			t.Errorf("%d sends in ten minutes, port %+v", tried, ports[0])
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		suspended := 0
		for _, n := range names {
			if w.fate(n) == pb.Fate_SUSPENDED {
				suspended++
			}
		}
		// Only the few messages sent as trials use up their retries.
		if got := len(w.arrivals("out")); got+suspended != 40 || suspended > 8 {
			t.Errorf("%d arrived, %d suspended of 40", got, suspended)
		}
		if _, ports := e.States(); ports[0].Down || ports[0].Retrying != 0 {
			t.Errorf("the port is up again, and its state is %+v", ports[0])
		}
	})
}

func TestRetryingMessagesDoNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names := []string{"bad-1", "bad-2", "bad-3", "bad-4"}
		for i := range 20 {
			names = append(names, "fine--"+string(rune('a'+i)))
		}
		w := newWorld(t, names...)
		w.fail = func(_ string, m *Message) error {
			if strings.Contains(string(m.GetParts()[0].GetInline()), "bad") {
				return errBusy
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": {Attempts: 3, Interval: time.Hour, Backoff: 1}})
		defer e.Close()
		s.list()
		time.Sleep(time.Minute)
		synctest.Wait()
		if got := len(w.arrivals("out")); got != 20 {
			t.Errorf("%d of 20 arrived while four wait for an hour", got)
		}
	})
}

func TestBusyDestinationUsesNoRetryAndDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "held", "free-1", "free-2")
		free := time.Now().Add(time.Hour)
		w.fail = func(_ string, m *Message) error {
			if strings.Contains(string(m.GetParts()[0].GetInline()), "held") && time.Now().Before(free) {
				return &AdapterError{Kind: adapterpb.Error_BUSY, Text: "another program has the file open"}
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": {Attempts: 1, Interval: time.Minute, Backoff: 2}})
		defer e.Close()
		s.list()
		time.Sleep(30 * time.Minute)
		synctest.Wait()
		if got := len(w.arrivals("out")); got != 2 {
			t.Errorf("%d arrived while one is held, want the 2 others", got)
		}
		time.Sleep(time.Hour)
		synctest.Wait()
		if got := len(w.arrivals("out")); got != 3 {
			t.Errorf("%d arrived after the destination stopped being busy, want 3", got)
		}
	})
}

func TestRetryBackoffAndJitter(t *testing.T) {
	p := PortPolicy{Attempts: 5, Interval: time.Minute, Backoff: 2, Jitter: 0.5}
	seen := map[time.Duration]bool{}
	for failed, around := range []time.Duration{time.Minute, 2 * time.Minute, 4 * time.Minute} {
		for range 50 {
			next := p.RetryDelay(failed)
			if next < around/2 || next > around*3/2 {
				t.Fatalf("after %d failures: %+v", failed, next)
			}
			seen[next] = true
		}
	}
	if len(seen) < 100 {
		t.Errorf("%d different waits of 150", len(seen))
	}
}

func TestPausedPortGetsNothingUntilItOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		opens := time.Now().Add(3 * time.Hour)
		shut := func(now time.Time) (string, time.Time) {
			if now.Before(opens) {
				return "outside its window", opens
			}
			return "", time.Time{}
		}
		e, s := w.owner(map[string]PortPolicy{"out": {Shut: shut}})
		defer e.Close()
		s.list()
		time.Sleep(3*time.Hour - time.Second)
		if _, ports := e.States(); len(w.arrivals("out")) != 0 || ports[0].Shut == "" || ports[0].Retrying != 1 {
			t.Errorf("before the window: %d arrivals, port %+v", len(w.arrivals("out")), ports[0])
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if len(w.arrivals("out")) != 1 {
			t.Error("nothing was sent when the window had opened")
		}
	})
}

func TestStoppedPortResumesImmediatelyWhenStarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		stopped := true
		shut := func(time.Time) (string, time.Time) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if stopped {
				return "stopped by order", time.Time{}
			}
			return "", time.Time{}
		}
		e, s := w.owner(map[string]PortPolicy{"out": {Shut: shut}})
		defer e.Close()
		s.list()
		time.Sleep(time.Second)
		w.mu.Lock()
		stopped = false
		w.mu.Unlock()
		e.Refresh()
		synctest.Wait()
		if len(w.arrivals("out")) != 1 {
			t.Error("nothing was sent when the port was started")
		}
	})
}

func TestRoutingHappensAfterRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "a", "b", "c", "d")
		w.location = func(l *Location) {
			l.Route = func(p map[string]string) ([]string, error) {
				switch {
				case p["fairlead.id"] == "" || p["fairlead.location"] != "in":
					return nil, errors.New("properties are missing")
				case p["lane"] == "a":
					return []string{"x", "y"}, nil
				case p["lane"] == "b":
					return []string{"y"}, nil
				case p["lane"] == "c":
					return nil, errors.New("division by zero in route 3")
				}
				return nil, nil
			}
		}
		e, s := w.owner(map[string]PortPolicy{"x": {}, "y": {}})
		defer e.Close()
		s.list()
		waitIdle()
		if x, y := w.contents("x"), w.contents("y"); !slices.Equal(x, []string{"a"}) || len(y) != 2 {
			t.Errorf("x got %v, y %v", x, y)
		}
		if w.fate("c") != pb.Fate_SUSPENDED || !strings.Contains(w.reason("c"), "route 3") {
			t.Errorf("c is %v: %s", w.fate("c"), w.reason("c"))
		}
		if w.fate("d") != pb.Fate_SUSPENDED || w.reason("d") != "no route matches the message" {
			t.Errorf("d is %v: %s", w.fate("d"), w.reason("d"))
		}
		// Once the routes are fixed, it is routed again.
		e.SetRoute("in", func(map[string]string) ([]string, error) { return []string{"x"}, nil })
		w.command(e, pb.OrderItems_RESUME, "", "d")
		waitIdle()
		if w.fate("d") != pb.Fate_SETTLED || !slices.Contains(w.contents("x"), "d") {
			t.Errorf("d resumed is %v, x got %v", w.fate("d"), w.contents("x"))
		}
	})
}

func TestHistoryRecordsEachStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		failures := 0
		w.fail = func(string, *Message) error {
			if failures++; failures == 1 {
				return errBusy
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		s.list()
		time.Sleep(10 * time.Second)
		waitIdle()
		if got := strings.Join(w.kinds(), " "); got != "received routed failed sent settled" {
			t.Errorf("history: %s", got)
		}
		for _, h := range w.happened {
			if h.Message == "" || h.Key != "one" || h.Location != "in" || (h.Context != nil) != (h.Kind == "received") {
				t.Errorf("%+v", h)
			}
		}
	})
}

// A location that is removed or fenced cancels its deliveries without halting them first.
func TestCanceledRetryDoesNotCountAsDelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.location = func(l *Location) { l.AtLeastOnce = true }
		w.fail = func(string, *Message) error { return errBroken }
		e, s := w.owner(map[string]PortPolicy{"out": retrying(1000)})
		defer e.Close()
		s.list()
		waitIdle()
		w.cut()
		waitIdle()
		if w.left() != 1 {
			t.Error("the item was removed from its source although no port has it")
		}
	})
}

func TestMessageThatASharedBackupRefusedResumesAtEveryPort(t *testing.T) {
	for name, c := range map[string]struct {
		b    PortPolicy
		want []string
	}{
		"backup of both":        {PortPolicy{Backup: "spare"}, []string{"a", "b"}},
		"also a failed_to port": {PortPolicy{FailedTo: "errors"}, []string{"spare"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "one")
			w.location = func(l *Location) { l.Ports = []string{"a", "b"} }
			ports := portPolicies{"a": {Backup: "spare"}, "b": c.b, "errors": {Backup: "spare"}, "spare": {}}
			w.fail = func(string, *Message) error { return errInvalid }
			w.term(0, ports)
			w.fail = nil
			w.resume("")
			w.term(0, ports)
			for _, port := range c.want {
				w.want(name, port, "one")
			}
			w.wantLeft(name, 0)
		})
	}
}
