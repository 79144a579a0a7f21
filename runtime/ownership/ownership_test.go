package ownership

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var groups = []string{"edi", "mail", "queue"}

func (w *world) waitOwned(d time.Duration) {
	w.t.Helper()
	for end := time.Now().Add(d); ; time.Sleep(10 * time.Millisecond) {
		owned := 0
		for _, g := range groups {
			if len(w.acting(g)) == 1 {
				owned++
			}
		}
		if owned == len(groups) {
			return
		}
		if time.Now().After(end) {
			w.t.Fatalf("after %v only %d of %d groups have a node acting for them", d, owned, len(groups))
		}
	}
}

// schedule injects and repairs random faults, and checks the invariants.
func schedule(t *testing.T, seed uint64, sabotage func(*simNode)) (doubles int) {
	synctest.Test(t, func(t *testing.T) {
		version := uint32(ledger.MachineVersion)
		if sabotage != nil { // from this version on, the state machine rejects early expiries
			version = oldVersion
		}
		w := newWorldOf(t, seed, 3, version, func(n *simNode) {
			n.sabotage, n.silent = sabotage, sabotage != nil
		}, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		w.injectFaults(seed)
		doubles = w.overlaps
		if sabotage != nil {
			return
		}
		for _, n := range w.nodes {
			w.mu.Lock()
			n.cut = false
			w.mu.Unlock()
			if !n.up {
				n.start()
			}
		}
		w.elect()
		w.waitOwned(6 * ttl)
	})
	return doubles
}

// injectFaults injects and repairs random node and network faults.
func (w *world) injectFaults(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 1)) // for the faults; the world has its own
	for range 12 {
		n := w.nodes[rng.IntN(len(w.nodes))]
		switch rng.IntN(6) {
		case 0:
			if n.up {
				n.crash()
				if rng.IntN(2) == 0 {
					w.certify(n)
				}
			} else {
				n.start()
			}
		case 1, 2:
			w.mu.Lock()
			n.cut = !n.cut
			w.mu.Unlock()
		case 3:
			w.elect()
		case 4:
			w.move()
		case 5: // a long pause
			w.watch(2*ttl, groups)
		}
		w.watch(time.Duration(rng.Int64N(int64(3*ttl/2))), groups)
		if rng.IntN(2) == 0 {
			w.elect() // raft notices the fault sooner or later
		}
	}
}

// certify delivers the proof of a dead node's guardian to the leader, if there is one.
func (w *world) certify(dead *simNode) {
	w.mu.Lock()
	l := w.leader
	w.mu.Unlock()
	if l < 0 || !w.nodes[l].up {
		return
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), ttl)
	defer cancel()
	_, _ = w.nodes[l].coord.Certify(ctx, dead.proof, "killed")
}

// move asks the owner of a random group to hand the group over.
func (w *world) move() {
	w.mu.Lock()
	l := w.leader
	w.mu.Unlock()
	if l < 0 {
		return
	}
	n := w.nodes[l]
	var m *pb.Move
	n.View(func(s *pb.State) {
		if g := s.GetGroups()[groups[0]]; g.GetOwner() != "" {
			m = &pb.Move{Group: g.GetName(), To: "*", Epoch: g.GetEpoch()}
		}
	})
	if m != nil {
		_, _ = n.Apply(w.t.Context(), &pb.Command{Kind: &pb.Command_Move{Move: m}})
	}
}

func TestSingleOwnerUnderRandomFaults(t *testing.T) {
	seeds := testsize.Pick(t, 40, 300)
	for seed := range uint64(seeds) {
		if doubles := schedule(t, seed, nil); doubles > 0 {
			t.Fatalf("seed %d: two nodes acted for one group at %d moments", seed, doubles)
		}
	}
}

// The checker must find a violation if the mechanism is switched off.
func TestCheckerDetectsEarlyExpiry(t *testing.T) {
	for seed := range uint64(40) {
		impatient := func(n *simNode) { n.coord.cfg.TTL = ttl / 3 }
		if schedule(t, seed, impatient) > 0 {
			return
		}
	}
	t.Error("leaders that do not wait out leases went unnoticed: the checker proves nothing")
}

func TestCheckerDetectsLeaseMeasuredFromResponse(t *testing.T) {
	for seed := range uint64(40) {
		careless := func(n *simNode) { n.holder.cfg.TTL = ttl * 2 }
		if schedule(t, seed, careless) > 0 {
			return
		}
	}
	t.Error("nodes that overrate their leases went unnoticed: the checker proves nothing")
}

func TestMoveDoesNotWaitForLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		from := w.acting(groups[0])[0]
		w.move()
		began := time.Now()
		for {
			if who := w.acting(groups[0]); len(who) == 1 && who[0] != from {
				break
			}
			if time.Since(began) > ttl/2 {
				t.Fatalf("still with %v after half a lease", w.acting(groups[0]))
			}
			time.Sleep(time.Millisecond)
		}
	})
}

func TestQuorumLossStopsWorkUntilRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		w.nodes[0].crash()
		w.nodes[1].crash()
		w.elect()
		time.Sleep(2 * ttl)
		for _, g := range groups {
			if who := w.acting(g); len(who) > 0 {
				t.Errorf("%v acts for %s without a majority", who, g)
			}
		}
		w.nodes[0].start()
		w.elect()
		w.waitOwned(5 * ttl)
	})
}

func TestCleanShutdownReleasesAllGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 3, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.nodes[(w.leader+1)%3]
		n.leave()
		time.Sleep(ttl / 2)
		synctest.Wait()
		for _, g := range groups {
			if who := w.acting(g); len(who) != 1 || who[0] == n.name {
				t.Errorf("%s: %v act half a lease after %s shut down cleanly", g, who, n.name)
			}
		}
		w.nodes[w.leader].View(func(s *pb.State) {
			for _, session := range s.GetSessions() {
				if session.GetNode() == n.name && !session.GetLeft() {
					t.Errorf("%s did not leave", session.GetIncarnation())
				}
			}
		})
	})
}

// If stopping nodes handed groups to each other, or the leader assigned the groups to them
// again, the groups would circulate until the last node gives up.
func TestFullClusterShutdownConverges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 12, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		leader, before := w.nodes[w.leader], map[string]uint64{}
		leader.View(func(s *pb.State) {
			for name, g := range s.GetGroups() {
				before[name] = g.GetEpoch()
			}
		})
		for _, n := range w.nodes {
			n.leave()
		}
		time.Sleep(ttl)
		leader.View(func(s *pb.State) {
			for name, g := range s.GetGroups() {
				if turns := g.GetEpoch() - before[name]; g.GetOwner() != "" || turns > uint64(len(w.nodes)) {
					t.Errorf("%s is with %q after %d changes of owner: %s", name, g.GetOwner(), turns, g.GetReason())
				}
			}
			for _, session := range s.GetSessions() {
				if !session.GetLeft() {
					t.Errorf("%s did not leave", session.GetIncarnation())
				}
			}
		})
	})
}

// followerOwning returns a node that owns the group and does not lead. If necessary, it
// moves the group.
func (w *world) followerOwning(group string) *simNode {
	w.t.Helper()
	for range 100 {
		who := w.acting(group)
		for _, n := range w.nodes {
			if len(who) == 1 && n.name == who[0] && n.id != w.leader {
				return n
			}
		}
		w.move()
		time.Sleep(ttl / 2)
	}
	w.t.Fatalf("no follower became the owner of %s", group)
	return nil
}

// wantTakeover waits until a node other than from is the only one that acts.
func (w *world) wantTakeover(group, from string, within time.Duration) {
	w.t.Helper()
	for began := time.Now(); ; time.Sleep(time.Millisecond) {
		if who := w.acting(group); len(who) == 1 && who[0] != from {
			return
		}
		if time.Since(began) > within {
			w.t.Fatalf("%s: still with %v after %v", group, w.acting(group), within)
		}
	}
}

func TestCertifiedDeathSkipsLeaseWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 4, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		n.crash()
		w.certify(n)
		w.wantTakeover(groups[0], n.name, ttl/4)
	})
}

func TestTakeoverWithoutProofWaitsForLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 4, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		n.crash()
		n.proof = []byte("somebody else's")
		w.certify(n)
		for began := time.Now(); time.Since(began) < ttl*3/4; time.Sleep(time.Millisecond) {
			if who := w.acting(groups[0]); len(who) > 0 {
				t.Fatalf("%v acts %v after an unproven death", who, time.Since(began))
			}
		}
		w.wantTakeover(groups[0], n.name, ttl)
	})
}

func TestFailedGroupFailsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 5, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		n.works[groups[0]].failed <- "its handler ended twice"
		w.wantTakeover(groups[0], n.name, ttl/2)
		w.nodes[w.leader].View(func(s *pb.State) {
			g := s.GetGroups()[groups[0]]
			if len(g.GetFailures()) != 1 || g.GetFailures()[0].GetNode() != n.name || g.GetLastCause() != "failure" {
				t.Errorf("group %v", g)
			}
		})
	})
}

// A process that is blocked in the kernel cannot be killed. Its group stays on the node while
// the process may still act, and moves once it has exited. The node's lease and its other groups
// are not affected.
func TestStuckWorkDelaysRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 6, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		stubborn := func(is bool) {
			w.mu.Lock()
			defer w.mu.Unlock()
			n.works[groups[0]].unkillable = is
		}
		stubborn(true)
		w.move()
		for began := time.Now(); time.Since(began) < 10*ttl; time.Sleep(ttl / 100) {
			if who := w.acting(groups[0]); !slices.Equal(who, []string{n.name}) {
				t.Fatalf("%v act for %s, want %s alone until its work has ended", who, groups[0], n.name)
			}
			if n.gaveUp != nil || !n.holder.Lease().Valid() {
				t.Fatalf("gave up: %v, lease valid: %v", n.gaveUp, n.holder.Lease().Valid())
			}
		}
		stubborn(false)
		w.wantTakeover(groups[0], n.name, ttl)
		if w.overlaps > 0 {
			t.Errorf("two nodes acted at %d moments", w.overlaps)
		}
	})
}

// A node that shuts down without a quorum cannot release its groups, so the other nodes just
// wait for its lease to expire.
func TestShutdownWithoutQuorumEndsAtLeaseExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		w.nodes[0].crash()
		w.nodes[1].crash()
		w.elect()
		n := w.nodes[2]
		began := time.Now()
		n.leave()
		<-n.gone
		if took := time.Since(began); took > 2*ttl {
			t.Errorf("it took %v to stop, want no more than its lease lasts (%v)", took, ttl)
		}
	})
}
