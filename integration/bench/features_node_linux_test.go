package bench

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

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
	var polled time.Time
	idle := func() bool {
		status, err := n.client.Location(n.b.Context(), location)
		mustSucceed(n.b, err)
		if status.Suspended > 0 {
			n.b.Fatalf("location %s has suspended %d messages", location, status.Suspended)
		}
		return status.InFlight == 0
	}
	n.awaitSent(port, func() {
		if time.Since(polled) > time.Second && idle() {
			polled = time.Now()
			_, _ = n.client.SetLocation(n.b.Context(), location, api.LocationPoll) // a consumer cannot be polled
		}
	})
	if !await.Every(n.b.Context(), statusInterval, testcluster.Timeout, idle) {
		n.b.Fatalf("location %s still has messages in flight", location)
	}
}

// statusInterval is long, because the node's answers count as its CPU time.
const statusInterval = 100 * time.Millisecond

func (n *fedNode) awaitSent(port string, meanwhile func()) {
	var status *api.PortStatus
	await.Every(n.b.Context(), statusInterval, testcluster.Timeout, func() bool {
		meanwhile()
		var err error
		status, err = n.client.Port(n.b.Context(), port)
		mustSucceed(n.b, err)
		return int(status.Sent) >= n.total
	})
	if int(status.Sent) != n.total {
		n.b.Fatalf("port %s has sent %d of %d messages: %s", port, status.Sent, n.total, status.LastError)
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
