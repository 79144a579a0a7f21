package ledger

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// apply returns the servers after a committed change.
func apply(servers []Server, c change) []Server {
	servers = slices.Clone(servers)
	i := slices.IndexFunc(servers, func(s Server) bool { return s.id() == c.server.id() })
	switch c.kind {
	case add:
		return append(servers, c.server)
	case remove:
		return slices.Delete(servers, i, i+1)
	case readdress:
		servers[i].Address = c.server.Address
	default:
		servers[i].Voter = c.kind == promote
	}
	return servers
}

// From any starting point, the leader converges on an odd number of voters: as many as the nodes
// allow, up to five.
func TestVotersConvergeToOddNumber(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := voterView{
			self: "a", cluster: "one", live: map[string]bool{}, ready: map[string]bool{},
			gone: map[string]time.Duration{}, left: map[string]time.Duration{}, times: VoterTimes{}.withDefaults(),
			even: evenVotersGrace,
		}
		voters, live := 0, 0
		for i, r := range "abcdefgh"[:rapid.IntRange(1, 8).Draw(t, "nodes")] {
			n := string(r)
			up := i == 0 || rapid.Bool().Draw(t, "up")
			p := Peer{Node: n, Address: n, Alive: up, Witness: i > 0 && rapid.Bool().Draw(t, "witness")}
			if i == 0 || rapid.Bool().Draw(t, "server") {
				srv := Server{Node: n, Address: n, Voter: i == 0 || rapid.Bool().Draw(t, "votes")}
				if rapid.IntRange(0, 5).Draw(t, "disk") == 5 && i > 0 {
					p.Disk = "new"
				}
				s.servers = append(s.servers, srv)
				s.live[n] = up && p.Disk == ""
				if srv.Voter {
					voters++
					if s.live[n] {
						live++
					}
				}
			}
			s.live[p.id()], s.ready[p.id()] = up, up // an added node catches up
			if p.Disk != "" {
				s.live[n] = false
			}
			if !up {
				switch rapid.IntRange(0, 2).Draw(t, "fate") {
				case 1:
					s.gone[n] = 1000 * time.Hour
				case 2:
					s.left[n], p.Left = time.Hour, true
				}
			}
			s.peers = append(s.peers, p)
		}
		if 2*live <= voters {
			t.Skip("the generated cluster has no majority, so it has no leader")
		}
		for step := 0; ; step++ {
			changes := nextChanges(s)
			if len(changes) == 0 {
				break
			}
			if step > 100 {
				t.Fatalf("it never rests: %+v of %+v", changes, s.servers)
			}
			for _, c := range changes {
				s.servers = apply(s.servers, c)
			}
		}
		n := len(s.voters())
		if n%2 == 0 || n > maxVoters {
			t.Errorf("%d voters: %+v", n, s)
		}
		if waiting := len(s.waiting(false)); n < maxVoters && waiting > 1 {
			t.Errorf("%d voters, and %d that wait: %+v", n, waiting, s)
		}
	})
}

// watched returns a leader's reviewer, its voters a, b and c and its non-voter d, and a
// clock. The test sets raft's contacts.
func watched(t *testing.T) (*reviewer, []Server, *time.Time) {
	t.Helper()
	l, _ := inMemory(t, time.Minute, nil)
	l.identity.set("one")
	now := time.Unix(1_000_000, 0)
	clock := func() time.Time { return now }
	// The running ledger reads its contacts' clock, so the reviewer gets contacts of its own.
	contacts := raftfix.NewContacts(contactGap(l.cfg.Timing), clock)
	r := newReviewer(&Ledger{cfg: l.cfg, log: l.log, raft: l.raft, fsm: l.fsm, identity: l.identity, contacts: contacts})
	r.now = clock
	return r, serversOf("ABCd"), &now
}

// simulateContact simulates contact with the named servers for the given duration, while gossip
// reports the given peers.
func (r *reviewer) simulateContact(now *time.Time, servers []Server, d time.Duration, names string, peers func(i int) []Peer) (changes []change) {
	for i := range int(d / reviewEvery) {
		*now = now.Add(reviewEvery)
		for _, n := range names {
			r.contacts.Record(Server{Node: string(n)}.id(), 1<<40)
		}
		changes = append(changes, nextChanges(r.observe(servers, peers(i)))...)
	}
	return changes
}

// consul#1212: members flap between alive and failed, because gossip packets are lost while
// other traffic gets through.
func TestGossipFlappingKeepsVote(t *testing.T) {
	r, servers, now := watched(t)
	changes := r.simulateContact(now, servers, time.Hour, "bcd", func(i int) []Peer {
		peers := peersOf("abcd")
		peers[2].Alive = i%3 == 0
		return peers
	})
	if len(changes) > 0 {
		t.Errorf("changes %+v", changes)
	}
}

// featurebase#1993: under load, gossip reports live nodes as dead.
func TestFalseGossipDeathKeepsVote(t *testing.T) {
	r, servers, now := watched(t)
	changes := r.simulateContact(now, servers, time.Hour, "bcd", func(int) []Peer {
		peers := peersOf("abcd")
		peers[1].Alive, peers[2].Alive = false, false
		return peers
	})
	if len(changes) > 0 {
		t.Errorf("changes %+v", changes)
	}
}

func TestVoterIsReplacedOnlyAfterLongSilence(t *testing.T) {
	silent := func(int) []Peer {
		peers := peersOf("abcd")
		peers[2].Alive = false
		return peers
	}
	r, servers, now := watched(t)
	if c := r.simulateContact(now, servers, 9*time.Minute, "bd", silent); len(c) > 0 {
		t.Errorf("too soon: %+v", c)
	}
	// Any contact restarts the timer.
	r.simulateContact(now, servers, reviewEvery, "bcd", silent)
	if c := r.simulateContact(now, servers, 9*time.Minute, "bd", silent); len(c) > 0 {
		t.Errorf("changes despite a recent contact: %+v", c)
	}
	// So does a pause of the leader, which may have missed a contact.
	*now = now.Add(time.Hour)
	if c := r.simulateContact(now, servers, 9*time.Minute, "bd", silent); len(c) > 0 {
		t.Errorf("the leader was away: %+v", c)
	}
	c := r.simulateContact(now, servers, 2*time.Minute, "bd", silent)
	if len(c) == 0 || c[0].kind != remove || c[0].server.Node != "c" {
		t.Errorf("after more than ten minutes: %+v", c)
	}
}

func TestVoterAliveInGossipIsNotReplaced(t *testing.T) {
	r, servers, now := watched(t)
	changes := r.simulateContact(now, servers, time.Hour, "bd", func(int) []Peer { return peersOf("abcd") })
	if len(changes) > 0 {
		t.Errorf("changes %+v", changes)
	}
}

func TestNextVersionIsHighestSupportedByAll(t *testing.T) {
	session := func(node string, machine uint32, expired bool) *pb.Session {
		return &pb.Session{Node: node, Machine: machine, Expired: expired}
	}
	for _, c := range []struct {
		name     string
		sessions []*pb.Session
		now      uint32
		want     uint32
	}{
		{"all can", []*pb.Session{session("a", 1, false), session("b", 1, false)}, 0, 1},
		{"some can more than this program", []*pb.Session{session("a", 9, false), session("b", 9, false)}, 0, MachineVersion},
		{"one is too old", []*pb.Session{session("a", 1, false), session("b", 0, false)}, 0, 0},
		{"one is not there", []*pb.Session{session("a", 1, false)}, 0, 0},
		{"one has ended", []*pb.Session{session("a", 1, false), session("b", 1, true)}, 0, 0},
		{"an earlier incarnation is not known to be dead", []*pb.Session{session("a", 1, false), session("b", 1, false), session("b", 0, false)}, 0, 0},
		{"one without a replica is too old", []*pb.Session{session("a", 1, false), session("b", 1, false), session("x", 0, false)}, 0, 0},
		{"it is that already", []*pb.Session{session("a", 1, false), session("b", 1, false)}, 1, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := &pb.State{Version: c.now, Sessions: map[string]*pb.Session{}}
			for i, session := range c.sessions {
				s.Sessions[fmt.Sprint(i)] = session
			}
			if got := nextVersion(s, serversOf("Ab")); got != c.want {
				t.Errorf("got %d, want %d", got, c.want)
			}
		})
	}
}

func TestLeaderAssignsClusterIDAndUpgrades(t *testing.T) {
	l, _ := inMemory(t, time.Minute, nil)
	r := newReviewer(l)
	r.review(t.Context(), peersOf("a"))
	id := l.ClusterID()
	if id == "" {
		t.Fatal("the cluster has no ID")
	}
	stored, err := l.cfg.Votes.Get(clusterKey)
	if err != nil || string(stored) != id {
		t.Errorf("stored %q, %v; want %q", stored, err, id)
	}
	version := func() (v uint32) { l.View(func(s *pb.State) { v = s.GetVersion() }); return v }
	if version() != 0 {
		t.Error("upgraded although a node has no session that supports the version")
	}
	reg := register("a", "a1")
	reg.GetRegister().Session.Machine = MachineVersion
	if _, err := l.Apply(t.Context(), reg); err != nil {
		t.Fatal(err)
	}
	r.review(t.Context(), peersOf("a"))
	if version() != MachineVersion || l.ClusterID() != id {
		t.Errorf("version %d, cluster %s", version(), l.ClusterID())
	}
	if _, err := l.Apply(t.Context(), register("b", "b1")); !errors.Is(err, ErrTooOld) {
		t.Errorf("a node of an older version: %v", err)
	}
}

func TestSoleVoterTransfersVote(t *testing.T) {
	t.Parallel()
	c := named3(t)
	leader := c.leader()
	servers := c.servers("a", "b", "c")
	for _, s := range servers {
		if s.Node != leader.name {
			if err := leader.demote(within(t), s); err != nil {
				t.Fatal(err)
			}
		}
	}
	if v := voting(leader.Ledger); !slices.Equal(v, idsOf(c, leader.name)) {
		t.Fatalf("voters %v", v)
	}
	if _, err := leader.Apply(within(t), deploy(1, "g")); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "a server that can take over the vote", func() bool { _, ok := leader.nextVoter(); return ok })
	if err := leader.TransferLeadership(within(t)); err != nil {
		t.Fatal(err)
	}
	c.kill(leader.name)
	var next *node
	waitFor(t, "the next voter to lead", func() bool {
		for _, n := range c.nodes {
			if n.Leading() && n.Barrier(within(t)) == nil {
				next = n
			}
		}
		return next != nil
	})
	if _, err := next.Apply(within(t), deploy(2, "g")); err != nil {
		t.Error(err)
	}
	if v := voting(next.Ledger); !slices.Equal(v, idsOf(c, next.name)) {
		t.Errorf("voters %v", v)
	}
}
