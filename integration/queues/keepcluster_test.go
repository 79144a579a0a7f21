package queues

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// keptOnServers moves files that can be read only once, because the test deletes them.
const keptOnServers = `
hosts: {intake: {clustered: true}}
receive_locations:
  drop: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 200ms}, to: [partner], keep: cluster, max_in_flight: 64}
send_ports:
  partner: {host: intake, adapter: file, endpoint: {directory: %q, name: "{{file.name}}.{{fairlead.id}}"}}
`

// The owner's disk is lost after it receives the items and before it delivers them.
func TestKeptContentSurvivesLossOfOwnersDisk(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "queue"), testcluster.Failover, testcluster.Witness, testcluster.QueueServers)
	in, out := t.TempDir(), t.TempDir()
	c.AwaitQueueServers(t)
	c.MustDeploy(t, fmt.Sprintf(keptOnServers, in, out), "intake")
	setPartnerPort(t, c, "stop")
	files := cluster.Files(7, 51, 3<<20) // the last one is that large
	for _, f := range files {
		if err := testcluster.PutFile(filepath.Join(in, f.Name), f.Content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	await.Success(t, 2*time.Minute, func() error { return keptOnQueueServers(t, c, len(files)) })
	for _, f := range files {
		if err := os.Remove(filepath.Join(in, f.Name)); err != nil {
			t.Fatal(err)
		}
	}
	lost := c.Node(c.AwaitOwner(t, "intake", ""))
	if err := lost.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(lost.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	t.Logf("destroyed %s and its disk; %s took over", lost.Name, c.AwaitOwner(t, "intake", lost.Name))
	setPartnerPort(t, c, "start")
	testcluster.AwaitFiles(t, out, len(files))
	await.Success(t, time.Minute, func() error { return keptOnQueueServers(t, c, 0) })
	testcluster.VerifyDirectory(t, files, out)
}

// On a full disk, the queue server can fail at every start while the node keeps its lease.
func TestKeepClusterLeavesNodeWhoseQueueServerFails(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "queue"), testcluster.QueueServers)
	in, out := t.TempDir(), t.TempDir()
	c.AwaitQueueServers(t)
	c.MustDeploy(t, fmt.Sprintf(keptOnServers, in, out), "intake")
	await.Success(t, time.Minute, func() error { return keptOnQueueServers(t, c, 0) })
	owner := c.Node(c.AwaitOwner(t, "intake", ""))

	// Each start of the server writes this file, and cannot replace a directory.
	access := filepath.Join(owner.Dir, "data", "queue", "access.json")
	if err := errors.Join(os.Remove(access), os.MkdirAll(filepath.Join(access, "obstacle"), 0o700)); err != nil {
		t.Fatal(err)
	}
	if _, err := owner.SignalParts(syscall.SIGKILL, cluster.QueueServer); err != nil {
		t.Fatal(err)
	}
	files := cluster.Files(7, 5, 100)
	for _, f := range files {
		if err := testcluster.PutFile(filepath.Join(in, f.Name), f.Content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	testcluster.AwaitEmpty(t, in, 3*time.Minute)
	testcluster.VerifyDirectory(t, files, out)
	c.AwaitOwner(t, "intake", owner.Name)
}

// keptOnQueueServers returns an error unless the queue servers hold want items.
func keptOnQueueServers(t *testing.T, c *testcluster.Cluster, want int) error {
	t.Helper()
	s, err := c.Status(t.Context())
	if err != nil {
		return err
	}
	for _, n := range s.Nodes {
		if n.QueueServer == nil {
			continue
		}
		for _, q := range n.QueueServer.Queues {
			if q.Name == queueserver.ContentStream && int(q.Waiting) == want {
				return nil
			} else if q.Name == queueserver.ContentStream {
				return fmt.Errorf("%d items are kept on the queue servers, want %d", q.Waiting, want)
			}
		}
	}
	return errors.New("no queue server reports kept content")
}

func TestKeepClusterIsRefusedWithoutQueueServers(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := c.Deploy(ctx, "test.yaml", fmt.Sprintf(keptOnServers, t.TempDir(), t.TempDir()))
	if err == nil || !strings.Contains(err.Error(), "keep: cluster needs a queue server") || !strings.Contains(err.Error(), "cluster set queue_server.enabled=true") {
		t.Errorf("got %v, want an error that names the setting and the fix", err)
	}
}

// setPartnerPort starts or stops the send port "partner".
func setPartnerPort(t *testing.T, c *testcluster.Cluster, order string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := c.CallAny(ctx, func(ctx context.Context, client *api.Client) error {
		_, err := client.SetPort(ctx, "partner", order)
		return err
	}); err != nil {
		t.Fatal(err)
	}
}
