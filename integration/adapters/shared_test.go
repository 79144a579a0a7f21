package adapters

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// onEveryNode moves claimed files to a stream and from there to a directory. Files are named by
// message ID, so a duplicate on either leg produces two files. The rate keeps every node busy.
const onEveryNode = `
hosts:
  all: {clustered: %[1]v}
receive_locations:
  drop: {host: all, adapter: file, endpoint: {directory: %[2]q, claim: true, stable_for: 0s}, schedule: {every: 200ms}, max_in_flight: 4, to: [orders]}
  orders-in:
    host: all
    adapter: queue
    endpoint: {broker: "nats://%[4]s", user: tester, password: secret, stream: OUT, consumer: orders, ack_wait: 2s, prefetch: 4}
    max_in_flight: 4
    to: [partner]
send_ports:
  orders: {host: all, adapter: queue, endpoint: %[5]s, rate: 40/s}
  partner: {host: all, adapter: file, endpoint: {directory: %[3]q, name: "{{fairlead.id}}"}, rate: 40/s}
`

func TestLocationsOnEveryNodeDeliverOnceAcrossAKillAndRedeployments(t *testing.T) {
	t.Parallel()
	c, b := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "queue"), testcluster.Failover), testserver.StartBroker(t)
	in, out := t.TempDir(), t.TempDir()
	redeploy := func(clustered bool) {
		c.MustDeploy(t, fmt.Sprintf(onEveryNode, clustered, in, out, b.Address(0), b.Endpoint("out.orders")), "all")
	}
	var files []cluster.Item
	all := cluster.Files(6, 1000, 1<<10)
	// load adds files, and returns when some of them have arrived.
	load := func() {
		before := len(files)
		files = all[:before+50]
		for _, f := range files[before:] {
			hidden := filepath.Join(in, "."+f.Name)
			if err := os.WriteFile(hidden, f.Content, 0o600); err != nil {
				t.Fatal(err)
			} else if err := os.Rename(hidden, filepath.Join(in, f.Name)); err != nil {
				t.Fatal(err)
			}
		}
		testcluster.AwaitFiles(t, out, before+10)
	}

	redeploy(false)
	for load(); !allNodesReceived(t, c, "drop") || !allNodesReceived(t, c, "orders-in"); load() {
		if len(files) > len(all)/2 {
			t.Fatalf("some node has received nothing of %d files", len(files))
		}
	}
	load()
	if err := c.Nodes[2].Kill(); err != nil {
		t.Fatal(err)
	}
	testcluster.AwaitFiles(t, out, len(files))
	for _, clustered := range []bool{true, false} {
		load()
		redeploy(clustered)
	}
	testcluster.AwaitFiles(t, out, len(files))
	await.Success(t, time.Minute, func() error { return unfinishedOnEveryNode(t, c, b, in) })
	testcluster.VerifyDirectory(t, files, out)
}

// allNodesReceived reports whether every node has received a message at the location.
func allNodesReceived(t *testing.T, c *testcluster.Cluster, location string) bool {
	t.Helper()
	byNode := map[string]int{}
	err := c.CallAny(t.Context(), func(ctx context.Context, client *api.Client) error {
		list, err := client.Messages(ctx, api.MessageFilter{Location: location, History: true, Limit: 1000})
		if err == nil {
			for _, m := range list.Messages {
				byNode[m.Node]++
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	delete(byNode, "")
	t.Logf("%s: %v", location, byNode)
	return len(byNode) == len(c.Nodes)
}

// unfinishedOnEveryNode describes what could still turn into a duplicate, or is stuck.
func unfinishedOnEveryNode(t *testing.T, c *testcluster.Cluster, b *testserver.Broker, in string) error {
	t.Helper()
	if left := testcluster.FinalNames(t, in); len(left) > 0 {
		return fmt.Errorf("files at the source: %v", left)
	}
	consumer, err := b.Stream.Consumer(t.Context(), "orders")
	if err != nil {
		return err
	}
	if info := consumer.CachedInfo(); info.NumPending > 0 || info.NumAckPending > 0 {
		return errors.New("the stream has unacknowledged messages")
	}
	s, err := c.Status(t.Context())
	if err != nil {
		return err
	}
	for _, l := range s.ReceiveLocations {
		if len(l.Nodes) != 2 || l.InFlight+l.InDoubt+l.Suspended > 0 {
			return fmt.Errorf("%+v", l)
		}
	}
	return nil
}
