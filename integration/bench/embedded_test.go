package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const embeddedToEmbedded = `
hosts:
  carrier: {clustered: true, possible_owners: [node-a]}
receive_locations:
  in:
    host: carrier
    adapter: queue
    endpoint: {broker: "embedded:", queue: IN, prefetch: %[1]d}
    max_in_flight: %[1]d
    delivery: %[2]s
    track: none
    to: [out]
send_ports:
  out: {host: carrier, adapter: queue, max_in_flight: %[1]d, endpoint: {broker: "embedded:", queue: OUT}}
`

// BenchmarkEmbeddedQueue is BenchmarkQueueToQueue on embedded queues with three replicas, in a cluster
// of two members and a witness. The plain loop uses queues with the same settings, and connects to
// the same server as the adapter.
func BenchmarkEmbeddedQueue(b *testing.B) {
	for _, delivery := range []string{"exactly-once", "at-least-once"} {
		b.Run(delivery, func(b *testing.B) {
			c := testcluster.Start(b, 3, func(cfg *cluster.Config) {
				cfg.Join, cfg.Witness, cfg.QueueServers, cfg.Profile = true, true, true, "lan"
			})
			c.AwaitQueueServers(b)
			q := &queueBench{js: connectEmbedded(b, c.Nodes[0]), streams: map[string]jetstream.Stream{}, subjects: map[string]string{}}
			q.content = make([]byte, queueSize)
			for _, name := range []string{"PLAININ", "PLAINOUT", "IN", "OUT"} {
				q.subjects[name] = queuestore.SubjectPrefix + name
				await.Success(b, time.Minute, func() error {
					ctx, cancel := context.WithTimeout(b.Context(), 5*time.Second)
					defer cancel()
					var err error
					if q.streams[name], err = queuestore.Ensure(ctx, q.js, name, queueserver.FullReplicas); err != nil {
						return err
					}
					return nil
				})
			}
			c.MustDeploy(b, fmt.Sprintf(embeddedToEmbedded, queueWindow, delivery), "carrier")
			program := filepath.Join(testcluster.Current(b).Adapters, queueserver.Program)
			q.costs = newCosts(b, &testserver.Server{Server: &servers.Server{Dir: program}}, c)
			q.compare(b)
		})
	}
}

// connectEmbedded connects to a node's queue server as its adapters do.
func connectEmbedded(b *testing.B, n *cluster.Node) jetstream.JetStream {
	b.Helper()
	var access protocol.QueueAccess
	data, err := os.ReadFile(filepath.Join(n.Dir, "data", "queue", "access.json"))
	if err != nil || json.Unmarshal(data, &access) != nil {
		b.Fatalf("no access to the queue server of %s: %v", n.Name, err)
	}
	nc, err := nats.Connect("nats://"+access.Address, nats.UserInfo(access.User, access.Password))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(nc.Close)
	js, err := jetstream.New(nc, jetstream.WithPublishAsyncMaxPending(queueWindow), jetstream.WithDefaultTimeout(time.Minute))
	if err != nil {
		b.Fatal(err)
	}
	return js
}
