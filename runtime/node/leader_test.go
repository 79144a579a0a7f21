package node

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// A new cluster accepts a deployment immediately, and a restarted one immediately knows what is
// deployed.
func TestCommandsAtStartupWaitForLeader(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "fl") // short enough for a socket's path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	port, release, err := freeport.Take(3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	socket := filepath.Join(dir, "s")
	file, err := config.ParseNode("node.yaml", fmt.Appendf(nil, `
node: {name: node-a, data_dir: %q, adapter_dirs: [%q]}
listen: {gossip: "127.0.0.1:%d", cluster: "127.0.0.1:%d", http: "127.0.0.1:%d", socket: %q}
cluster: {name: test, bootstrap_expect: 1, profile: wan}
`, dir, dir, port, port+1, port+2, socket))
	if err != nil {
		t.Fatal(err)
	}
	client, err := api.Dial("unix:" + socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)

	stop := startNode(ctx, t, file)
	reply, err := client.Deploy(ctx, api.DeployRequest{Source: "hosts: {h: {clustered: true}}"})
	if err != nil || reply.Version != 1 {
		t.Fatalf("deploy right after a start: got %+v, %v", reply, err)
	}
	stop()
	stop = startNode(ctx, t, file)
	defer stop()
	if _, err := client.SetHost(ctx, "h", api.HostStop); err != nil {
		t.Errorf("command right after a start: %v", err)
	}
}

// startNode starts a node and returns a function that stops it.
func startNode(ctx context.Context, t *testing.T, file *config.Node) (stop func()) {
	t.Helper()
	n, err := New(Config{File: file, Version: "test", Log: testlog.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Start(ctx); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := n.Stop(ctx); err != nil {
			t.Errorf("stop: %v", err)
		}
	}
}

func TestStoppingLeaderStepsDownBeforeItHandsOverGroups(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, longLease, longLease, longLease)
	var leader *Node
	until(t, "every node votes and has a lease", func() bool {
		leader = nil
		for _, n := range nodes {
			servers, _ := n.ledger.Servers()
			votes := slices.ContainsFunc(servers, func(s ledger.Server) bool { return s.Voter && s.Node == n.name })
			if !votes || !n.leaseHolder.Lease().Valid() {
				return false
			}
			if n.ledger.Leading() {
				leader = n
			}
		}
		return leader != nil
	})
	stillLed := true
	leave := leader.leave
	leader.leave = func() {
		stillLed = leader.ledger.Leading()
		leave()
	}
	if err := leader.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if stillLed {
		t.Error("the node still led the ledger when it began to hand over its groups")
	}
}
