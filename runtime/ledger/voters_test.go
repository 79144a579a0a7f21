package ledger

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
)

func TestFirstVoters(t *testing.T) {
	p := func(name string) Peer { return Peer{Node: name, Address: name + ":1", Alive: true, Expect: 3} }
	with := func(p Peer, change func(*Peer)) Peer { change(&p); return p }
	for _, c := range []struct {
		name   string
		peers  []Peer
		expect int
		want   []string
	}{
		{"nobody", nil, 3, nil},
		{"too few", []Peer{p("a"), p("b")}, 3, nil},
		{"all there, by name", []Peer{p("c"), p("a"), p("b")}, 3, []string{"a", "b", "c"}},
		{"more than expected", []Peer{p("d"), p("c"), p("a"), p("b")}, 3, []string{"a", "b", "c"}},
		{"alone by choice", []Peer{with(p("a"), func(p *Peer) { p.Expect = 1 })}, 1, []string{"a"}},
		{"nothing is expected here", []Peer{with(p("a"), func(p *Peer) { p.Expect = 0 })}, 0, nil},
		{"others expect another number", []Peer{p("a"), p("b"), with(p("c"), func(p *Peer) { p.Expect = 5 })}, 3, nil},
		{"one has state", []Peer{p("a"), p("b"), with(p("c"), func(p *Peer) { p.HasState = true })}, 3, nil},
		{"the dead do not count", []Peer{p("a"), p("b"), with(p("c"), func(p *Peer) { p.Alive = false })}, 3, nil},
		{"a dead one has state", []Peer{p("a"), p("b"), p("c"), with(p("d"), func(p *Peer) { p.Alive, p.HasState = false, true })}, 3, nil},
		{"a member that does not expect anything has state", []Peer{p("a"), p("b"), p("c"), with(p("d"), func(p *Peer) { p.Expect, p.HasState = 0, true })}, 3, nil},
		{"one has no address", []Peer{p("a"), p("b"), with(p("c"), func(p *Peer) { p.Address = "" })}, 3, nil},
		{"plain members do not count", []Peer{p("a"), p("b"), with(p("c"), func(p *Peer) { p.Expect = 0 })}, 3, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			for range 2 { // and in reverse order
				var got []string
				for _, s := range FirstVoters(c.peers, c.expect) {
					got = append(got, s.Node)
					if !s.Voter || s.Address != s.Node+":1" {
						t.Errorf("server %+v", s)
					}
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("got %v, want %v", got, c.want)
				}
				slices.Reverse(c.peers)
			}
		})
	}
}

// serversOf builds servers for table tests. Uppercase names are voters.
func serversOf(names string) (servers []Server) {
	for _, r := range names {
		n := strings.ToLower(string(r))
		servers = append(servers, Server{Node: n, Address: n + ":1", Voter: n != string(r)})
	}
	return servers
}

func peersOf(names string, change ...func(*Peer)) (peers []Peer) {
	for _, r := range names {
		p := Peer{Node: string(r), Address: string(r) + ":1", Alive: true}
		for _, c := range change {
			c(&p)
		}
		peers = append(peers, p)
	}
	return peers
}

func setOf(names string) map[string]bool {
	m := map[string]bool{}
	for _, r := range names {
		m[string(r)] = true
	}
	return m
}

func longAgo(names string, d time.Duration) map[string]time.Duration {
	m := map[string]time.Duration{}
	for _, r := range names {
		m[string(r)] = d
	}
	return m
}

func TestNextChanges(t *testing.T) {
	dead := func(p *Peer) { p.Alive = false }
	newDisk := func(p *Peer) { p.Disk = "new" }
	witness := func(p *Peer) { p.Witness = true }
	foreign := func(p *Peer) { p.ClusterID, p.HasState = "another", true }
	moved := func(p *Peer) { p.Address = p.Node + ":2" }
	const day = 24 * time.Hour
	for _, c := range []struct {
		name    string
		servers string
		peers   []Peer
		live    string // live servers, which are also ready
		gone    map[string]time.Duration
		left    map[string]time.Duration
		even    time.Duration
		want    string
	}{
		{"all is well", "ABC", peersOf("abc"), "abc", nil, nil, 0, ""},
		{"a new node gets no vote yet", "ABC", peersOf("abcd"), "abc", nil, nil, 0, "add d"},
		{"a stranger that is dead, or has no address", "ABC", append(peersOf("d", dead), Peer{Node: "e", Alive: true}), "abc", nil, nil, 0, ""},
		{"a node of another cluster", "ABC", append(peersOf("abc"), peersOf("d", foreign)...), "abc", nil, nil, 0, ""},
		{"a voter moved", "ABC", append(peersOf("bc"), peersOf("a", moved)...), "abc", nil, nil, 0, "readdress a"},
		{"one waits: votes stay odd", "ABCd", peersOf("abcd"), "abcd", nil, nil, 0, ""},
		{"two wait: the first of the pair", "ABCde", peersOf("abcde"), "abcde", nil, nil, 0, "promote d"},
		{"the second of the pair", "ABCDe", peersOf("abcde"), "abcde", nil, nil, 0, "promote e"},
		{"a witness is the third of two", "Abw", append(peersOf("ab"), peersOf("w", witness)...), "abw", nil, nil, 0, "promote b"},
		{"and gets its vote", "ABw", append(peersOf("ab"), peersOf("w", witness)...), "abw", nil, nil, 0, "promote w"},
		{"five are enough", "ABCDEfg", peersOf("abcdefg"), "abcdefg", nil, nil, 0, ""},
		{"gossip alone removes no voter", "ABCd", append(peersOf("abd"), peersOf("c", dead)...), "abcd", longAgo("c", 0), nil, 0, ""},
		{"long missing from gossip, but reachable through raft", "ABCd", peersOf("abd"), "abcd", longAgo("c", day), nil, 0, ""},
		{"dead without a replacement", "ABC", peersOf("ab"), "ab", longAgo("c", day), nil, 0, ""},
		{"dead for a short time", "ABCd", peersOf("abd"), "abd", longAgo("c", time.Minute), nil, 0, ""},
		{"long dead and replaced", "ABCd", peersOf("abd"), "abd", longAgo("c", day), nil, 0, "remove c"},
		{"a replica dead for a day stays", "ABCd", peersOf("abc"), "abc", longAgo("d", day), nil, 0, ""},
		{"a replica dead for a week goes", "ABCd", peersOf("abc"), "abc", longAgo("d", 7*day), nil, 0, "remove d"},
		{"one of three voters keeps its vote after it left", "ABC", peersOf("ab"), "ab", nil, longAgo("c", day), 0, ""},
		{"unless another node can replace it", "ABCd", peersOf("abd"), "abd", nil, longAgo("c", time.Minute), 0, "remove c"},
		{"or an operator removes it", "ABX", peersOf("ab"), "ab", nil, longAgo("x", time.Minute), 0, "remove x"},
		{"one of five voters that left goes", "ABCDE", peersOf("abcd"), "abcd", nil, longAgo("e", time.Minute), 0, "remove e"},
		{"a non-voter that left goes", "ABCd", peersOf("abc"), "abc", nil, longAgo("d", time.Minute), 0, "remove d"},
		{"a voter that just left may come back", "ABC", peersOf("ab"), "ab", nil, longAgo("c", time.Second), 0, ""},
		{"a dead voter that an operator removed goes immediately", "ABCX", peersOf("abc"), "abc", nil, nil, 0, "remove x"},
		{"a live one stays", "ABX", peersOf("abx"), "abx", nil, nil, 0, ""},
		{"no removal without a majority after it", "ABC", peersOf("a"), "a", nil, longAgo("bc", time.Minute), 0, ""},
		{"two voters wait for a third", "ABc", peersOf("abc"), "ab", nil, nil, 0, ""},
		{"two voters wait for a third that has no replica yet", "AB", append(peersOf("ab"), peersOf("c", newDisk)...), "ab", nil, nil, 0, "add c"},
		{"two voters are one too many in the end", "AB", peersOf("ab"), "ab", nil, nil, time.Minute, "demote b"},
		{"an emptied disk has to forget its vote first", "ABC", append(peersOf("ab"), peersOf("c", newDisk)...), "ab", nil, nil, 0, "remove c"},
		{"two nodes of one name do not take turns", "ABC", append(peersOf("ab"), peersOf("c", newDisk)...), "abc", nil, nil, 0, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := ""
			for _, ch := range nextChanges(voterView{
				self: "a", cluster: "one", servers: serversOf(c.servers), peers: c.peers,
				live: setOf(c.live), ready: setOf(c.live), gone: c.gone, left: c.left, even: c.even, removed: map[string]bool{"x": true},
				times: VoterTimes{}.withDefaults(),
			}) {
				got += ch.kind + " " + ch.server.Node
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// In any situation, at most one step changes the voters, and the live servers remain a majority
// of the voters if they were one before.
func TestVoterChangesPreserveQuorum(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := voterView{
			self: "a", cluster: "one", live: map[string]bool{"a": true}, ready: map[string]bool{},
			gone: map[string]time.Duration{}, left: map[string]time.Duration{}, times: VoterTimes{}.withDefaults(),
			even: rapid.SampledFrom([]time.Duration{0, time.Hour}).Draw(t, "even"),
		}
		for i, r := range "abcdefgh"[:rapid.IntRange(1, 8).Draw(t, "servers")] {
			n := string(r)
			s.servers = append(s.servers, Server{Node: n, Address: n, Voter: i == 0 || rapid.Bool().Draw(t, "votes")})
			s.live[n] = i == 0 || rapid.Bool().Draw(t, "lives")
			s.ready[n] = s.live[n] && rapid.Bool().Draw(t, "ready")
			if !s.live[n] {
				s.gone[n] = rapid.SampledFrom([]time.Duration{0, time.Hour, 1000 * time.Hour}).Draw(t, "gone")
				s.left[n] = rapid.SampledFrom([]time.Duration{0, 0, time.Hour}).Draw(t, "left")
			}
			p := Peer{Node: n, Address: n, Alive: rapid.Bool().Draw(t, "gossips"), Witness: rapid.Bool().Draw(t, "witness")}
			s.peers = append(s.peers, p)
		}
		before := len(s.voters())
		votes := 0
		for _, c := range nextChanges(s) {
			if !c.affectsVoters() {
				continue
			}
			votes++
			after := s
			after.servers = apply(s.servers, c)
			live := 0
			for _, v := range after.voters() {
				if s.live[v.Node] {
					live++
				}
			}
			if 2*live <= len(after.voters()) {
				t.Errorf("%s %s of %d voters leaves no majority: %+v", c.kind, c.server.Node, before, s)
			}
			if c.server.Node == s.self && c.kind != promote {
				t.Errorf("the leader takes its own vote")
			}
		}
		if votes > 1 {
			t.Errorf("%d voter changes in one step", votes)
		}
	})
}

func TestNewNodesAreAddedAndPromoted(t *testing.T) {
	t.Parallel() // a node must be steady for some time before it votes
	c := bootstrapped(t, "a")
	c.start("b", t.TempDir())
	c.start("c", t.TempDir())
	ctx, cancel := context.WithCancel(t.Context())
	var managers sync.WaitGroup
	peers := func() []Peer {
		var ps []Peer
		for _, name := range []string{"a", "b", "c", "d"} {
			ps = append(ps, Peer{Node: name, Address: c.address(name), Alive: name != "d"})
		}
		return ps
	}
	for _, name := range []string{"a", "b", "c"} { // every node runs KeepVoters, but only the leader acts
		managers.Go(func() { c.nodes[name].KeepVoters(ctx, peers) })
	}
	defer func() { cancel(); managers.Wait() }()
	waitFor(t, "three voters", func() bool {
		voters, err := c.nodes["c"].Voters()
		return err == nil && slices.Equal(voters, []string{"a", "b", "c"})
	})
	c.wantSame()
}

func TestLaggingFollowerIsNotReady(t *testing.T) {
	steadyFor := VoterTimes{}.withDefaults().Steady
	l, _ := inMemory(t, time.Minute, nil)
	for v := range uint64(2 * maxLag) {
		if _, err := l.Apply(within(t), deploy(v+1, "g")); err != nil {
			t.Fatal(err)
		}
	}
	committed := l.raft.CommitIndex()
	l = &Ledger{cfg: l.cfg, raft: l.raft} // the running ledger's contacts must not be replaced
	for _, c := range []struct {
		name   string
		last   uint64
		steady time.Duration
		want   bool
	}{
		{"it has everything", committed, 2 * steadyFor, true},
		{"it lacks little", committed - maxLag, 2 * steadyFor, true},
		{"it lacks much", committed - maxLag - 1, 2 * steadyFor, false},
		{"only just joined", committed, steadyFor / 2, false},
	} {
		now := time.Now()
		l.contacts = raftfix.NewContacts(time.Hour, func() time.Time { return now })
		l.contacts.Record("b", c.last)
		now = now.Add(c.steady)
		if got := l.ready([]Server{{Node: "b"}})["b"]; got != c.want {
			t.Errorf("%s: ready = %v", c.name, got)
		}
	}
}

// affectsVoters reports whether the step adds or removes a vote.
func (c change) affectsVoters() bool {
	return c.kind == promote || c.kind == demote || c.kind == remove && c.server.Voter
}
