package bench

import (
	"context"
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

const (
	sharedMessages = 450 // per iteration
	sharedRate     = 10  // per second and node
)

const rateLimitedOnEveryNode = `
hosts:
  all: {clustered: false}
receive_locations:
  in: {host: all, max_in_flight: 4, to: [out], %s}
send_ports:
  out: {host: all, adapter: file, endpoint: {directory: %q, name: "{{fairlead.id}}"}, rate: %d/s}
`

// BenchmarkLoadOnEveryNode gives a backlog to three nodes whose ports are rate limited. It reports each
// node's share of the messages, and the throughput as a multiple of one node's limit.
func BenchmarkLoadOnEveryNode(b *testing.B) {
	b.Run("file", func(b *testing.B) {
		in, staging := b.TempDir(), b.TempDir()
		source := fmt.Sprintf("adapter: file, endpoint: {directory: %q, claim: true, stable_for: 0s}, schedule: {every: 1s}", in)
		measureShares(b, source, func(f cluster.Item) error {
			if err := os.WriteFile(filepath.Join(staging, f.Name), f.Content, 0o600); err != nil {
				return err
			}
			return os.Rename(filepath.Join(staging, f.Name), filepath.Join(in, f.Name))
		})
	})
	b.Run("jetstream", func(b *testing.B) {
		broker := testserver.StartBroker(b)
		source := fmt.Sprintf(`adapter: queue, endpoint: {broker: "nats://%s", user: tester, password: secret, stream: OUT, consumer: in, prefetch: 4}`, broker.Address(0))
		measureShares(b, source, func(f cluster.Item) error {
			_, err := broker.JetStream.Publish(b.Context(), "out.x", f.Content)
			return err
		})
	})
}

func measureShares(b *testing.B, source string, put func(cluster.Item) error) {
	b.Helper()
	c, out := testcluster.Start(b, 3), b.TempDir()
	c.MustDeploy(b, fmt.Sprintf(rateLimitedOnEveryNode, source, out, sharedRate), "all")
	var sent []cluster.Item
	for b.Loop() {
		for _, f := range cluster.Files(7, len(sent)+sharedMessages, 1<<10)[len(sent):] {
			if err := put(f); err != nil {
				b.Fatal(err)
			}
			sent = append(sent, f)
		}
		await.Success(b, 5*time.Minute, func() error {
			if have := len(testcluster.FinalNames(b, out)); have < len(sent) {
				return fmt.Errorf("%d of %d messages arrived", have, len(sent))
			}
			return nil
		})
	}
	testcluster.VerifyDirectory(b, sent, out)
	b.ReportMetric(float64(len(sent))/b.Elapsed().Seconds()/sharedRate, "x-one-node")
	byNode, total := messagesByNode(b, c)
	for _, n := range c.Nodes {
		b.ReportMetric(100*float64(byNode[n.Name])/float64(total), "%-"+n.Name)
	}
}

// messagesByNode counts the latest messages in the history by the node that handled them.
func messagesByNode(b *testing.B, c *testcluster.Cluster) (byNode map[string]int, total int) {
	b.Helper()
	var list api.MessageList
	err := c.CallAny(b.Context(), func(ctx context.Context, client *api.Client) error {
		got, err := client.Messages(ctx, api.MessageFilter{Location: "in", History: true, Limit: 1000})
		if err == nil {
			list = *got
		}
		return err
	})
	if err != nil {
		b.Fatal(err)
	}
	byNode = map[string]int{}
	for _, m := range list.Messages {
		byNode[m.Node]++
	}
	return byNode, len(list.Messages)
}
