package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// quick holds short delays, for tests that wait for the leader's membership reviews.
var quick = VoterTimes{Steady: 300 * time.Millisecond, Left: time.Second, Dead: time.Second, Forgotten: time.Minute}

// named3 starts a cluster of a, b and c with disk IDs.
func named3(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, addrs: map[string]string{}, nodes: map[string]*node{}, disks: true, voters: quick}
	names := []string{"a", "b", "c"}
	for _, name := range names {
		c.start(name, t.TempDir())
	}
	c.bootstrap(names...)
	return c
}

// seen returns the peers as fault-free gossip would report them.
func (c *cluster) seen() (peers []Peer) {
	c.mu.Lock()
	nodes := make(map[string]*node, len(c.nodes))
	for name, n := range c.nodes {
		nodes[name] = n
	}
	c.mu.Unlock()
	for name, n := range nodes {
		has, err := n.HasState()
		peers = append(peers, Peer{Node: name, Disk: n.cfg.Disk, Address: c.address(name), Alive: true, HasState: has || err != nil, ClusterID: n.ClusterID()})
	}
	return peers
}

// manageVoters runs KeepVoters on the given nodes until the test ends. Nodes that start later need
// another call.
func (c *cluster) manageVoters(names ...string) {
	ctx, cancel := context.WithCancel(context.Background())
	var managers sync.WaitGroup
	for _, name := range names {
		n := c.nodes[name]
		managers.Go(func() { n.KeepVoters(ctx, c.seen) })
	}
	c.t.Cleanup(func() { cancel(); managers.Wait() })
}

// voting returns the IDs of the servers that vote, as the leader knows them.
func voting(l *Ledger) (ids []string) {
	servers, err := l.Servers()
	if err != nil {
		return nil
	}
	for _, s := range servers {
		if s.Voter {
			ids = append(ids, string(s.id()))
		}
	}
	slices.Sort(ids)
	return ids
}

func idsOf(c *cluster, names ...string) (ids []string) {
	for _, name := range names {
		ids = append(ids, string(c.nodes[name].self()))
	}
	slices.Sort(ids)
	return ids
}

func TestNodeWithNewDiskRejoinsAsNewServer(t *testing.T) {
	t.Parallel()
	c := named3(t)
	c.manageVoters("a", "b", "c")
	leader := c.leader()
	if _, err := leader.Apply(within(t), deploy(1, "g")); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the cluster's ID everywhere", func() bool {
		id := leader.ClusterID()
		return id != "" && c.nodes["a"].ClusterID() == id && c.nodes["b"].ClusterID() == id && c.nodes["c"].ClusterID() == id
	})
	lost := "a"
	if leader.name == "a" {
		lost = "b"
	}
	before := string(c.nodes[lost].self())
	c.kill(lost)
	c.start(lost, t.TempDir())
	c.manageVoters(lost)
	if string(c.nodes[lost].self()) == before {
		t.Fatal("the new disk has the old one's name")
	}
	waitFor(t, "the new disk to vote", func() bool { return slices.Equal(voting(c.leader().Ledger), idsOf(c, "a", "b", "c")) })
	c.wantSame()
	if c.nodes[lost].ClusterID() != leader.ClusterID() {
		waitFor(t, "it to know its cluster", func() bool { return c.nodes[lost].ClusterID() == leader.ClusterID() })
	}
}

// a and b commit an entry; then a dies, b loses its disk, and c, which lacks the entry,
// returns. If b voted under its old identity, c would lead without the entry.
func TestWipedDiskCannotVoteUnderOldID(t *testing.T) {
	t.Parallel()
	c := named3(t)
	behind := c.nodes["c"].dir
	if c.leader().name == "c" {
		if err := c.nodes["c"].TransferLeadership(within(t)); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "another leader", func() bool { return c.leader().name != "c" })
	}
	c.kill("c")
	if _, err := c.leader().Apply(within(t), deploy(1, "g")); err != nil {
		t.Fatal(err)
	}
	c.kill("a")
	c.kill("b")
	var log lines
	c.log = slog.New(slog.NewTextHandler(&log, nil))
	c.start("b", t.TempDir())
	c.start("c", behind)
	during(2*calm.Election, func() {
		if err := c.nodes["c"].Elect(); err != nil {
			t.Fatal(err)
		}
		if l := c.nodes["c"].Leader(); l != "" {
			t.Fatalf("%s leads without a commit that was acknowledged", l)
		}
	})
	log.waitFor(t, "disk was replaced")
}

func TestServerAddressChangeIsRecorded(t *testing.T) {
	t.Parallel()
	c := named3(t)
	c.manageVoters("a", "b", "c")
	moved := "a"
	if c.leader().name == "a" {
		moved = "b"
	}
	dir, before := c.nodes[moved].dir, c.address(moved)
	c.kill(moved)
	c.start(moved, dir)
	for c.address(moved) == before { // the system assigned the old port again
		c.kill(moved)
		c.start(moved, dir)
	}
	waitFor(t, "the new address", func() bool {
		servers, err := c.leader().Servers()
		return err == nil && slices.ContainsFunc(servers, func(s Server) bool {
			return s.Node == moved && s.Address == c.address(moved) && s.Voter
		})
	})
	c.wantSame()
}

func TestSeparateClustersDoNotMerge(t *testing.T) {
	t.Parallel()
	var log lines
	c := &cluster{t: t, addrs: map[string]string{}, nodes: map[string]*node{}, disks: true, voters: quick, log: slog.New(slog.NewTextHandler(&log, nil))}
	for _, name := range []string{"a", "b"} {
		n := c.start(name, t.TempDir())
		if err := n.Bootstrap(c.servers(name)); err != nil {
			t.Fatal(err)
		}
		waitFor(t, name+" to lead", n.Leading)
	}
	c.manageVoters("a", "b") // each node sees the other in the gossip
	waitFor(t, "both to complain", func() bool {
		return strings.Count(log.String(), "belongs to another cluster with the same name") == 2
	})
	// If a leader connects to a node of the other cluster by mistake, that node closes the
	// connection.
	_ = c.nodes["a"].AddNonvoter(within(t), c.servers("b")[0])
	log.waitFor(t, "rejecting raft connections from a node")
	for name, n := range c.nodes {
		if !n.Leading() || !slices.Equal(voting(n.Ledger), idsOf(c, name)) {
			t.Errorf("%s: leads %v, voters %v", name, n.Leading(), voting(n.Ledger))
		}
	}
}

// Handlers use this ID to mark files on the partner's server, which a recovered cluster must
// recognize.
func TestFoundingIDSurvivesRecovery(t *testing.T) {
	t.Parallel()
	c := named3(t)
	soon, cancel := context.WithTimeout(t.Context(), calm.Heartbeat)
	defer cancel()
	if founded, err := c.nodes["a"].Founded(soon); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Founded without a cluster = %q, %v", founded, err)
	}
	c.manageVoters("a", "b", "c")
	founded, err := c.nodes["c"].Founded(within(t))
	if err != nil || founded == "" {
		t.Fatal(founded, err)
	}
	waitFor(t, "the ID on the disk", func() bool { return c.nodes["c"].ClusterID() == founded })
	dir := c.nodes["c"].dir
	for _, name := range []string{"a", "b", "c"} {
		c.kill(name)
	}
	recovered, err := Recover("c", dir, c.address("c"), nil)
	if err != nil || recovered.ClusterID == founded {
		t.Fatal(recovered.ClusterID, err)
	}
	if now, err := c.start("c", dir).Founded(within(t)); err != nil || now != founded {
		t.Errorf("founded as %s, and now %s, %v", founded, now, err)
	}
}

func TestAbandonedClusterCannotOverwriteRecovered(t *testing.T) {
	t.Parallel()
	c := named3(t)
	c.manageVoters("a", "b", "c")
	waitFor(t, "the cluster's ID everywhere", func() bool {
		id := c.nodes["a"].ClusterID()
		return id != "" && c.nodes["b"].ClusterID() == id && c.nodes["c"].ClusterID() == id
	})
	dirs := map[string]string{}
	for _, name := range []string{"a", "b", "c"} {
		dirs[name] = c.nodes[name].dir
		c.kill(name)
	}
	recovered, err := Recover("c", dirs["c"], c.address("c"), nil)
	if err != nil {
		t.Fatal(err)
	}
	var log lines
	c.log = slog.New(slog.NewTextHandler(&log, nil))
	alone := c.start("c", dirs["c"])
	waitFor(t, "c to lead", func() bool { return alone.Leading() && alone.Barrier(within(t)) == nil })
	if _, err := alone.Apply(within(t), deploy(1, "after")); err != nil {
		t.Fatal(err)
	}

	// The lost nodes return: they are a majority of the old cluster.
	c.start("a", dirs["a"])
	c.start("b", dirs["b"])
	waitFor(t, "the old majority", func() bool { return c.nodes["a"].Leading() || c.nodes["b"].Leading() })
	log.waitFor(t, "it belongs to another cluster")
	waitFor(t, "a commit of the old majority", func() bool {
		for _, name := range []string{"a", "b"} {
			if _, err := c.nodes[name].Apply(within(t), deploy(1, "before")); err == nil {
				return true
			}
		}
		return false
	})
	during(2*calm.Heartbeat, func() { // they try to send c their entries
		if !alone.Leading() || alone.ClusterID() != recovered.ClusterID {
			t.Fatalf("c leads: %v, cluster %s", alone.Leading(), alone.ClusterID())
		}
	})
	alone.View(func(s *pb.State) {
		if s.GetGroups()["after"] == nil || s.GetGroups()["before"] != nil {
			t.Errorf("groups %v", s.GetGroups())
		}
	})
}

func TestReplacedClusterDiskOpensOnlyAfterRecovery(t *testing.T) {
	t.Parallel()
	c := &cluster{t: t, addrs: map[string]string{}, nodes: map[string]*node{}, disks: true, voters: quick}
	n := c.start("a", t.TempDir())
	if err := n.Bootstrap(c.servers("a")); err != nil {
		t.Fatal(err)
	}
	c.manageVoters("a")
	waitFor(t, "the cluster's ID", func() bool { return n.ClusterID() != "" })
	if err := n.cfg.Votes.Set(successorKey, []byte(successorID(n.ClusterID()))); err != nil {
		t.Fatal(err)
	}
	cfg := Config{Node: "a", Disk: n.cfg.Disk, DataDir: n.dir, Stream: n.cfg.Stream, Timing: n.cfg.Timing}
	c.kill("a")
	if l, err := Open(cfg); !errors.Is(err, ErrClusterReplaced) {
		t.Errorf("opened again: %v, %v", l, err)
	}
	if _, err := Recover("a", n.dir, "127.0.0.1:1", nil); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the recovered node to lead", c.start("a", n.dir).Leading)
}

// during calls check repeatedly for the given duration, to detect something that must not happen.
func during(d time.Duration, check func()) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(d); time.Now().Before(end); <-tick.C {
		check()
	}
}

func TestDiskIDIsStableUntilDiskIsLost(t *testing.T) {
	dir := t.TempDir()
	one, err := DiskID(dir)
	if err != nil || one == "" {
		t.Fatal(one, err)
	}
	if again, err := DiskID(dir); err != nil || again != one {
		t.Errorf("again %q, %v; want %q", again, err, one)
	}
	if other, err := DiskID(t.TempDir()); err != nil || other == one {
		t.Errorf("another disk is %q, %v", other, err)
	}
	if err := writeDiskID(dir+"/raft", "not hex"); err != nil {
		t.Fatal(err)
	}
	if id, err := DiskID(dir); err != nil || id != one {
		t.Errorf("where the file is damaged, the log's name is %q, %v; want %q", id, err, one)
	}
}

func TestLostLogGetsNewDiskID(t *testing.T) {
	t.Parallel()
	for how, lose := range map[string]func(string) error{
		"removed": os.Remove,
		"emptied": func(log string) error { return os.Truncate(log, 0) },
	} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			c := named3(t)
			dirs := map[string]string{"a": c.nodes["a"].dir, "b": c.nodes["b"].dir, "c": c.nodes["c"].dir}
			c.kill("c")
			if _, err := c.leader().Apply(within(t), &pb.Command{Kind: &pb.Command_Found{Found: &pb.Found{ClusterId: "by a and b"}}}); err != nil {
				t.Fatal(err)
			}
			before := c.nodes["b"].cfg.Disk
			c.kill("a")
			c.kill("b")
			if err := lose(dirs["b"] + "/raft/" + logFile); err != nil {
				t.Fatal(err)
			}
			b := c.start("b", dirs["b"])
			if b.cfg.Disk == before {
				t.Errorf("disk %s keeps its name without its log", before)
			}
			// c lacks committed entries of a and b: it must not lead with b's vote.
			lagging := c.start("c", dirs["c"])
			stood := lagging.raft.CurrentTerm()
			waitFor(t, "c to request votes", func() bool { return lagging.raft.State() != raft.Follower || lagging.raft.CurrentTerm() > stood })
			c.start("a", dirs["a"])
			waitFor(t, "a leader", func() bool {
				a := c.nodes["a"]
				return a.Leading() && a.Barrier(within(t)) == nil
			})
			for _, name := range []string{"a", "c"} {
				waitFor(t, name+" to have what was committed", func() bool {
					id := ""
					c.nodes[name].View(func(s *pb.State) { id = s.GetClusterId() })
					return id == "by a and b"
				})
			}
		})
	}
}

func TestOldLogAdoptsDiskIDFromFile(t *testing.T) {
	dir := t.TempDir()
	if err := writeDiskID(dir+"/raft", "0a1b2c"); err != nil {
		t.Fatal(err)
	}
	s, err := openStore(dir + "/raft/" + logFile)
	if err == nil {
		err = errors.Join(s.StoreLogs(entries(1, 3)), s.close())
	}
	if err != nil {
		t.Fatal(err)
	}
	if id, err := DiskID(dir); err != nil || id != "0a1b2c" {
		t.Errorf("disk %q, %v; want the name in its file", id, err)
	}
	// The log now contains the ID.
	if err := os.Remove(dir + "/raft/" + diskFile); err != nil {
		t.Fatal(err)
	}
	if id, err := DiskID(dir); err != nil || id != "0a1b2c" {
		t.Errorf("disk %q, %v after its file was lost", id, err)
	}
	if err := writeDiskID(dir+"/raft", "ffffff"); err != nil {
		t.Fatal(err)
	}
	if id, err := DiskID(dir); !errors.Is(err, ErrDamaged) {
		t.Errorf("a log of another disk is %q, %v", id, err)
	}
}

// lines is a log whose messages a test can wait for.
type lines struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.String()
}

func (l *lines) waitFor(t *testing.T, text string) {
	t.Helper()
	waitFor(t, fmt.Sprintf("%q in the log", text), func() bool { return strings.Contains(l.String(), text) })
}

// A node with entries but no cluster ID is never added again, because they may be another cluster's.
func TestInterruptedFirstStartKeepsClusterID(t *testing.T) {
	t.Parallel()
	c := named3(t)
	c.manageVoters("a", "b", "c")
	waitFor(t, "the cluster's ID", func() bool { return c.leader().ClusterID() != "" })
	dir := t.TempDir()
	c.start("d", dir) // it stops before KeepVoters would store the ID
	waitFor(t, "the first entries", func() bool {
		has, _ := c.nodes["d"].HasState()
		return has
	})
	id := c.leader().ClusterID()
	for _, name := range []string{"d", "a", "b", "c"} {
		c.kill(name)
	}
	c.start("d", dir)
	if got := c.nodes["d"].ClusterID(); got != id {
		t.Errorf("cluster %q, want %q", got, id)
	}
}
