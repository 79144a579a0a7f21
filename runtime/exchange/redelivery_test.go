package exchange

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// anonymousBroker offers messages without an ID through a handler.
type anonymousBroker struct {
	*source
	link Link
}

func brokerOf(s *source) anonymousBroker { return anonymousBroker{s, s} }

func (b anonymousBroker) offer(key, content string, fresh bool) string {
	b.w.mu.Lock()
	b.w.items[key] = content
	b.w.mu.Unlock()
	o := offerOf(key, int64(len(content)))
	o.GetOffer().Fresh = fresh
	b.e.Handle(b.link, o)
	return key
}

func (b anonymousBroker) deliver(content string) (key string) {
	defer waitIdle()
	return b.offer(oncekey.New(content), content, true)
}

func (b anonymousBroker) redeliver(contents ...string) {
	for _, content := range contents {
		b.offer(oncekey.New(content), content, false)
		waitIdle()
	}
}

// reconnect breaks the connection, which takes back the given messages.
func (b anonymousBroker) reconnect(keys ...string) {
	for _, key := range keys {
		left := &adapterpb.SenderLeft{Location: "in", Key: key}
		b.e.Handle(b.link, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SenderLeft{SenderLeft: left}})
	}
	for _, state := range []adapterpb.EndpointState_State{adapterpb.EndpointState_BACKING_OFF, adapterpb.EndpointState_IDLE} {
		report := &adapterpb.EndpointState{Endpoint: "in", Receive: true, State: state}
		b.e.Handle(b.link, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_EndpointState{EndpointState: report}})
	}
}

// setDown makes one port unreachable, or none if port is empty.
func (w *world) setDown(port string) {
	fail := func(name string) error {
		if name == port {
			return Unreachable("connection refused")
		}
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail = func(name string, _ *Message) error { return fail(name) }
	if w.folder != nil {
		w.folder.fail = func(r Request) error { return fail(r.Port) }
	}
}

func (w *world) setSettleFails(fails bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.settleFails = fails
}

func (w *world) possibleDuplicates(port string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(ledger.NoticesOf(w.machine.State(), port, "possible-duplicate"))
}

// wantAt checks how many messages a port has, and how many of them were reported.
func (w *world) wantAt(port string, messages, notices int) {
	w.t.Helper()
	if got, reported := len(w.arrivals(port)), w.possibleDuplicates(port); got != messages || reported != notices {
		w.t.Errorf("port %s has %d messages and %d notices, want %d and %d", port, got, reported, messages, notices)
	}
}

// wantNoFates lets everything finish, and checks that nothing is left behind.
func (w *world) wantNoFates() {
	w.t.Helper()
	time.Sleep(3 * intake.SettledGrace)
	w.mu.Lock()
	defer w.mu.Unlock()
	if got := w.machine.State().GetLocations()["in"].GetFates(); len(got) != 0 {
		w.t.Errorf("the ledger still has %v", got)
	}
	if w.folder != nil && w.folder.leftovers() != 0 {
		w.t.Errorf("%d temporary files are left", w.folder.leftovers())
	}
}

func TestReclaimedMessageWithoutIDIsNotDeliveredBesideItsRedelivery(t *testing.T) {
	for name, c := range map[string]struct {
		world func(*testing.T, ...string) *world
		edit  func(*Location)
		// trials is the number of reclaimed messages that have to test the port.
		trials int
	}{
		"staging port":        {world: newStagingWorld},
		"ordered":             {world: newStagingWorld, edit: func(l *Location) { l.Ordered = true }},
		"port without stages": {world: newWorld, trials: 1},
		"at least once":       {world: newWorld, edit: func(l *Location) { l.AtLeastOnce = true }, trials: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := c.world(t)
				w.location = c.edit
				w.setDown("out")
				e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
				defer e.Close()
				b, contents := brokerOf(s), []string{"a", "b", "c", "d", "e"} // more than max_in_flight
				var keys []string
				for _, content := range contents {
					keys = append(keys, b.deliver(content))
				}
				w.setSettleFails(true)
				b.reconnect(keys...)
				time.Sleep(time.Minute)
				if got := ask(e.receivers.get("in").intake, (*intake.Machine).Status); !strings.Contains(got.LastError, "until send port out recovers") {
					t.Errorf("the location is not paused during the outage: %+v", got)
				}
				w.setDown("")
				time.Sleep(time.Minute)
				w.setSettleFails(false)
				b.redeliver(contents...)
				w.wantNoFates()
				w.wantAt("out", len(contents)+c.trials, c.trials)
			})
		})
	}
}

func TestRedeliveryWithoutIDIsReportedOnlyAtPortsThatMayHaveIt(t *testing.T) {
	ports := map[string]PortPolicy{"a": retrying(3), "b": retrying(3)}
	for name, interrupt := range map[string]func(b anonymousBroker, key string) anonymousBroker{
		"broken connection": func(b anonymousBroker, key string) anonymousBroker {
			b.reconnect(key)
			return b
		},
		"adapter crash": func(b anonymousBroker, _ string) anonymousBroker {
			b.end()
			next := &source{w: b.w, e: b.e, done: make(chan struct{})}
			b.e.Attach(next, []string{"in"})
			return brokerOf(next)
		},
		"clean restart": func(b anonymousBroker, _ string) anonymousBroker {
			b.e.Drain(b.w.t.Context())
			b.e.Close()
			_, s := b.w.owner(ports)
			return brokerOf(s)
		},
		"failover": func(b anonymousBroker, _ string) anonymousBroker {
			b.end()
			b.e.Close()
			_, s := b.w.owner(ports)
			return brokerOf(s)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newStagingWorld(t)
				w.setDown("b")
				_, s := w.owner(ports)
				b := brokerOf(s)
				b = interrupt(b, b.deliver("x"))
				defer b.e.Close()
				b.redeliver("other", "x")
				w.setDown("")
				w.wantNoFates()
				w.wantAt("a", 3, 1)
				w.wantAt("b", 2, 0)
			})
		})
	}
}

func TestNoCrashDuplicatesAMessageWithoutIDSilently(t *testing.T) {
	ports := map[string]PortPolicy{"a": retrying(3), "b": retrying(3)}
	for _, create := range []func(*testing.T, ...string) *world{newWorld, newStagingWorld} {
		for step, cut := 1, true; cut; step++ {
			synctest.Test(t, func(t *testing.T) {
				w := create(t)
				w.cutAt = step
				e, s := w.owner(ports)
				brokerOf(s).deliver("x")
				s.end()
				e.Close()
				cut = w.steps >= step
				w.cutAt = 0
				e, s = w.owner(ports)
				defer e.Close()
				brokerOf(s).redeliver("x")
				for port := range ports {
					if got := len(w.arrivals(port)); got == 0 || got-1 > w.possibleDuplicates(port) {
						t.Errorf("crash at step %d: port %s has %d messages and %d notices", step, port, got, w.possibleDuplicates(port))
					}
				}
			})
		}
	}
}

func TestOnlyTheSentPartsOfARedeliveryWithoutIDAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newStagingWorld(t)
		w.useSteps(func(l *Location) { l.Ordered = true }, splitting(","))
		w.folder.fail = func(r Request) error {
			if r.Op == OpStage && len(w.arrived["out"]) > 0 {
				return Unreachable("connection refused")
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		b := brokerOf(s)
		b.reconnect(b.deliver("a,b,c"))
		w.setDown("")
		b.redeliver("a,b,c")
		w.wantNoFates()
		w.want("after the redelivery", "out", "a", "a", "b", "c")
		w.wantAt("out", 4, 1)
	})
}

func TestEqualMessagesWithoutIDAreAllDeliveredWithoutNotice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		b := brokerOf(s)
		b.redeliver("x", "x") // an earlier consumer had only prefetched them
		b.reconnect()
		b.deliver("x")
		w.wantAt("out", 3, 0)
		b.redeliver("x") // the broker may have lost an acknowledgment
		w.wantAt("out", 4, 1)
	})
}

func TestInDoubtSuspendAppliesToARedeliveryWithoutID(t *testing.T) {
	for order, want := range map[pb.OrderItems_Order]int{pb.OrderItems_DISCARD: 1, pb.OrderItems_RESUME: 2} {
		synctest.Test(t, func(t *testing.T) {
			w := newStagingWorld(t)
			w.setDown("b")
			e, s := w.owner(map[string]PortPolicy{"a": {SuspendInDoubt: true}, "b": retrying(3)})
			defer e.Close()
			b := brokerOf(s)
			b.reconnect(b.deliver("x"))
			w.setDown("")
			key := b.offer(oncekey.New("x"), "x", false)
			time.Sleep(time.Minute)
			if !strings.Contains(w.reason(key), "in_doubt is suspend") {
				t.Fatalf("the redelivery is %v: %s", w.fate(key), w.reason(key))
			}
			w.command(e, order, "", key)
			w.wantNoFates()
			w.wantAt("a", want, 0)
			w.wantAt("b", 1, 0)
		})
	}
}

func TestRedeliveryWithoutIDToAnotherNodeOfASharedLocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedWorld(t)
		first, second := w.join("a", retrying(3)), w.join("b", retrying(3))
		w.setDown("out")
		w.setSettleFails(true)
		a := anonymousBroker{first.source, first}
		a.reconnect(a.deliver("x"))
		key := anonymousBroker{second.source, second}.offer(oncekey.New("x"), "x", false)
		time.Sleep(10 * time.Second)
		if got := w.fate(key); got != pb.Fate_UNKNOWN {
			t.Errorf("the redelivery is %v while its original is in flight", got)
		}
		w.setDown("")
		for len(w.arrivals("out")) == 0 {
			time.Sleep(time.Millisecond)
		}
		w.setSettleFails(false)
		w.wantNoFates()
		w.wantAt("out", 2, 1)
	})
}

func TestFateWithoutIDExpiresIfNoRedeliveryComes(t *testing.T) {
	for name, key := range map[string]string{"current adapter": oncekey.New("x"), "older adapter": "once:" + uuid.NewString()} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, ports := newStagingWorld(t), map[string]PortPolicy{"a": retrying(3), "b": retrying(3)}
				w.setDown("b")
				e, s := w.owner(ports)
				brokerOf(s).offer(key, "x", false)
				waitIdle()
				s.end()
				e.Close()
				e, _ = w.owner(ports)
				defer e.Close()
				time.Sleep(intake.PushedGrace - time.Minute)
				if got := w.fate(key); got != pb.Fate_INTENDED {
					t.Errorf("the fate is %v while a redelivery may still come", got)
				}
				w.wantNoFates()
			})
		})
	}
}

func TestRedeliveryAfterAnAdapterUpgradeIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		w.setSettleFails(true)
		brokerOf(s).offer("once:"+uuid.NewString(), "x", false)
		waitIdle()
		w.setSettleFails(false)
		brokerOf(s).redeliver("x", "other")
		w.wantNoFates()
		w.wantAt("out", 3, 1)
	})
}
