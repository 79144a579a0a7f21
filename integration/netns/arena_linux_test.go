package netns

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const (
	nodes = 5
	// host is the clustered host under test. Its group has the same name.
	host = "intake"
	// diskSize is the size of each node's data directory, a separate file system that the test
	// can fill.
	diskSize = "96m"

	// takeoverWithin is the time limit from losing the owner until a new owner is running: the
	// documented limit for the profile, plus a margin for a busy two-core machine.
	takeoverWithin = 10 * time.Second
	// convergeWithin is the time limit from the end of a fault until all nodes have rejoined and
	// agree.
	convergeWithin = 20 * time.Second
	// listedWithin is the longest pause between two listings.
	listedWithin = time.Minute
	// backlogWithin is the time limit for delivering the backlog that a fault caused.
	backlogWithin = 3 * time.Minute
	// askWithin is the timeout for one node's reply.
	askWithin = time.Second
)

const deployment = `
hosts:
  intake:
    clustered: true
    restart: {max: 60, within: 1m}
    failover: {max: 60, within: 1m, retry_after: 5s}
receive_locations:
  files:
    host: intake
    adapter: ftp
    endpoint: {address: "%[1]s", user: tester, password: secret, tls: none, directory: /out, stable_for: 0s, timeout: 5s}
    schedule: {every: 200ms}
    max_in_flight: 8
    to: [partner]
send_ports:
  partner:
    host: intake
    adapter: ftp
    endpoint: {address: "%[1]s", user: tester, password: secret, tls: none, directory: /in, timeout: 5s, name: "{{ftp.name}}~{{fairlead.id}}"}
    retry: {attempts: 1000, interval: 500ms}
`

// arena holds the cluster, its network, its servers and the observers.
type arena struct {
	net  *network
	c    *testcluster.Cluster
	ftp  *ftpServer
	feed *traffic
	rng  *rand.Rand
	cli  testcluster.CLI

	// owners maps each epoch of the group to its node, according to the ledger.
	owners map[uint64]string
}

func newArena(t *testing.T) *arena {
	t.Helper()
	a := &arena{rng: testcluster.Rand(t), owners: map[uint64]string{}}
	var err error
	if a.net, err = newNetwork(nodes); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := a.net.remove(); err != nil {
			t.Error(err)
		}
	})
	a.ftp = startFTP(t)
	testcluster.LogOnFailure(t, a.ftp.log())
	dir := testcluster.TempDir(t)
	a.cli = testcluster.NewCLI(t, dir)
	for i := range nodes {
		data := filepath.Join(dir, "node-"+string(rune('a'+i)), "data")
		if err := os.MkdirAll(data, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := syscall.Mount("fairlead", data, "tmpfs", 0, "mode=0700,size="+diskSize); err != nil {
			t.Fatalf("file system for node %d: %v", i, err)
		}
		t.Cleanup(func() { _ = syscall.Unmount(data, syscall.MNT_DETACH) })
	}
	a.c = testcluster.Start(t, nodes, testcluster.Adapters(t, "ftp"), testcluster.Failover, testcluster.TLS, testcluster.InDir(dir), func(cfg *cluster.Config) {
		cfg.Addresses, cfg.Wrap = a.net.addresses(), a.net.wrap
	})
	a.c.MustDeploy(t, fmt.Sprintf(deployment, net.JoinHostPort(hubAddress, strconv.Itoa(ftpPort))), host)
	a.feed = startTraffic(t, a.ftp, a.rng)
	return a
}

// remember copies the ledger's ownership history, which the ledger retains only for a while.
func (a *arena) remember(ctx context.Context) error {
	err := errors.New("no node runs")
	for _, n := range a.c.Nodes {
		if n.PID() == 0 {
			continue
		}
		if err = a.rememberFrom(ctx, n); err == nil {
			return nil
		}
	}
	return fmt.Errorf("the ledger's history: %w", err)
}

func (a *arena) rememberFrom(ctx context.Context, n *cluster.Node) error {
	client, err := n.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	events, err := client.Events(ctx, 0)
	if err != nil {
		return err
	}
	for _, e := range events {
		if e.Kind == "group-owned" && e.Group == host {
			a.owners[e.Epoch] = e.To
		}
	}
	return nil
}

// history returns the owners' addresses in ledger order.
func (a *arena) history() ([]string, error) {
	var epochs []uint64
	for e := range a.owners {
		epochs = append(epochs, e)
	}
	slices.Sort(epochs)
	var all []string
	for _, e := range epochs {
		i := a.number(a.owners[e])
		if i < 0 {
			return nil, fmt.Errorf("epoch %d belongs to unknown node %q", e, a.owners[e])
		}
		all = append(all, address(i))
	}
	return all, nil
}
