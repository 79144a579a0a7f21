package ownership

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// oldVersion is the last ledger version without a profile. Until all nodes are upgraded, a node
// whose profile differs from the leader's is rejected.
const oldVersion = ledger.VersionOfSettings - 1

// slow gives the last node a much longer lease than the others, as another cluster.profile
// does.
func slow(n *simNode) {
	if n.id == 2 {
		n.ttl = 5 * ttl
	}
}

// mixedProfiles runs a schedule of faults in a cluster whose nodes have different TTLs.
func mixedProfiles(t *testing.T, seed uint64, setUp func(*simNode)) (doubles int) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldOf(t, seed, 3, oldVersion, setUp, groups...)
		defer w.close()
		w.watch(4*ttl, groups)
		w.injectFaults(seed)
		doubles = w.overlaps
	})
	return doubles
}

func TestMixedProfilesNeverOverlap(t *testing.T) {
	seeds := testsize.Pick(t, 40, uint64(200))
	for seed := range seeds {
		if doubles := mixedProfiles(t, seed, slow); doubles > 0 {
			t.Fatalf("seed %d: two nodes acted for one group at %d moments", seed, doubles)
		}
	}
}

// The checker must find a violation if the leader does not learn the nodes' TTLs.
func TestCheckerDetectsUnreportedProfiles(t *testing.T) {
	for seed := range uint64(40) {
		if mixedProfiles(t, seed, func(n *simNode) { slow(n); n.silent = true }) > 0 {
			return
		}
	}
	t.Error("nodes of two profiles went unnoticed: the checker proves nothing")
}

// leadBy makes the given node the leader.
func (w *world) leadBy(n *simNode) {
	w.t.Helper()
	for range 100 {
		if w.elect(); w.leader == n.id {
			return
		}
	}
	w.t.Fatalf("%s is never elected", n.name)
}

func TestNodeWithDifferentProfileGetsNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldOf(t, 12, 3, oldVersion, slow, groups...)
		defer w.close()
		w.leadBy(w.nodes[0])
		odd := w.nodes[2]
		time.Sleep(30 * ttl)
		err := odd.holder.Unfit()
		if !errors.Is(err, ErrUnfit) || !strings.Contains(err.Error(), "is 5s") || !strings.Contains(err.Error(), "is 1s") {
			t.Errorf("Unfit = %v, want an error that names both TTLs", err)
		}
		if odd.holder.Lease().Valid() {
			t.Error("it has a lease")
		}
		odd.View(func(s *pb.State) {
			if n := len(s.GetNodes()[odd.name].GetExpiredAtMs()); n > 1 {
				t.Errorf("it came back and expired again %d times", n)
			}
		})
		w.waitOwned(ttl)

		w.leadBy(odd) // as in the last step of a change of the cluster's profile
		time.Sleep(10 * ttl)
		if err := odd.holder.Unfit(); err != nil || !odd.holder.Lease().Valid() {
			t.Errorf("under a leader of its own profile it is still refused: %v", err)
		}
		if w.nodes[0].holder.Unfit() == nil {
			t.Error("the former leader's profile now differs, but it is not unfit")
		}
	})
}

func TestStalledReplicaLosesGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 13, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		w.mu.Lock()
		n.stalled = true
		w.mu.Unlock()
		w.watch(3*ttl, groups)
		if who := w.acting(groups[0]); len(who) != 1 || who[0] != n.name {
			t.Errorf("%v act after three TTLs: a short pause costs a change of owner", who)
		}
		w.wantTakeover(groups[0], n.name, 4*ttl)
		if err := n.holder.Unfit(); !errors.Is(err, ErrUnfit) || !strings.Contains(err.Error(), "is behind") {
			t.Errorf("Unfit = %v, want an error that the replica is behind", err)
		}
		w.mu.Lock()
		n.stalled = false
		w.mu.Unlock()
		w.watch(3*ttl, groups)
		if err := n.holder.Unfit(); err != nil || !n.holder.Lease().Valid() {
			t.Errorf("Unfit = %v after catching up", err)
		}
		if w.overlaps > 0 {
			t.Errorf("two nodes acted at %d moments", w.overlaps)
		}
	})
}

// On a busy machine, every renewal is late. A lease must only be lost if renewals fail.
func TestSlowRenewalsKeepLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 14, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		w.mu.Lock()
		n.late = ttl / 2
		w.mu.Unlock()
		w.watch(10*ttl, groups)
		if who := w.acting(groups[0]); len(who) != 1 || who[0] != n.name || n.holder.Counts().Lost > 0 {
			t.Errorf("%v act, and %s has lost its lease %d times", who, n.name, n.holder.Counts().Lost)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		if n.left < ttl*3/8 {
			t.Errorf("%v are left after a renewal: nothing would ever start here", n.left)
		}
	})
}

// corrupt modifies the replica, as a memory error or a bug would.
func (n *simNode) corrupt() {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	n.machine.State().Groups[groups[1]].Pinned = "node-x"
}

func TestDivergedReplicaStopsActing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 14, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		w.watch(20*ttl, groups)
		for _, n := range w.nodes {
			if err := n.holder.Unfit(); err != nil {
				t.Fatalf("%s is refused, although no replica differs: %v", n.name, err)
			}
		}
		n := w.followerOwning(groups[0])
		n.corrupt()
		w.wantTakeover(groups[0], n.name, 5*ttl)
		if err := n.holder.Unfit(); !errors.Is(err, ErrDiverged) || !strings.Contains(err.Error(), "mv raft") {
			t.Errorf("Unfit = %v, want ErrDiverged with a remedy", err)
		}
		for range 10 { // for different leaders
			w.elect()
			w.watch(2*ttl, groups)
			if n.holder.Lease().Valid() {
				t.Fatal("it has a lease again")
			}
		}
	})
}

func TestDivergedLeaderRejectsItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 15, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		odd := w.nodes[w.leader]
		odd.corrupt()
		w.watch(5*ttl, groups)
		for _, n := range w.nodes {
			if err := n.holder.Unfit(); errors.Is(err, ErrDiverged) != (n == odd) {
				t.Errorf("%s reports %v; %s is the leader and has diverged", n.name, err, odd.name)
			}
		}
	})
}

// While the third node is down, the leader rejects the intact replica. The next leader does not
// know about that.
func TestTwoIntactReplicasOutvoteCorruptLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 16, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		odd, first, second := w.nodes[0], w.nodes[1], w.nodes[2]
		w.leadBy(odd)
		cut := func(on bool) {
			w.mu.Lock()
			defer w.mu.Unlock()
			second.cut = on
		}
		cut(true)
		w.watch(4*ttl, groups)
		odd.corrupt()
		w.watch(5*ttl, groups)
		if err := first.holder.Unfit(); !errors.Is(err, ErrDiverged) || !strings.Contains(err.Error(), "start them first") {
			t.Fatalf("in a tie, the follower got %v", err)
		}
		w.leadBy(odd)
		cut(false)
		w.watch(10*ttl, groups)
		for _, n := range w.nodes {
			if err := n.holder.Unfit(); errors.Is(err, ErrDiverged) != (n == odd) || n.holder.Lease().Valid() == (n == odd) {
				t.Errorf("%s reports %v, lease valid: %v; only the replica of %s differs", n.name, err, n.holder.Lease().Valid(), odd.name)
			}
		}
		if w.overlaps > 0 {
			t.Errorf("two nodes acted at %d moments", w.overlaps)
		}
	})
}

func TestRejectedLeaderCannotConfirmItself(t *testing.T) {
	s := &pb.State{Nodes: map[string]*pb.Node{"a": {}}}
	own := ledger.Digest{Index: 7, Sum: 1}
	var check replicaCheck
	check.begin(0, own)
	if check.recheck(s, LeaseRequest{Recheck: "a", Digest: own}) {
		t.Error("confirmed, although no other replica agrees")
	}
}

func TestReplicaVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		live int
		sums map[string]uint64 // a is the leader
		odd  string            // the rejected nodes
	}{
		"all the same":             {3, map[string]uint64{"a": 1, "b": 1, "c": 1}, ""},
		"one of three":             {3, map[string]uint64{"a": 1, "b": 2, "c": 1}, "b"},
		"the leader":               {3, map[string]uint64{"a": 1, "b": 2, "c": 2}, "a"},
		"no majority":              {2, map[string]uint64{"a": 1, "b": 2}, "b"},
		"all others":               {3, map[string]uint64{"a": 1, "b": 2, "c": 3}, "bc"},
		"one has not reported yet": {3, map[string]uint64{"a": 1, "b": 2}, ""},
	} {
		s := &pb.State{Sessions: map[string]*pb.Session{}}
		for _, id := range []string{"a", "b", "c"}[:c.live] {
			s.Sessions[id] = &pb.Session{Incarnation: id}
		}
		var now replicaCheck
		now.begin(0, ledger.Digest{Index: 7, Sum: c.sums["a"]})
		odd := ""
		for _, round := range []string{"first", "second"} {
			for _, id := range []string{"a", "b", "c"} {
				sum, ok := c.sums[id]
				if !ok {
					continue
				}
				err := now.verdict(s, LeaseRequest{Incarnation: id, Digest: ledger.Digest{Index: 7, Sum: sum}})
				if err != nil && round == "second" {
					odd += id
				}
				if err != nil && !strings.Contains(c.odd, id) {
					t.Errorf("%s: %s is refused in the %s round", name, id, round)
				}
			}
		}
		if odd != c.odd {
			t.Errorf("%s: refused are %q, want %q", name, odd, c.odd)
		}
	}
}

// The two other nodes of three are never up at the same time.
func TestLeaderIsOutvotedBySequentialRejections(t *testing.T) {
	session := func(id string, expired bool) *pb.Session {
		return &pb.Session{Incarnation: id, Node: id, Expired: expired}
	}
	s := &pb.State{Sessions: map[string]*pb.Session{"a": session("a", false), "b": session("b", false)}}
	var now replicaCheck
	ask := func(id string, sum uint64) error {
		return now.verdict(s, LeaseRequest{Incarnation: id, Digest: ledger.Digest{Index: now.own.Index, Sum: sum}})
	}
	now.begin(0, ledger.Digest{Index: 7, Sum: 1})
	if a, b := ask("a", 1), ask("b", 2); a != nil || !errors.Is(b, ErrDiverged) {
		t.Errorf("with two nodes, the leader got %v and the other %v", a, b)
	}
	s.Sessions["b"], s.Sessions["c"] = session("b", true), session("c", false)
	now.begin(0, ledger.Digest{Index: 9, Sum: 3})
	_ = ask("a", 3)
	if c, a := ask("c", 4), ask("a", 3); c != nil || !errors.Is(a, ErrDiverged) {
		t.Errorf("the third node got %v and the leader %v", c, a)
	}
}

// A rejected node asks again and is accepted, because the leader has been outvoted by then. Its
// replica must still count against the leader's.
func TestAcceptedNodeStillCountsAgainstLeader(t *testing.T) {
	s := &pb.State{Sessions: map[string]*pb.Session{
		"a": {Incarnation: "a", Node: "a"}, "b": {Incarnation: "b", Node: "b", Expired: true}, "c": {Incarnation: "c", Node: "c"},
	}}
	var now replicaCheck
	ask := func(id string, sum uint64) error {
		return now.verdict(s, LeaseRequest{Incarnation: id, Digest: ledger.Digest{Index: 7, Sum: sum}})
	}
	now.begin(0, ledger.Digest{Index: 7, Sum: 1})
	_, _ = ask("a", 1), ask("c", 2)
	if first := ask("b", 2); !errors.Is(first, ErrDiverged) {
		t.Errorf("without a majority, the other node got %v", first)
	}
	_ = ask("b", 2)
	if c, a := ask("c", 2), ask("a", 1); c != nil || !errors.Is(a, ErrDiverged) {
		t.Errorf("the third node got %v and the leader %v", c, a)
	}
}
