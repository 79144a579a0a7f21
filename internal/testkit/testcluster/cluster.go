// Package testcluster runs the built programs for integration tests. [Start] starts a whole
// cluster, a [Machine] is one node that the test sets up itself, and [CLI] runs commands.
//
// Every cluster has its own ports and directory, so tests can run in parallel, and every wait has
// a deadline. [Start] and [NewMachine] skip the test under -short, and wait for a slot on the machine.
// The lease is long unless the test asks for [Failover], which makes it run alone.
package testcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/slots"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Timeout limits each command and wait. It only has to detect a hang, so it allows for a busy machine.
const Timeout = 3 * time.Minute

// Cluster is a running cluster. Methods that take a testing.TB fail the test on error.
type Cluster struct {
	*cluster.Cluster
	// Dir holds the nodes' directories. Tests may add their own files.
	Dir string

	mu     sync.Mutex
	builds []Build // by node index
}

// Start starts a cluster and waits until every node is ready and votes. The nodes are killed when
// the test ends, and their logs are printed if it has failed.
func Start(t testing.TB, nodes int, options ...Option) *Cluster {
	t.Helper()
	skipIfShort(t)
	return StartEvenIfShort(t, nodes, options...)
}

// StartEvenIfShort is like [Start], but does not skip the test under -short.
func StartEvenIfShort(t testing.TB, nodes int, options ...Option) *Cluster {
	t.Helper()
	Reserve(t, options...)
	c, err := Launch(Current(t), TempDir(t), nodes, options...)
	must(t, err)
	for _, n := range c.Nodes {
		LogOnFailure(t, n.LogFile())
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, n := range c.Nodes {
		c.AwaitReady(t, n)
	}
	c.AwaitVoters(t)
	return c
}

// Reserve gives a test the share of the machine that a cluster with these options needs: a slot, and
// the whole machine if its lease is short.
func Reserve(t testing.TB, options ...Option) {
	t.Helper()
	cfg := cluster.Config{Profile: LongLeaseProfile}
	for _, option := range options {
		option(&cfg)
	}
	if cfg.Profile != LongLeaseProfile {
		solo.Require(t)
	}
	slots.Take(t)
}

// Launch starts the processes of a cluster without waiting for them. It is for callers that handle
// failures themselves, and that call [Reserve] and Close.
func Launch(b Build, dir string, nodes int, options ...Option) (*Cluster, error) {
	cfg := cluster.Config{Binary: b.Binary, Adapters: b.Adapters, Dir: dir, Nodes: nodes, Profile: LongLeaseProfile}
	for _, option := range options {
		option(&cfg)
	}
	c := &Cluster{Dir: cfg.Dir, builds: slices.Repeat([]Build{{cfg.Binary, cfg.Adapters}}, cfg.Nodes)}
	wrap := cfg.Wrap
	cfg.Wrap = func(node int, command []string) []string {
		command[0] = c.build(node).Binary
		if wrap != nil {
			return wrap(node, command)
		}
		return command
	}
	var err error
	if c.Cluster, err = cluster.Start(cfg); err != nil {
		return nil, err
	}
	return c, nil
}

func (c *Cluster) build(node int) Build {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.builds[node]
}

// SetBuild selects the programs for a node's next start, and for its [Cluster.CLI].
func (c *Cluster) SetBuild(t testing.TB, n *cluster.Node, b Build) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	i, file := slices.Index(c.Nodes, n), filepath.Join(n.Dir, "node.yaml")
	text, err := os.ReadFile(file)
	must(t, err)
	text = bytes.ReplaceAll(text, fmt.Appendf(nil, "%q", c.builds[i].Adapters), fmt.Appendf(nil, "%q", b.Adapters))
	must(t, os.WriteFile(file, text, 0o600))
	c.builds[i] = b
}

// Stop shuts a node down cleanly and waits for it to exit.
func (c *Cluster) Stop(t testing.TB, n *cluster.Node) {
	t.Helper()
	must(t, n.Signal(syscall.SIGTERM))
	await.OrRetry(t, Timeout, func() error {
		if n.PID() != 0 {
			return fmt.Errorf("%s is still running after SIGTERM", n.Name)
		}
		return nil
	})
}

// Restart shuts a node down cleanly if it is running, starts it, and waits until it is ready.
func (c *Cluster) Restart(t testing.TB, n *cluster.Node) {
	t.Helper()
	if n.PID() != 0 {
		c.Stop(t, n)
	}
	must(t, n.Start())
	c.AwaitReady(t, n)
}

// AwaitReady waits until a node has a quorum and a lease.
func (c *Cluster) AwaitReady(t testing.TB, n *cluster.Node) {
	t.Helper()
	await.OrRetry(t, Timeout, func() error {
		if n.PID() == 0 {
			t.Fatalf("%s exited before it was ready", n.Name)
		}
		if err := Call(t.Context(), n, func(ctx context.Context, client *api.Client) error { return client.Ready(ctx) }); err != nil {
			return fmt.Errorf("%s is not ready: %w", n.Name, err)
		}
		return nil
	})
}

// AwaitVoters waits until every node knows that the cluster has all its voters. Until then, the
// cluster may not survive a failure.
func (c *Cluster) AwaitVoters(t testing.TB) {
	t.Helper()
	want := min((len(c.Nodes)-1)|1, 5) // the ledger keeps the number odd, and at most 5
	for _, n := range c.Nodes {
		await.OrRetry(t, Timeout, func() error {
			s, err := n.Status(t.Context())
			if err == nil && (!s.Cluster.Quorum || len(s.Cluster.Voters) < want) {
				err = fmt.Errorf("%s reports quorum %t and voters %v, want %d voters", n.Name, s.Cluster.Quorum, s.Cluster.Voters, want)
			}
			return err
		})
	}
}

// AwaitStatus returns the first status that satisfies ok.
func (c *Cluster) AwaitStatus(t testing.TB, what string, ok func(*api.Status) bool) *api.Status {
	t.Helper()
	s, err := c.waitStatus(t.Context(), what, ok)
	must(t, err)
	return s
}

// awaitStarted is like AwaitStatus, for a condition that says nothing about messages.
func (c *Cluster) awaitStarted(t testing.TB, what string, ok func(*api.Status) bool) *api.Status {
	t.Helper()
	s, err := c.waitStatus(t.Context(), what, ok)
	if err != nil {
		solo.Retry(t, err)
	}
	return s
}

func (c *Cluster) waitStatus(ctx context.Context, what string, ok func(*api.Status) bool) (*api.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	return c.WaitStatus(ctx, what, ok)
}

// AwaitOwner waits until a host runs on a node other than except, which may be empty, and returns
// that node's name.
func (c *Cluster) AwaitOwner(t testing.TB, host, except string) string {
	t.Helper()
	return cluster.Owner(c.awaitStarted(t, fmt.Sprintf("%s runs on a node other than %q", host, except), cluster.OwnedBy(host, except)), host)
}

// AwaitQueueServers waits until the queue server on every node accepts messages.
func (c *Cluster) AwaitQueueServers(t testing.TB) {
	t.Helper()
	c.awaitStarted(t, "every queue server runs", func(s *api.Status) bool {
		running := 0
		for _, n := range s.Nodes {
			if n.QueueServer != nil && n.QueueServer.State == "running" {
				running++
			}
		}
		return running == len(c.Nodes)
	})
}

// MustDeploy deploys a file and waits until the given hosts run.
func (c *Cluster) MustDeploy(t testing.TB, source string, hosts ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	must(t, c.Deploy(ctx, "test.yaml", source))
	c.awaitStarted(t, "the hosts run", cluster.Running(hosts...))
}

// CallAny calls the API of each running node in turn until one call succeeds.
func (c *Cluster) CallAny(ctx context.Context, call func(context.Context, *api.Client) error) error {
	err := errors.New("no node is running")
	for _, n := range c.Nodes {
		if n.PID() == 0 {
			continue
		}
		if err = Call(ctx, n, call); err == nil {
			break
		}
	}
	return err
}

// Call calls the API of one node, with a deadline.
func Call(ctx context.Context, n *cluster.Node, call func(context.Context, *api.Client) error) error {
	client, err := n.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	return call(ctx, client)
}

// CLI returns a runner for commands against a node. They run in Dir, with the node's own build.
func (c *Cluster) CLI(t testing.TB, n *cluster.Node) CLI {
	return CLI{t: t, Binary: c.build(slices.Index(c.Nodes, n)).Binary, Dir: c.Dir, Env: []string{"FAIRLEAD_ADDRESS=unix:" + n.Socket()}}
}

func skipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("runs real nodes")
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
