package exchange

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// member is one node's exchange for a shared location, with its handler.
type member struct {
	*source
	name string

	mu       sync.Mutex
	verdicts []*adapterpb.Settle
	// replica, if not nil, is what the node sees until its next commit.
	replica *pb.State
}

func newSharedWorld(t *testing.T, items ...string) *world {
	w := newWorld(t, items...)
	w.mustApply(&pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{
		Version: 2, Locations: map[string]string{"in": ledger.Shared}, Sources: map[string]*pb.Source{"in": {Identity: "source"}},
	}}})
	return w
}

func (w *world) mustApply(c *pb.Command) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.apply(c); err != nil {
		w.t.Fatal(err)
	}
}

// join starts a node that sends to the port "out". edit may change its configuration.
func (w *world) join(name string, policy PortPolicy, edit ...func(*Config)) *member {
	w.mustApply(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: &pb.Session{Incarnation: name, Node: name, Machine: ledger.MachineVersion}}}})
	m := &member{name: name}
	w.mu.Lock()
	w.node = name
	_, m.source = w.start(ownership.Tenure{Incarnation: name}, map[string]PortPolicy{"out": policy}, func(cfg *Config) {
		cfg.Locations[0].Shared = true
		cfg.View = func(view func(*pb.State)) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if m.replica != nil {
				view(m.replica)
			} else {
				view(w.machine.State())
			}
		}
		cfg.AllFates = func(record string) iter.Seq2[string, *pb.Fate] {
			w.mu.Lock()
			defer w.mu.Unlock()
			return maps.All(maps.Clone(w.machine.State().GetLocations()[record].GetFates()))
		}
		cfg.Propose = func(ctx context.Context, c *pb.Command) error {
			err := w.propose(ctx, c)
			w.mu.Lock()
			defer w.mu.Unlock()
			m.replica = nil
			return err
		}
		for _, e := range edit {
			e(cfg)
		}
	})
	w.mu.Unlock()
	m.e.Attach(m, []string{"in"})
	w.t.Cleanup(m.e.Close)
	return m
}

// Send records the verdicts for the handler.
func (m *member) Send(ctx context.Context, to *adapterpb.ToAdapter) error {
	if s := to.GetSettle(); s != nil {
		m.mu.Lock()
		m.verdicts = append(m.verdicts, s)
		m.mu.Unlock()
	}
	m.w.mu.Lock()
	var answer *adapterpb.FromAdapter
	switch k := to.GetKind().(type) {
	case *adapterpb.ToAdapter_Take:
		answer = m.take(k.Take.GetKey())
	case *adapterpb.ToAdapter_Settle:
		if ctx.Err() == nil && k.Settle.GetAnswer() == nil {
			answer = m.settle(k.Settle.GetKey(), k.Settle.GetVerdict())
		}
	case *adapterpb.ToAdapter_Recall:
		answer = m.recall(k.Recall.GetKey())
	}
	m.w.mu.Unlock()
	if answer == nil {
		return nil
	}
	go func() {
		if answer.GetOffer() != nil { // an adapter confirms a recall before it offers the item
			recalled := &adapterpb.Recalled{Location: "in", Key: to.GetRecall().GetKey()}
			m.e.Handle(m, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Recalled{Recalled: recalled}})
		}
		m.e.Handle(m, answer)
	}()
	return nil
}

func (m *member) list()            { m.listFor(m) }
func (m *member) offer(key string) { m.e.Handle(m, offerOf(key, 3)) }

func (m *member) request(key string, fingerprint uint64) {
	m.e.Handle(m, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
		Location: "in", TimeoutMs: 10_000,
		Item:    &adapterpb.Item{Key: key, Size: 1, Request: &adapterpb.Request{Fingerprint: fingerprint, RememberMs: time.Hour.Milliseconds()}},
		Content: &adapterpb.Content{Parts: []*adapterpb.Part{{Size: 1, Content: &adapterpb.Part_Inline{Inline: []byte("x")}}}},
	}}})
}

func (m *member) told() []*adapterpb.Settle {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.verdicts)
}

func (m *member) wantVerdicts(want ...adapterpb.Verdict) {
	m.w.t.Helper()
	var got []adapterpb.Verdict
	for _, s := range m.told() {
		got = append(got, s.GetVerdict())
	}
	if !slices.Equal(got, want) {
		m.w.t.Fatalf("node %s gave the verdicts %v, want %v", m.name, got, want)
	}
}

func (m *member) die() {
	m.end()
	m.e.Close()
	m.w.mustApply(&pb.Command{Kind: &pb.Command_Expire{Expire: &pb.Expire{Incarnation: m.name}}})
}

func (w *world) wantArrivals(n int) {
	w.t.Helper()
	if got := w.arrivals("out"); len(got) != n {
		w.t.Fatalf("%d messages arrived, want %d", len(got), n)
	}
}

func (w *world) wantEmptyLedger(when string) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.machine.State(); len(s.GetLocks())+len(s.GetLocations()) > 0 {
		w.t.Errorf("%s: the ledger still has locks %v and fates %v", when, s.GetLocks(), s.GetLocations())
	}
}

func (w *world) setFail(fail func(string, *Message) error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail = fail
}

func portIsDown(string, *Message) error { return Unreachable("down") }

// Two nodes see the same items. At every step in turn, one of them is cut off; the step fails even
// if it is the other node's.
func TestSharedItemsArriveOnceWhereverANodeIsCutOff(t *testing.T) {
	t.Parallel()
	for _, pushed := range []bool{false, true} {
		for step, reached := 1, true; reached; step++ {
			synctest.Test(t, func(t *testing.T) {
				w := newSharedWorld(t, "x", "y")
				a, b := w.join("a", retrying(3)), w.join("b", retrying(3))
				show := func(m *member, keys ...string) {
					if !pushed {
						m.list()
						return
					}
					for _, key := range keys {
						w.mu.Lock()
						_, there := w.items[key]
						w.mu.Unlock()
						if there {
							m.offer(key)
						}
					}
				}
				w.mu.Lock()
				w.cutAt, w.cut, w.latency = step, a.e.cancel, time.Millisecond
				w.mu.Unlock()
				show(a, "x")
				time.Sleep(time.Millisecond / 2)
				show(b, "y", "x")
				time.Sleep(10 * time.Second)
				w.mu.Lock()
				reached, w.cutAt = w.steps >= step, 0
				w.mu.Unlock()
				a.die()
				b.end() // the cut may have swallowed a reply to b, so its handler restarts
				waitIdle()
				b = &member{name: "b", source: &source{w: w, e: b.e, done: make(chan struct{})}}
				b.e.Attach(b, []string{"in"})
				for range 15 {
					show(b, "x", "y")
					time.Sleep(10 * time.Second)
				}
				when := fmt.Sprintf("pushed %v, cut at step %d", pushed, step)
				w.arrivedOnce(when, "out")
				if w.fenced.Load() {
					t.Errorf("%s: a live node was fenced", when)
				}
				if !reached && step < 10 {
					t.Errorf("%s: too few steps", when)
				}
			})
		}
	}
}

func TestAnOfferWaitsForTheNodeThatHasTheItem(t *testing.T) {
	for _, dies := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newSharedWorld(t, "x")
			port := &limitedPort{world: w, turn: make(chan struct{}, 1)}
			a, b := w.join("a", retrying(3)), w.join("b", retrying(3), func(cfg *Config) { cfg.BatchCaller = singleCaller{port} })
			w.setFail(portIsDown)
			a.offer("x")
			waitIdle()
			w.mu.Lock()
			b.replica = &pb.State{Holders: w.machine.State().GetHolders(), Deployments: w.machine.State().GetDeployments()} // without a's lock
			w.mu.Unlock()
			b.offer("x")
			time.Sleep(3 * time.Minute)
			b.wantVerdicts()
			if port.sent.Load() > 0 {
				t.Fatal("both nodes are sending the message")
			}
			if dies {
				a.die()
			}
			w.setFail(nil)
			time.Sleep(5 * time.Minute)
			w.wantArrivals(1)
			b.wantVerdicts(adapterpb.Verdict_VERDICT_DELIVERED)
			w.wantEmptyLedger("after the grace period")
		})
	}
}

// Another node may deliver and forget an item while its offer waits here.
func TestAStaleOfferIsReturnedToTheBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedWorld(t, "x")
		a, b := w.join("a", retrying(3)), w.join("b", retrying(3))
		b.e.Hold("in", "busy")
		stale := offerOf("x", 1)
		stale.GetOffer().Content = &adapterpb.Content{Parts: []*adapterpb.Part{{Size: 1, Content: &adapterpb.Part_Inline{Inline: []byte("x")}}}}
		b.e.Handle(b, stale)
		a.offer("x")
		time.Sleep(3 * intake.SettledGrace)
		w.wantEmptyLedger("after the grace period")
		b.e.Hold("in", "")
		time.Sleep(intake.TickInterval + time.Second)
		w.wantArrivals(1)
		b.wantVerdicts(adapterpb.Verdict_VERDICT_RETRY)
	})
}

func TestARequestRepeatedAtAnotherNodeGetsTheFirstAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedWorld(t)
		a, b, c := w.join("a", retrying(3)), w.join("b", retrying(3)), w.join("c", retrying(3))
		a.request("k", 7)
		b.request("k", 7)
		time.Sleep(time.Second)
		a.die()
		b.die()
		time.Sleep(30 * time.Minute)
		c.request("k", 7)
		time.Sleep(time.Second)
		w.wantArrivals(1)
		for _, m := range []*member{a, b, c} {
			m.wantVerdicts(adapterpb.Verdict_VERDICT_DELIVERED)
			if got := m.told()[0].GetAnswer().GetMessageId(); got != w.arrivals("out")[0] {
				t.Errorf("node %s answered with message %q", m.name, got)
			}
		}
		c.request("k", 8)
		time.Sleep(time.Second)
		if got := c.told()[1].GetAnswer().GetFingerprint(); got != 7 {
			t.Errorf("a different request with the key was answered with fingerprint %d", got)
		}
		time.Sleep(35 * time.Minute)
		w.wantArrivals(1)
		w.wantEmptyLedger("after the key has expired")
	})
}

func TestAnotherNodeRecallsADeadNodesSuspendedItem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedWorld(t, "x")
		a, b := w.join("a", retrying(0)), w.join("b", retrying(0))
		w.setFail(func(string, *Message) error { return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no"} })
		a.offer("x")
		waitIdle()
		a.wantVerdicts(adapterpb.Verdict_VERDICT_SUSPENDED)
		a.die()
		w.setFail(nil)
		w.command(b.e, pb.OrderItems_RESUME, "", "x")
		time.Sleep(2 * intake.TickInterval)
		w.wantArrivals(1)
		b.wantVerdicts(adapterpb.Verdict_VERDICT_DELIVERED)
	})
}

func TestADiscardedItemThatIsSubmittedAgainAtAnotherNodeIsNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedWorld(t, "x")
		w.noRecall, w.latency = true, time.Millisecond
		a, b := w.join("a", retrying(0)), w.join("b", retrying(0))
		w.setFail(func(string, *Message) error { return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no"} })
		a.offer("x")
		waitIdle()
		w.setFail(nil)
		w.commandWithoutRefresh(pb.OrderItems_DISCARD, "", "x")
		b.offer("x")
		time.Sleep(3 * intake.TickInterval)
		w.wantArrivals(1)
		b.wantVerdicts(adapterpb.Verdict_VERDICT_DELIVERED)
	})
}

func TestTheLocksOfAKilledExchangeAreReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedWorld(t, "x")
		a, b := w.join("a", retrying(3)), w.join("b", retrying(3))
		w.setFail(portIsDown)
		a.offer("x")
		waitIdle()
		b.offer("x")
		a.e.Close() // its lease lapsed, but its session continues
		w.setFail(nil)
		w.join("a", retrying(3))
		time.Sleep(2 * commit.UnusedLockInterval)
		w.wantArrivals(1)
		b.wantVerdicts(adapterpb.Verdict_VERDICT_DELIVERED)
	})
}

// limitedPort is a node's own instance of a port that takes 10 messages per second.
type limitedPort struct {
	*world
	turn chan struct{}
	sent atomic.Int64
}

func (p *limitedPort) Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error) {
	p.turn <- struct{}{}
	defer func() { <-p.turn }()
	time.Sleep(100 * time.Millisecond)
	p.sent.Add(1)
	return p.world.Call(ctx, t, r)
}

func TestThreeNodesShareTheLoadEvenly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const items = 300
		w := newSharedWorld(t)
		w.latency = 2 * time.Millisecond
		for i := range items {
			w.items[fmt.Sprint("item-", i)] = "content"
		}
		var ports []*limitedPort
		for _, name := range []string{"a", "b", "c"} {
			port := &limitedPort{world: w, turn: make(chan struct{}, 1)}
			ports = append(ports, port)
			w.join(name, retrying(3), func(cfg *Config) { cfg.BatchCaller = singleCaller{port} }).list()
		}
		time.Sleep(11 * time.Second) // one node would need 30 s
		synctest.Wait()
		w.wantArrivals(items)
		for i, p := range ports {
			if sent := p.sent.Load(); sent < items/3*95/100 {
				t.Errorf("node %d sent only %d of %d messages", i, sent, items)
			}
		}
	})
}

func TestAnotherNodeRecallsAResumedItemWhileItsKeepersHandlerIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedWorld(t, "x")
		a, b := w.join("a", retrying(0)), w.join("b", retrying(0))
		w.setFail(func(string, *Message) error { return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no"} })
		a.offer("x")
		waitIdle()
		a.end()
		a.e.Attach(unresponsive{a}, []string{"in"})
		w.setFail(nil)
		w.command(b.e, pb.OrderItems_RESUME, "", "x")
		time.Sleep(fullScanInterval / 2)
		w.wantArrivals(0)
		time.Sleep(3 * fullScanInterval)
		w.wantArrivals(1)
		b.wantVerdicts(adapterpb.Verdict_VERDICT_DELIVERED)
	})
}

// unresponsive is a handler that ignores all messages.
type unresponsive struct{ Link }

func (unresponsive) Send(context.Context, *adapterpb.ToAdapter) error { return nil }

func TestARequestThatWaitsForItsLockIsRefusedByItsSerial(t *testing.T) {
	for _, c := range []struct{ locking, drain bool }{{false, false}, {false, true}, {true, true}} {
		synctest.Test(t, func(t *testing.T) {
			w := newSharedWorld(t)
			a, b := w.join("a", retrying(3)), w.join("b", retrying(3))
			w.mu.Lock()
			w.latency = 500 * time.Millisecond
			w.mu.Unlock()
			if !c.locking {
				w.setFail(portIsDown)
				a.request("k", 7)
				time.Sleep(time.Second)
			}
			b.e.Handle(b, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
				Location: "in", TimeoutMs: 500, Item: &adapterpb.Item{Key: "k", Request: &adapterpb.Request{Fingerprint: 7, Serial: 9}},
			}}})
			if c.drain {
				b.e.StopIntake([]string{"in"})
				synctest.Wait()
				b.wantVerdicts(adapterpb.Verdict_VERDICT_RETRY)
			}
			time.Sleep(3 * time.Second)
			b.wantVerdicts(adapterpb.Verdict_VERDICT_RETRY)
			if got := b.told()[0].GetAnswer().GetSerial(); got != 9 {
				t.Errorf("%+v: the answer has serial %d", c, got)
			}
			w.wantArrivals(0)
		})
	}
}
