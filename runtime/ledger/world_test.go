package ledger

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

const longest = await.Limit

// calm holds timeouts that suit real disks and connections on a busy machine.
var calm = Timing{Heartbeat: 1500 * time.Millisecond, Election: 1500 * time.Millisecond, LeaderLease: 1500 * time.Millisecond, Commit: 10 * time.Millisecond}

// cluster has nodes with the real transport on loopback.
type cluster struct {
	t     testing.TB
	mu    sync.Mutex
	addrs map[string]string
	nodes map[string]*node
	// Settings for nodes that are started later: their timeouts (calm if zero), whether they
	// have disk IDs, and the delays for KeepVoters.
	timing Timing
	disks  bool
	voters VoterTimes
	log    *slog.Logger
}

type node struct {
	*Ledger
	name, dir string
	port      *transport.Transport
	stop      func(testing.TB)
}

func newCluster(t testing.TB, names ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, addrs: map[string]string{}, nodes: map[string]*node{}}
	for _, name := range names {
		c.start(name, t.TempDir())
	}
	return c
}

// bootstrapped starts a cluster and waits for a leader.
func bootstrapped(t testing.TB, names ...string) *cluster {
	t.Helper()
	c := newCluster(t, names...)
	c.bootstrap(names...)
	return c
}

// bootstrap forms a cluster of the started nodes, and elects a leader without waiting for a timeout.
func (c *cluster) bootstrap(names ...string) {
	c.t.Helper()
	for _, n := range c.nodes {
		if err := n.Bootstrap(c.servers(names...)); err != nil {
			c.t.Fatal(err)
		}
	}
	if err := c.nodes[names[0]].Elect(); err != nil {
		c.t.Fatal(err)
	}
	c.leader()
}

func (c *cluster) servers(names ...string) []Server {
	var servers []Server
	for _, name := range names {
		servers = append(servers, Server{Node: name, Address: c.address(name), Voter: true, Disk: c.nodes[name].cfg.Disk})
	}
	return servers
}

func (c *cluster) address(name string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.addrs[name]
}

// start starts or restarts a node, on a new port.
func (c *cluster) start(name, dir string) *node {
	c.t.Helper()
	port, err := transport.Listen(transport.Config{Address: "127.0.0.1:0"})
	if err != nil {
		c.t.Fatal(err)
	}
	c.mu.Lock()
	c.addrs[name] = port.Addr().String()
	c.mu.Unlock()
	timing := c.timing
	if timing == (Timing{}) {
		timing = calm
	}
	disk := ""
	if c.disks {
		if disk, err = DiskID(dir); err != nil {
			c.t.Fatal(err)
		}
	}
	l, err := Open(Config{Node: name, Disk: disk, DataDir: dir, Stream: port.StreamLayer(), Address: c.address,
		Timing: timing, Voters: c.voters, Log: c.log})
	if err != nil {
		c.t.Fatal(err)
	}
	port.Serve()
	n := &node{Ledger: l, name: name, dir: dir, port: port}
	var once sync.Once
	n.stop = func(t testing.TB) {
		once.Do(func() {
			ctx, cancel := context.WithTimeout(context.Background(), longest)
			defer cancel()
			if err := l.Close(ctx); err != nil {
				t.Errorf("close %s: %v", name, err)
			}
			if err := port.Close(ctx); err != nil {
				t.Errorf("close the port of %s: %v", name, err)
			}
		})
	}
	c.t.Cleanup(func() { n.stop(c.t) })
	c.mu.Lock()
	c.nodes[name] = n
	c.mu.Unlock()
	return n
}

// kill stops a node abruptly.
func (c *cluster) kill(name string) {
	c.t.Helper()
	c.mu.Lock()
	n := c.nodes[name]
	delete(c.nodes, name)
	c.mu.Unlock()
	n.stop(c.t)
	holdPort(c.t, c.address(name))
}

// holdPort rejects connections to a killed node's address until the test ends. Its peers keep
// dialing it, and would take over a new node of the same name in another test that got the port.
func holdPort(t testing.TB, address string) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Logf("the port of a killed node is taken already: %v", err)
		return
	}
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_ = conn.Close()
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		accepting.Wait()
	})
}

// leader waits until all nodes know a leader that can commit.
func (c *cluster) leader() *node {
	c.t.Helper()
	var leader *node
	waitFor(c.t, "a leader that all nodes know", func() bool {
		leader = nil
		for _, n := range c.nodes {
			if n.Leading() {
				leader = n
			}
		}
		if leader == nil {
			return false
		}
		for _, n := range c.nodes {
			if n.Leader() != leader.name {
				return false
			}
		}
		ctx, cancel := context.WithTimeout(context.Background(), longest)
		defer cancel()
		return leader.Barrier(ctx) == nil
	})
	return leader
}

// wantSame waits until all nodes have exactly the leader's state.
func (c *cluster) wantSame() {
	c.t.Helper()
	want := stateOf(c.leader().Ledger)
	for name, n := range c.nodes {
		waitFor(c.t, fmt.Sprintf("%s to have the leader's state", name), func() bool {
			return bytes.Equal(stateOf(n.Ledger), want)
		})
	}
}

func stateOf(l *Ledger) []byte {
	var data []byte
	var err error
	l.View(func(s *pb.State) { data, err = encodeSnapshot(s) })
	if err != nil {
		panic(err)
	}
	return data
}

var waitFor = await.Until

func within(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), longest)
	t.Cleanup(cancel)
	return ctx
}

// discard returns a logger without output.
func discard() *slog.Logger { return slog.New(slog.DiscardHandler) }
