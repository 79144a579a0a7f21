package ledger

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// site holds the timeouts of the lan profile.
var site = Timing{Heartbeat: 300 * time.Millisecond, Election: 300 * time.Millisecond, LeaderLease: 300 * time.Millisecond, Commit: 20 * time.Millisecond}

const siteLease = 1500 * time.Millisecond

// slowCluster has three nodes with 10 Mbit/s each, in a synctest bubble.
type slowCluster struct {
	t     *testing.T
	net   *slowNet
	nodes map[string]*Ledger
	disks map[string]*disk
	stuck chan string
}

func newSlowCluster(t *testing.T) *slowCluster {
	c := &slowCluster{t: t, net: newSlowNet(), nodes: map[string]*Ledger{}, disks: map[string]*disk{}, stuck: make(chan string, 1)}
	var servers []Server
	for _, name := range []string{"a", "b", "c"} {
		c.disks[name] = &disk{InmemStore: raft.NewInmemStore()}
		cfg := Config{
			Node: name, Timing: site, Log: discard(), Logs: c.disks[name], Votes: c.disks[name], Snapshots: raft.NewInmemSnapshotStore(),
			OnStuck: func(time.Duration) {
				select {
				case c.stuck <- name:
				default:
				}
			},
		}
		cfg.Transport = newNetworkTransport(cfg, c.net.listen(name), newIdentity(cfg), newHCLog(cfg.Log))
		l, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		c.nodes[name] = l
		t.Cleanup(func() {
			ctx, cancel := context.WithTimeout(context.Background(), longest)
			defer cancel()
			if err := l.Close(ctx); err != nil {
				t.Error(err)
			}
		})
		servers = append(servers, Server{Node: name, Address: name, Voter: true})
	}
	for _, l := range c.nodes {
		if err := l.Bootstrap(servers); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// leader waits for a leader, and upgrades the ledger so that large commands are possible.
func (c *slowCluster) leader() (*Ledger, []string) {
	c.t.Helper()
	var leader string
	waitFor(c.t, "a leader", func() bool {
		for name, l := range c.nodes {
			if l.Leading() && l.Barrier(within(c.t)) == nil {
				leader = name
				return true
			}
		}
		return false
	})
	l := c.nodes[leader]
	for _, command := range []*pb.Command{{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: MachineVersion}}}, registerNewest("a", "a1")} {
		if _, err := l.Apply(within(c.t), command); err != nil {
			c.t.Fatal(err)
		}
	}
	var others []string
	for name := range c.nodes {
		if name != leader {
			others = append(others, name)
		}
	}
	slices.Sort(others)
	return l, others
}

func registerNewest(node, incarnation string) *pb.Command {
	c := register(node, incarnation)
	c.GetRegister().GetSession().Machine = MachineVersion
	return c
}

// large returns a deployment that cannot be compressed.
func large(version uint64, size int) *pb.Command {
	c := deploy(version, "g")
	source := make([]byte, size)
	rng := rand.NewChaCha8([32]byte{byte(version)})
	_, _ = rng.Read(source)
	c.GetDeploy().Source = source
	return c
}

// renewals repeatedly grants a lease, as a node would request it, until end is called. end
// returns the longest duration of a renewal.
func (c *slowCluster) renewals(l *Ledger) (end func() time.Duration) {
	var longestOne time.Duration
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(siteLease / 5):
			}
			began := time.Now()
			if _, err := l.Apply(within(c.t), grant("a1")); err != nil {
				c.t.Errorf("renewal after %v: %v", time.Since(began), err)
				return
			}
			longestOne = max(longestOne, time.Since(began))
		}
	})
	return func() time.Duration { close(done); wg.Wait(); return longestOne }
}

// wantStable checks that the leader did not change, no lease expired, and no node exited.
func (c *slowCluster) wantStable(l *Ledger, term uint64, slowest time.Duration) {
	c.t.Helper()
	c.t.Logf("the slowest renewal took %v", slowest)
	if slowest > siteLease/2 {
		c.t.Errorf("a renewal took %v, the lease is %v", slowest, siteLease)
	}
	if !l.Leading() || l.raft.CurrentTerm() != term {
		c.t.Errorf("the leader of term %d has changed: term %d", term, l.raft.CurrentTerm())
	}
	select {
	case name := <-c.stuck:
		c.t.Errorf("%s blames its disk", name)
	default:
	}
}

func TestLargeDeployOnSlowLinkKeepsLeases(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newSlowCluster(t)
		l, _ := c.leader()
		term, end := l.raft.CurrentTerm(), c.renewals(l)
		began := time.Now()
		if _, err := l.Apply(within(t), large(1, 4<<20)); err != nil {
			t.Fatalf("after %v: %v", time.Since(began), err)
		}
		t.Logf("4 MB committed after %v", time.Since(began))
		for name, other := range c.nodes {
			waitFor(t, name+" to have it", func() bool {
				return string(stateOf(other)) == string(stateOf(l)) || other.raft.AppliedIndex() >= l.raft.AppliedIndex()
			})
		}
		c.wantStable(l, term, end())
	})
}

// Without the other follower, nothing is committed until this one has received everything,
// which takes longer than a disk may hang.
func TestSlowLinkIsNotMistakenForHungDisk(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newSlowCluster(t)
		l, others := c.leader()
		c.net.ports[others[0]].isolate(true)
		for v := range uint64(10) {
			if _, err := l.Apply(within(t), large(v+1, 2_500_000)); err != nil {
				t.Fatal(err)
			}
		}
		term := l.raft.CurrentTerm()
		c.net.ports[others[0]].isolate(false)
		waitFor(t, "its answer", func() bool { return l.contacts.Within(raft.ServerID(others[0]), site.Heartbeat/3) })
		c.net.ports[others[1]].isolate(true)
		began := time.Now()
		for l.Barrier(within(t)) != nil {
			if time.Since(began) > time.Minute {
				t.Fatal("nothing is committed")
			}
		}
		if took := time.Since(began); took < defaultStuckAfter {
			t.Errorf("the test is pointless: a commit after %v", took)
		}
		c.wantStable(l, term, 0)
	})
}

func TestLaggingFollowerCatchesUpOnSlowLink(t *testing.T) {
	const lacks = 50_000_000
	for name, snapshot := range map[string]bool{"entries": false, "snapshot": true} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				c := newSlowCluster(t)
				l, others := c.leader()
				away := others[0]
				c.net.ports[away].isolate(true)
				const each = 2_500_000 // kept for 20 deployments
				for v := range uint64(lacks / each) {
					if _, err := l.Apply(within(t), large(v+1, each)); err != nil {
						t.Fatal(err)
					}
				}
				if snapshot {
					if err := l.raft.Snapshot().Error(); err != nil {
						t.Fatal(err)
					}
					if err := c.disks[l.cfg.Node].DeleteRange(1, l.raft.LastIndex()-1); err != nil {
						t.Fatal(err)
					}
				}
				want := l.raft.AppliedIndex()
				term, end := l.raft.CurrentTerm(), c.renewals(l)
				began := time.Now()
				c.net.ports[away].isolate(false)
				for c.nodes[away].raft.AppliedIndex() < want {
					if time.Since(began) > 2*time.Minute {
						t.Fatalf("it is at %d of %d after %v", c.nodes[away].raft.AppliedIndex(), want, time.Since(began))
					}
					time.Sleep(100 * time.Millisecond)
				}
				t.Logf("%d bytes after %v", lacks, time.Since(began))
				c.wantStable(l, term, end())
			})
		})
	}
}
