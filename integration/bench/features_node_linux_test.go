package bench

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// fedNode is a single node with a folder of input files.
type fedNode struct {
	*testcluster.Cluster
	b      *testing.B
	client *api.Client
	feed   string
	// total and bytes count the files so far.
	total, bytes int
}

func startFedNode(b *testing.B, options ...testcluster.Option) *fedNode {
	c := testcluster.Start(b, 1, append(options, testcluster.Profile("lan"))...)
	client, err := c.Nodes[0].Client()
	mustSucceed(b, err)
	b.Cleanup(func() { client.Close() })
	return &fedNode{Cluster: c, b: b, client: client, feed: b.TempDir()}
}

func (n *fedNode) usage(f func()) usage { return usageDuring(n.b, n.Nodes[0].PID(), f) }

// fill adds files. They are HL7 messages, which every adapter accepts.
func (n *fedNode) fill(rng *rand.Rand, files, kib int) {
	for range files {
		n.total++
		content := []byte(strings.Replace(hl7Head, "NUMBER", fmt.Sprint(n.total), 1))
		for len(content) < kib<<10 {
			content = fmt.Appendf(content, "NTE|1||%x\r", rng.Uint64())
		}
		n.bytes += len(content)
		mustSucceed(n.b, testcluster.PutFile(filepath.Join(n.feed, fmt.Sprintf("order-%d.hl7", n.total)), content, 0o600))
	}
}

func (n *fedNode) command(location, command string) {
	_, err := n.client.SetLocation(n.b.Context(), location, command)
	mustSucceed(n.b, err)
}

// deliver polls a location until the port has sent all files so far, and the source is settled.
func (n *fedNode) deliver(location, port string) {
	idle := func() bool {
		status, err := n.client.Location(n.b.Context(), location)
		mustSucceed(n.b, err)
		if status.Suspended > 0 {
			n.b.Fatalf("location %s has suspended %d messages", location, status.Suspended)
		}
		return status.InFlight == 0
	}
	var checked time.Time
	n.await("port "+port+" to send every message", func() bool {
		if time.Since(checked) > time.Second {
			checked = time.Now()
			if idle() {
				_, _ = n.client.SetLocation(n.b.Context(), location, api.LocationPoll) // a consumer cannot be polled
			}
		}
		return n.hasSentAll(port)
	})
	n.await("location "+location+" to settle", idle)
}

func (n *fedNode) hasSentAll(port string) bool {
	status, err := n.client.Port(n.b.Context(), port)
	mustSucceed(n.b, err)
	if int(status.Sent) > n.total {
		n.b.Fatalf("port %s has sent %d messages instead of %d", port, status.Sent, n.total)
	}
	return int(status.Sent) == n.total
}

// await asks less and less often, because the node's answers count as its CPU time.
func (n *fedNode) await(what string, done func() bool) {
	deadline := time.Now().Add(testcluster.Timeout)
	for interval := 30 * time.Millisecond; !done(); interval = min(interval*3/2, time.Second) {
		if time.Now().After(deadline) {
			n.b.Fatalf("timed out waiting for %s", what)
		}
		pause.For(n.b.Context(), interval)
	}
}

// checkBytes fails if a port has sent less than the files hold. An envelope may add to them.
func (n *fedNode) checkBytes(port string) {
	await.Success(n.b, await.Limit, func() error {
		traffic, err := n.client.PortTraffic(n.b.Context(), port, "")
		if err != nil {
			return err
		}
		sent := 0
		for _, p := range traffic.Points {
			sent += int(p.Bytes)
		}
		if sent < n.bytes {
			return fmt.Errorf("port %s has sent %d of %d bytes", port, sent, n.bytes)
		}
		return nil
	})
}
