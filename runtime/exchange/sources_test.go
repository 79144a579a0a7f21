package exchange

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A message must arrive only once at a port that is both a target and a backup, or that is the
// backup of two failing ports.
func TestBackupGetsMessageOnce(t *testing.T) {
	for name, test := range map[string]struct {
		to    []string
		ports map[string]PortPolicy
	}{
		"a target anyway":  {[]string{"a", "c"}, map[string]PortPolicy{"a": {Backup: "c"}, "c": {}}},
		"of two ports":     {[]string{"a", "b"}, map[string]PortPolicy{"a": {Backup: "c"}, "b": {Backup: "c"}, "c": {}}},
		"of one's own one": {[]string{"a", "b"}, map[string]PortPolicy{"a": {Backup: "b"}, "b": {Backup: "c"}, "c": {}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.location = func(l *Location) { l.Ports = test.to }
				w.fail = func(port string, _ *Message) error {
					if port != "c" {
						return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no"}
					}
					return nil
				}
				e, s := w.owner(test.ports)
				defer e.Close()
				s.list()
				waitIdle()
				if got := w.arrivals("c"); len(got) != 1 || w.left() != 0 {
					t.Errorf("c got the message %d times, want once; %d items left", len(got), w.left())
				}
			})
		})
	}
}

// Items were delivered to a trial port and kept at their source. The location is then switched
// to the real port and set to remove delivered items.
func TestItemStaysAtSourceUntilCurrentPortsHaveIt(t *testing.T) {
	for name, route := range map[string]bool{"by name": false, "by a route": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one", "two")
				w.kept = true
				w.location = func(l *Location) { l.Ports = []string{"trial"} }
				ports := map[string]PortPolicy{"trial": {}, "real": {}}
				e, s := w.owner(ports)
				s.list()
				waitIdle()
				s.end()
				e.Close()

				w.kept = false
				w.location = func(l *Location) {
					l.Ports = []string{"real"}
					if route {
						l.Ports, l.Route = nil, func(map[string]string) ([]string, error) { return []string{"real"}, nil }
					}
				}
				e, s = w.owner(ports)
				defer e.Close()
				s.list()
				waitIdle()
				if w.left() != 2 || w.fate("one") != pb.Fate_SUSPENDED || !strings.Contains(w.reason("one"), "but not to real in the current one") {
					t.Fatalf("%d items left, fate %v: %s; want both held", w.left(), w.fate("one"), w.reason("one"))
				}
				w.command(e, pb.OrderItems_RESUME, "", "one")
				w.command(e, pb.OrderItems_DISCARD, "", "two")
				s.list()
				waitIdle()
				if got := w.contents("real"); len(got) != 1 || got[0] != "one" || w.left() != 0 || len(w.arrivals("trial")) != 2 {
					t.Errorf("real got %v, want [one]; trial got %d messages, want 2; %d items left", got, len(w.arrivals("trial")), w.left())
				}
			})
		})
	}
}

// A message is waiting for a port that gets renamed. When resumed, it goes to the new name.
func TestMessageForRemovedPortGoesToCurrentPorts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.location = func(l *Location) { l.Ports = []string{"both", "old"} }
		w.fail = func(port string, _ *Message) error {
			if port == "old" {
				return Unreachable("down")
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"both": {}, "old": {}})
		s.list()
		waitIdle()
		s.end()
		e.Close()

		w.location = func(l *Location) { l.Ports = []string{"both", "new"} }
		e, s = w.owner(map[string]PortPolicy{"both": {}, "new": {}})
		defer e.Close()
		s.list()
		waitIdle()
		if got := w.reason("one"); !strings.Contains(got, "resuming sends it to new in the current deployment") {
			t.Fatalf("fate %v: %s; want it suspended, naming the current port", w.fate("one"), got)
		}
		w.command(e, pb.OrderItems_RESUME, "", "one")
		s.list()
		waitIdle()
		if len(w.arrivals("new")) != 1 || len(w.arrivals("both")) != 1 || w.left() != 0 {
			t.Errorf("new got it %d times, both %d times, %d items left", len(w.arrivals("new")), len(w.arrivals("both")), w.left())
		}
	})
}

// A partner deletes the item while it is suspended.
func TestSuspendedItemWithMissingContentStaysUntilDiscarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.refused("out")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		waitIdle()
		s.list()
		waitIdle()
		gone := w.items
		w.items = map[string]string{}
		listFor := func(d time.Duration) {
			for range int(d / time.Minute) {
				s.list()
				time.Sleep(time.Minute)
			}
		}
		listFor(2 * time.Minute)
		if !strings.HasSuffix(w.reason("one"), unlisted) {
			t.Errorf("two listings lack the item, and its reason is: %s", w.reason("one"))
		}
		listFor(2 * intake.AbsentGrace)
		if w.fate("one") != pb.Fate_SUSPENDED || !strings.HasSuffix(w.reason("one"), unlisted) {
			t.Fatalf("fate %v: %s", w.fate("one"), w.reason("one"))
		}
		w.items = gone
		listFor(2 * time.Minute)
		if strings.HasSuffix(w.reason("one"), unlisted) {
			t.Errorf("it is there again, and its reason is: %s", w.reason("one"))
		}
		w.items = map[string]string{}
		w.command(e, pb.OrderItems_DISCARD, "", "one")
		listFor(3 * intake.AbsentGrace)
		if got := w.fate("one"); got != pb.Fate_UNKNOWN {
			t.Errorf("fate %v after it was discarded", got)
		}
	})
}

// All kept items at a source get new keys at once.
func TestItemsReappearingUnderNewKeysAreNotResent(t *testing.T) {
	const items = 40
	for name, test := range map[string]struct {
		content string // of the items that replace the known ones
		sent    int
	}{
		"a restored mailbox":           {"content of item %02d", items},
		"same size, different content": {"CONTENT of item %02d", 2 * items},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.kept = true
				for i := range items {
					w.items[fmt.Sprintf("old:%02d", i)] = fmt.Sprintf("content of item %02d", i)
				}
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				s.list()
				waitIdle()
				s.end()
				e.Close()
				clear(w.items)
				for i := range items {
					w.items[fmt.Sprintf("new:%02d", i)] = fmt.Sprintf(test.content, i)
				}
				w.items["another"] = "an item that is new"
				e, s = w.owner(map[string]PortPolicy{"out": {}})
				defer e.Close()
				for range 30 {
					s.list()
					time.Sleep(time.Minute)
				}
				if got := len(w.arrivals("out")); got != test.sent+1 {
					t.Errorf("%d messages, want %d; item 07 is %v: %s", got, test.sent+1, w.fate("new:07"), w.reason("new:07"))
				}
			})
		})
	}
}

// New settings exclude items that are still at the source. When the settings are rolled back,
// the items are still known.
func TestItemsExcludedByNewSettingsAreRemembered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.kept = true
		listFor := func(l func(*Location)) {
			w.location = l
			e, s := w.owner(map[string]PortPolicy{"out": {}})
			for range 30 {
				s.list()
				time.Sleep(time.Minute)
			}
			s.end()
			e.Close()
		}
		listFor(nil)
		all := w.items
		w.items = map[string]string{}
		since := time.Now()
		listFor(func(l *Location) { l.LookingSince = since })
		w.items = all
		listFor(nil)
		if got := w.arrivals("out"); len(got) != 1 {
			t.Errorf("the item was sent %d times", len(got))
		}
	})
}

// The owner learns without a restart that the old settings can no longer be restored.
func TestExcludedItemsAreForgottenWithOldSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.kept = true
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		s.list()
		waitIdle()
		s.end()
		e.Close()
		w.items = map[string]string{}
		since := time.Now().Add(time.Second)
		w.location = func(l *Location) { l.LookingSince = since }
		e, s = w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		listFor := func() pb.Fate_State {
			for range 30 {
				s.list()
				time.Sleep(time.Minute)
			}
			return w.fate("one")
		}
		if got := listFor(); got != pb.Fate_DELIVERED {
			t.Fatalf("fate %v while the old settings can be restored", got)
		}
		e.SetLookingSince("in", time.Time{})
		if got := listFor(); got != pb.Fate_UNKNOWN {
			t.Errorf("fate %v after that", got)
		}
	})
}

// An item was in flight when its owner died, and the current settings exclude it. The suspension
// reason must not claim that it is gone.
func TestInFlightItemExcludedByNewSettingsIsSuspended(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = func(string, *Message) error { return Unreachable("down") }
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		s.list()
		waitIdle()
		s.end()
		e.Close()
		w.fail = nil

		all := w.items
		w.items = map[string]string{}
		since := time.Now().Add(time.Second)
		w.location = func(l *Location) { l.LookingSince = since }
		e, s = w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		for range 3 {
			s.list()
			time.Sleep(intake.TickInterval)
		}
		if w.fate("one") != pb.Fate_SUSPENDED || w.reason("one") != reasons.LeftOutText {
			t.Fatalf("fate %v: %s; want it suspended, for the settings", w.fate("one"), w.reason("one"))
		}
		w.items = all
		w.command(e, pb.OrderItems_RESUME, "", "one")
		s.list()
		waitIdle()
		if got := w.arrivals("out"); len(got) != 1 || w.left() != 0 {
			t.Errorf("the item was sent %d times, %d items left", len(got), w.left())
		}
	})
}

// reports tells the exchange the state of the source.
func (s *source) reports(state adapterpb.EndpointState_State) {
	s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_EndpointState{EndpointState: &adapterpb.EndpointState{
		Endpoint: "in", Receive: true, State: state,
	}}})
}

// An unreachable broker cannot have redelivered the messages that it holds.
func TestItemIsRememberedWhileBrokerIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		w.settleFails = true // the acknowledgement does not reach the broker
		e.Handle(s, offerOf("one", 3))
		waitIdle()
		s.reports(adapterpb.EndpointState_BACKING_OFF)
		time.Sleep(3 * intake.PushedGrace)
		if got := w.fate("one"); got != pb.Fate_DELIVERED {
			t.Fatalf("fate %v while the broker is down", got)
		}
		s.reports(adapterpb.EndpointState_IDLE)
		time.Sleep(intake.PushedGrace + time.Minute)
		if got := w.fate("one"); got != pb.Fate_UNKNOWN {
			t.Errorf("fate %v after the broker could offer the item for a day", got)
		}
	})
}

// A broker that crashes can lose acknowledgments that it has confirmed, because RabbitMQ writes
// them lazily.
func TestSettledItemIsRememberedUntilBrokerReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.Handle(s, offerOf("one", 3))
		waitIdle()
		s.reports(adapterpb.EndpointState_BACKING_OFF)
		time.Sleep(time.Hour)
		s.reports(adapterpb.EndpointState_IDLE)
		w.mu.Lock()
		w.items["one"] = "content of one"
		w.mu.Unlock()
		e.Handle(s, offerOf("one", 3))
		waitIdle()
		if got := w.arrivals("out"); len(got) != 1 || w.left() != 0 {
			t.Errorf("the item was sent %d times, and %d are left", len(got), w.left())
		}
		time.Sleep(2 * intake.SettledGrace)
		if got := w.fate("one"); got != pb.Fate_UNKNOWN {
			t.Errorf("fate %v long after the broker is back", got)
		}
	})
}

// A finished item leaves nothing in the ledger, however often the source is listed.
func TestSettledFateExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "two")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		for range 12 {
			s.list()
			time.Sleep(10 * time.Second)
		}
		if got := w.machine.State().GetLocations()["in"].GetFates(); len(got) != 0 {
			t.Errorf("the ledger still has %v", got)
		}
	})
}

func TestHeldLocationPicksUpNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.Hold("in", "another server")
		waitIdle()
		s.list() // a listing that was already in progress
		waitIdle()
		locations, _ := e.States()
		if got := locations[0]; len(w.arrivals("out")) != 0 || got.State != "stopped" || got.LastError != "another server" {
			t.Fatalf("%d messages, state %q: %s", len(w.arrivals("out")), got.State, got.LastError)
		}
		e.Hold("in", "")
		s.list()
		waitIdle()
		if got := w.arrivals("out"); len(got) != 1 {
			t.Errorf("%d messages after it was let go, want 1", len(got))
		}
	})
}
