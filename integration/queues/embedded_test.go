package queues

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// throughTheQueue moves files to an embedded queue and from there to a directory. Files are
// named by message ID, so a duplicate in the queue produces two files.
const throughTheQueue = `
hosts:
  intake: {clustered: true}
  outbound: {clustered: true}
receive_locations:
  drop: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 200ms}, to: [orders]}
  orders-in: {host: outbound, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, to: [partner]}
send_ports:
  orders: {host: intake, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, retry: {attempts: 50, interval: 1s}}
  partner: {host: outbound, adapter: file, endpoint: {directory: %q, name: "{{file.name}}.{{fairlead.id}}"}}
`

// faultDuration is how long the test keeps killing nodes. It is two minutes if FAIRLEAD_SOAK is
// set.
func faultDuration() time.Duration {
	if os.Getenv("FAIRLEAD_SOAK") != "" {
		return 2 * time.Minute
	}
	return 21 * time.Second
}

const killEvery = 10 * time.Second

func TestTheEmbeddedQueueDeliversOnceAcrossNodeKills(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "queue"), testcluster.Failover, testcluster.Witness, testcluster.QueueServers)
	in, out := t.TempDir(), t.TempDir()
	c.AwaitQueueServers(t)
	c.MustDeploy(t, fmt.Sprintf(throughTheQueue, in, out), "intake", "outbound")

	hurt := faultDuration()
	files := cluster.Files(5, 25*int(hurt/time.Second), 8<<10)
	fed := testcluster.Feed(t, files, hurt, func(_ int, f cluster.Item) {
		hidden := filepath.Join(in, "."+f.Name)
		if err := os.WriteFile(hidden, f.Content, 0o600); err != nil {
			t.Error(err)
		} else if err := os.Rename(hidden, filepath.Join(in, f.Name)); err != nil {
			t.Error(err)
		}
	})
	// A queue is created on first use, which requires all three servers.
	testcluster.AwaitFiles(t, out, 1)
	for i, end := 0, time.Now().Add(hurt); time.Now().Before(end); i++ {
		next := time.Now().Add(killEvery)
		n := c.Nodes[i%len(c.Nodes)]
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
		t.Logf("killed %s; %d of %d files have arrived", n.Name, len(testcluster.FinalNames(t, out)), len(files))
		pause.For(t.Context(), time.Until(next))
	}
	fed.Wait()
	testcluster.AwaitFiles(t, out, len(files))
	// Any duplicate would still be queued or in flight.
	await.Success(t, await.Limit, func() error { return unsettled(t, c) })
	testcluster.VerifyDirectory(t, files, out)
}

// unsettled describes the messages that are not settled yet.
func unsettled(t *testing.T, c *testcluster.Cluster) error {
	t.Helper()
	s, err := c.Status(t.Context())
	if err != nil {
		return err
	}
	var left []error
	known := false
	for _, n := range s.Nodes {
		if n.QueueServer == nil {
			continue
		}
		for _, q := range n.QueueServer.Queues {
			known = known || q.Name == "orders"
			if q.Waiting > 0 {
				left = append(left, fmt.Errorf("%d messages in queue %s", q.Waiting, q.Name))
			}
		}
	}
	for _, l := range s.ReceiveLocations {
		if l.InFlight+l.InDoubt+l.Suspended > 0 {
			left = append(left, fmt.Errorf("location %s has %d in flight, %d in doubt, %d suspended", l.Name, l.InFlight, l.InDoubt, l.Suspended))
		}
	}
	if !known {
		left = append(left, errors.New("no queue server reports the queue"))
	}
	return errors.Join(left...)
}

func TestDeployRequiresQueueServers(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := c.Deploy(ctx, "test.yaml", fmt.Sprintf(throughTheQueue, t.TempDir(), t.TempDir()))
	if err == nil || !strings.Contains(err.Error(), "cluster set queue_server.enabled=true") || !strings.Contains(err.Error(), "node-a") {
		t.Errorf("got %v, want an error that names the fix and the node", err)
	}
}
