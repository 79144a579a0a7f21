package addresses

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/floatingip"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var oneAddress = []config.Address{{IP: "192.0.2.50"}}

// world is the real state machine and two nodes whose kernels expire addresses as late as they may.
type world struct {
	t    *testing.T
	a, b *node

	mu       sync.Mutex
	machine  *ledger.Machine
	watchers []chan struct{}
}

// node is a manager with its lease and its network interface. The world's lock guards its fields.
type node struct {
	*world
	name    string
	manager *Manager

	leaseEnd      time.Time // zero while the lease is being renewed
	ttl           time.Duration
	has           time.Time // until when
	stuck, down   bool      // removals fail; the link is down
	cutOff        bool
	stall         time.Duration // of the next renewal, before it takes effect
	announcements int
}

func inWorld(t *testing.T, test func(w *world)) {
	race.Synctest(t, func(t *testing.T) {
		w := &world{t: t, machine: ledger.NewMachine()}
		w.must(&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: ledger.MachineVersion}}})
		w.a, w.b = w.newNode("a"), w.newNode("b")
		test(w)
	})
}

func (w *world) newNode(name string) *node {
	session := &pb.Session{Node: name, Incarnation: name, Machine: ledger.MachineVersion, Certifier: ledger.Certifier([]byte(name))}
	w.must(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: session, Seen: math.MaxUint64}}})
	log := slog.New(slog.DiscardHandler)
	journal, err := floatingip.OpenJournal(w.t.TempDir(), log)
	if err != nil {
		w.t.Fatal(err)
	}
	n := &node{world: w, name: name, ttl: 1500 * time.Millisecond}
	n.manager = New(Config{Replica: w, Propose: n.propose, Incarnation: func() string { return name }, Journal: journal, Log: log})
	n.manager.locate = func(ip netip.Addr, _ string) (floatingip.Address, error) { return floatingip.Address{IP: ip}, nil }
	n.manager.open = func(floatingip.Address) device { return n }
	go n.manager.Run(w.t.Context())
	w.t.Cleanup(func() { time.Sleep(time.Minute) }) // failed removals are waited out
	return n
}

func (w *world) with(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) View(f func(*pb.State)) { w.with(func() { f(w.machine.State()) }) }

func (w *world) Changes() (<-chan struct{}, func()) {
	c := make(chan struct{}, 1)
	w.with(func() { w.watchers = append(w.watchers, c) })
	return c, func() {}
}

func (w *world) apply(c *pb.Command) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, watcher := range w.watchers {
		select {
		case watcher <- struct{}{}:
		default:
		}
	}
	return w.machine.Apply(w.machine.State().GetIndex()+1, c)
}

func (w *world) must(c *pb.Command) {
	if err := w.apply(c); err != nil {
		w.t.Fatal(err)
	}
}

func (n *node) propose(_ context.Context, c *pb.Command) (err error) {
	n.with(func() {
		if n.cutOff {
			err = errors.New("no leader")
		}
	})
	if err != nil {
		return err
	}
	return n.apply(c)
}

func (n *node) Left() (left time.Duration) {
	n.with(func() {
		if left = n.ttl; !n.leaseEnd.IsZero() {
			left = time.Until(n.leaseEnd)
		}
	})
	return left
}

func (n *node) Extended() <-chan struct{} { return nil }

func (n *node) Renew(lifetime time.Duration) error {
	var stall time.Duration
	n.with(func() { stall, n.stall = n.stall, 0 })
	time.Sleep(stall)
	n.with(func() {
		n.has = time.Now().Add(lifetime + floatingip.ExpiryDelay)
		if lifetime < time.Second {
			n.t.Errorf("lifetime %v would be rounded down to forever", lifetime)
		}
		if stall == 0 && time.Now().Before(n.a.has) && time.Now().Before(n.b.has) {
			n.t.Errorf("%s added the address while the other node has it", n.name)
		}
	})
	return nil
}

func (n *node) Remove() (err error) {
	n.with(func() {
		if err = errors.New("not permitted"); !n.stuck {
			n.has, err = time.Time{}, nil
		}
	})
	return err
}

func (n *node) CheckLink() (err error) {
	n.with(func() {
		if n.down {
			err = errors.New("link is down")
		}
	})
	return err
}

func (n *node) Announce() error { n.with(func() { n.announcements++ }); return nil }

// want starts a group with the address.
func (n *node) want() *Set {
	s := n.manager.NewSet(n.t.Context(), n.name, n, n.manager.cfg.Log)
	s.Update(oneAddress)
	synctest.Wait()
	return s
}

func (n *node) wantHas(after time.Duration, want bool) {
	n.t.Helper()
	time.Sleep(after)
	synctest.Wait()
	n.with(func() {
		if got := time.Now().Before(n.has); got != want {
			n.t.Errorf("%s has the address: got %v, want %v", n.name, got, want)
		}
	})
}

// expire lets the node's lease run out, and expires it at the earliest possible time.
func (n *node) expire() {
	n.with(func() { n.leaseEnd, n.cutOff = time.Now().Add(n.ttl), true })
	time.Sleep(n.ttl)
	n.must(&pb.Command{Kind: &pb.Command_Expire{Expire: &pb.Expire{Incarnation: n.name, WaitedMs: 60000}}})
}

func TestAddressMovesImmediatelyAfterItsRemoval(t *testing.T) {
	inWorld(t, func(w *world) {
		old := w.a.want()
		w.b.want() // a deployment has moved the address to another group, and a has not applied it yet
		w.b.wantHas(time.Minute, false)
		old.Update(nil)
		w.b.wantHas(0, true)
	})
}

func TestAddressMovesBetweenGroupsOfOneNode(t *testing.T) {
	inWorld(t, func(w *world) {
		old := w.a.want()
		w.a.want()
		w.b.want()
		old.Close()
		w.a.wantHas(0, true)
		w.b.wantHas(time.Minute, false)
	})
}

// forEachLease runs a test in which node a has the address, for each profile's TTL and at each phase of
// the address's renewals.
func forEachLease(t *testing.T, test func(w *world)) {
	for _, ttl := range []time.Duration{1200 * time.Millisecond, 1500 * time.Millisecond, 8 * time.Second} {
		for phase := time.Duration(0); phase < renewInterval; phase += 40 * time.Millisecond {
			inWorld(t, func(w *world) {
				w.with(func() { w.a.ttl = ttl })
				w.a.want()
				time.Sleep(phase)
				test(w)
			})
		}
	}
}

func TestSuccessorWaitsOutAnExpiredNode(t *testing.T) {
	forEachLease(t, func(w *world) {
		w.a.expire()
		w.b.want()
		w.b.wantHas(floatingip.ExpiryDelay, true)
	})
}

// Listeners stop an eighth of the TTL before the lease ends.
func TestLifetimeEndsBetweenTheListenersAndTheLease(t *testing.T) {
	forEachLease(t, func(w *world) {
		w.a.expire()
		w.with(func() {
			if early := w.a.leaseEnd.Sub(w.a.has.Add(-floatingip.ExpiryDelay)); early < 0 || early > w.a.ttl/8 {
				t.Errorf("the lifetime ends %v before a lease of %v", early, w.a.ttl)
			}
		})
	})
}

func TestLapsedAddressIsAnnouncedAgain(t *testing.T) {
	inWorld(t, func(w *world) {
		w.a.want()
		time.Sleep(time.Minute)
		w.with(func() { w.a.leaseEnd = time.Now() })
		w.a.wantHas(floatingip.MaxLifetime, false)
		w.with(func() { w.a.leaseEnd, w.a.announcements = time.Time{}, 0 })
		w.a.wantHas(time.Second, true)
		w.with(func() {
			if w.a.announcements < 3 {
				t.Errorf("got %d announcements in the first second, want at least 3", w.a.announcements)
			}
		})
	})
}

func TestElectionDoesNotAddToTheWait(t *testing.T) {
	inWorld(t, func(w *world) {
		w.a.want()
		w.b.want()
		time.Sleep(time.Minute)
		w.must(&pb.Command{Kind: &pb.Command_Grant{Grant: &pb.Grant{Incarnations: []string{"a"}, LeaseMs: 1500}}})
		expire := &pb.Expire{Incarnation: "a", WaitedMs: 1650}
		w.with(func() {
			w.a.leaseEnd, w.a.cutOff = time.Now().Add(w.a.ttl), true
			expire.Granted = w.machine.State().GetIndex()
		})
		time.Sleep(time.Second + 1650*time.Millisecond)
		w.must(&pb.Command{Kind: &pb.Command_Expire{Expire: expire}})
		w.b.wantHas(250*time.Millisecond, true)
	})
}

func TestFailedRemovalIsWaitedOut(t *testing.T) {
	for _, leaves := range []bool{false, true} {
		inWorld(t, func(w *world) {
			w.with(func() { w.a.ttl, w.a.stuck = 8*time.Second, true })
			old := w.a.want()
			w.b.want()
			old.Close()
			if leaves {
				w.must(&pb.Command{Kind: &pb.Command_Leave{Leave: &pb.Leave{Incarnation: "a"}}})
			}
			w.b.wantHas(floatingip.MaxLifetime+floatingip.ExpiryDelay, true)
		})
	}
}

func TestProofOfDeathEndsTheClaim(t *testing.T) {
	inWorld(t, func(w *world) {
		old := w.a.want()
		w.b.want()
		w.with(func() { w.a.cutOff = true })
		old.Close()
		w.b.wantHas(time.Minute, false)
		w.must(&pb.Command{Kind: &pb.Command_Expire{Expire: &pb.Expire{Incarnation: "a", Proof: []byte("a")}}})
		w.b.wantHas(0, true)
	})
}

func TestDelayedReleaseDoesNotEndALaterClaim(t *testing.T) {
	inWorld(t, func(w *world) {
		old := w.a.want()
		release := map[string]uint64{}
		w.View(func(s *pb.State) { release[oneAddress[0].IP] = s.GetAddresses()[oneAddress[0].IP].GetIndex() })
		w.a.want()
		old.Close()
		synctest.Wait()
		w.must(&pb.Command{Kind: &pb.Command_SetAddresses{SetAddresses: &pb.SetAddresses{Release: release}}})
		w.b.want()
		w.b.wantHas(time.Minute, false)
	})
}

func TestLateRenewalIsUndoneWithoutAnnouncement(t *testing.T) {
	inWorld(t, func(w *world) {
		w.with(func() { w.a.stall = 10 * time.Second })
		w.a.want()
		w.a.expire()
		w.a.wantHas(10*time.Second-w.a.ttl, false)
		if w.a.announcements > 0 {
			t.Error("the address was announced without a lease")
		}
	})
}

func TestAnnouncementsContinueAndLinkFailureIsReported(t *testing.T) {
	inWorld(t, func(w *world) {
		s := w.a.want()
		time.Sleep(time.Minute)
		w.with(func() { w.a.announcements = 0 })
		time.Sleep(2 * announceInterval)
		w.with(func() {
			if w.a.down = true; w.a.announcements == 0 {
				t.Error("the announcements have stopped")
			}
		})
		w.a.wantHas(4*time.Second, false)
		if got, want := s.Failure(3*time.Second), "address 192.0.2.50: link is down"; got != want {
			t.Errorf("got failure %q, want %q", got, want)
		}
		w.with(func() { w.a.down = false })
		w.a.wantHas(renewInterval, true)
		if got := s.Failure(0); got != "" {
			t.Errorf("got failure %q after the link came back", got)
		}
	})
}
