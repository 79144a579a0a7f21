package crash

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// campaign runs a series of crashes on one node with one source and one destination.
type campaign struct {
	t    testing.TB
	node *victim
	from source
	to   destination
	// pushed is set if the source pushes items instead of being polled.
	pushed bool
	// all holds every item put into the source so far.
	all []cluster.Item
	rng *rand.Rand
	// handlerCrashes counts the handler crashes so far.
	handlerCrashes int
	// sizes are the sizes of the items in a batch.
	sizes []int
}

// Names in a campaign's deployment. The source and destination use separate hosts, so they run
// in separate processes even if they use the same adapter.
const (
	sourceHost = "intake"
	sinkHost   = "delivery"
)

// plan returns a deployment with one location and one port. location and port are extra YAML
// lines for each.
func plan(from, fromEndpoint, location, to, toEndpoint, port string) string {
	return fmt.Sprintf(`
hosts:
  intake: {clustered: true, restart: {max: 1000, within: 1m}}
  delivery: {clustered: true, restart: {max: 1000, within: 1m}}
receive_locations:
  items:
    host: intake
    adapter: %s
    endpoint: %s
    to: [partner]
%s
send_ports:
  partner:
    host: delivery
    adapter: %s
    endpoint: %s
    retry: {attempts: 100, interval: 200ms}
%s
`, from, fromEndpoint, indented(location), to, toEndpoint, indented(port))
}

func indented(lines string) string {
	if lines == "" {
		return ""
	}
	return "    " + strings.ReplaceAll(strings.TrimSpace(lines), "\n", "\n    ")
}

// polled returns the schedule that polls a listing source as often as possible.
func polled(kind string) string {
	if kind == "queue" {
		return ""
	}
	return "schedule: {every: 100ms}"
}

// newCampaign deploys to a new node. name keeps its source and destination apart from others in w.
func newCampaign(t testing.TB, w *world, name, from, to string) *campaign {
	t.Helper()
	adapter := strings.TrimSuffix(from, "-claimed")
	c := between(t, w.source(t, from, name), w.destination(t, to, name), adapter, to)
	c.pushed = from == "queue"
	c.node.deploy(plan(adapter, c.from.endpoint(), polled(adapter), to, c.to.endpoint(), ""))
	return c
}

// between starts a node with the named adapters and no deployment.
func between(t testing.TB, from source, to destination, adapters ...string) *campaign {
	t.Helper()
	return &campaign{t: t, node: newVictim(t, adapters...), from: from, to: to, rng: rand.New(rand.NewPCG(1, 2)), sizes: sizes}
}

// Item sizes in a batch: inline, empty, spooled and intermediate.
var sizes = []int{1 << 10, 0, 300 << 10, 70 << 10, 10 << 10}

// batch generates the next items. All non-empty items are distinct.
func (c *campaign) batch() []cluster.Item {
	items := make([]cluster.Item, len(c.sizes))
	for i, size := range c.sizes {
		content := make([]byte, size)
		for j := range content {
			content[j] = byte(c.rng.Uint32())
		}
		items[i] = cluster.Item{Name: fmt.Sprintf("item-%04d.edi", len(c.all)+i), Content: content}
	}
	return items
}

// put adds one more batch to the source.
func (c *campaign) put() {
	c.t.Helper()
	items := c.batch()
	c.all = append(c.all, items...)
	c.from.put(c.t, items...)
}

// settled waits until the node is idle, then checks all arrivals of the campaign.
func (c *campaign) settled() {
	c.t.Helper()
	c.awaitIdle()
	if v := c.verdict(); !v.OK() {
		c.t.Fatalf("%v\n%s", v, strings.Join(v.Problems, "\n"))
	}
}

// awaitIdle waits until the source is empty and the node has no pending work.
func (c *campaign) awaitIdle() {
	c.t.Helper()
	await.Success(c.t, settledWithin, func() error {
		if left := c.from.left(c.t); left != "" {
			return errors.New(left)
		}
		return c.node.unfinished(c.pushed)
	})
}

// verdict compares all inputs with all outputs.
func (c *campaign) verdict() cluster.Verdict {
	c.t.Helper()
	return cluster.Judge(c.all, c.to.hashes(c.t))
}
