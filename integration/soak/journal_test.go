//go:build linux

package soak

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/proof"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

var (
	journalMessages = flag.Int("messages", 250_000, "the number of messages in TestJournalLasts")
	journalFaults   = flag.Int("faults", 20, "the number of kills and power cuts in TestJournalLasts")
)

const maxBytesPerDelivery = 150

// Three nodes deliver through kills and power cuts, and are then replaced one by one and lost.
func TestJournalLasts(t *testing.T) {
	disks.Require(t)
	dir := testcluster.TempDir(t)
	nodeDisks := map[string]*disks.Disk{}
	t.Cleanup(func() {
		for _, d := range nodeDisks {
			must(t, d.Close())
		}
	})
	for _, name := range []string{"node-a", "node-b", "node-c"} {
		d, err := disks.Mount(disks.Ext4, filepath.Join(dir, name, "data"))
		must(t, err)
		nodeDisks[name] = d
	}
	c := testcluster.Start(t, 3, testcluster.Joined, testcluster.QueueServers, testcluster.InDir(dir))
	c.AwaitQueueServers(t)
	p := newPartners(t)
	c.MustDeploy(t, p.plan(), "main")
	p.put(t, *journalMessages)

	random := testcluster.Rand(t)
	for fault := 1; fault <= *journalFaults; fault++ {
		p.awaitRequests(t, p.wantRequests*fault/(*journalFaults+1))
		injectFault(t, c, nodeDisks, fault, random)
	}
	p.awaitRequests(t, p.wantRequests)
	arrived := p.awaitRest(t, c)
	wantExports(t, c.Nodes, arrived, time.Time{})

	for _, n := range c.Nodes {
		c.CLI(t, n).AwaitSuccess("node", "uncordon", n.Name) // a drain waits while the other nodes are quarantined
	}
	for i, n := range c.Nodes {
		other := c.Nodes[(i+1)%len(c.Nodes)]
		c.CLI(t, other).AwaitOutput("nothing stops", "node", "drain", n.Name)
		c.Stop(t, n)
		must(t, nodeDisks[n.Name].Close())
		delete(nodeDisks, n.Name)
		must(t, n.Replace(other))
		c.AwaitReady(t, n)
		c.AwaitVoters(t)
		c.AwaitQueueServers(t)
	}
	rows := wantExports(t, c.Nodes, arrived, time.Time{})
	size := datadir.Usage(filepath.Join(c.Nodes[0].Dir, "data", "journal"))
	t.Logf("%d rows take %d bytes each", rows, size/int64(rows))
	if size > int64(rows)*maxBytesPerDelivery {
		t.Errorf("the journal takes more than %d bytes for each delivery", maxBytesPerDelivery)
	}

	backedUp := time.Now()
	loseAndRestore(t, c)
	wantExports(t, c.Nodes[:1], arrived, backedUp)
}

// injectFault kills the owner or another node, or cuts the power of one node or of all.
func injectFault(t *testing.T, c *testcluster.Cluster, nodeDisks map[string]*disks.Disk, fault int, random *rand.Rand) {
	t.Helper()
	victims := []*cluster.Node{c.Node(c.AwaitOwner(t, "main", ""))}
	switch fault % 5 {
	case 0:
		victims = c.Nodes
	case 3:
		victims[0] = c.Nodes[random.IntN(len(c.Nodes))]
	}
	for _, n := range victims {
		must(t, n.Kill())
	}
	for _, n := range victims {
		if cutsPower := fault%2 == 0 || len(victims) > 1; cutsPower {
			must(t, nodeDisks[n.Name].PowerCycle())
		}
		must(t, n.Start())
	}
	for _, n := range victims {
		c.AwaitReady(t, n)
	}
}

func loseAndRestore(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	first := c.Nodes[0]
	cli := c.CLI(t, first)
	must(t, os.WriteFile(filepath.Join(c.Dir, "passphrase"), []byte("a passphrase for the soak"), 0o600))
	cli.Run("backup", "cluster.age", "--passphrase-file", "passphrase")
	for _, n := range c.Nodes {
		must(t, n.Kill())
		must(t, os.RemoveAll(filepath.Join(n.Dir, "data")))
	}
	cli.Run("restore", "cluster.age", "-c", filepath.Join(first.Dir, "node.yaml"), "--passphrase-file", "passphrase")
	must(t, first.Start())
	c.AwaitReady(t, first)
}

// wantExports requires each node's export to be complete without the history, and to have a row for each
// arrival. It returns the number of rows.
func wantExports(t *testing.T, nodes []*cluster.Node, arrived map[arrival]int, until time.Time) (rows int) {
	t.Helper()
	for _, n := range nodes {
		await.Success(t, time.Minute, func() error { // a new node is still copying
			return testcluster.Call(t.Context(), n, func(ctx context.Context, client *api.Client) (err error) {
				rows, err = compareExport(ctx, client, arrived, until)
				return err
			})
		})
	}
	return rows
}

func compareExport(ctx context.Context, client *api.Client, arrived map[arrival]int, until time.Time) (rows int, _ error) {
	exported, repeated := map[arrival]int{}, map[arrival]bool{}
	coverage, err := proof.EachRow(ctx, client, apitypes.DeliveryFilter{Until: until}, func(r proof.Row) {
		a := arrival{port: r["port"], sum: r["sha256"]}
		if r["written"] != "" {
			a.file = filepath.Base(r["written"])
		}
		if r["outcome"] != apitypes.OutcomeDelivered {
			a.port += " (" + r["outcome"] + ")"
		}
		rows++
		exported[a]++
		repeated[a] = repeated[a] || r["repeat"] != ""
	})
	if err != nil {
		return 0, err
	}
	if !coverage.Complete || len(coverage.Notes) > 0 {
		return 0, fmt.Errorf("the journal does not cover everything: %v %v", coverage.Gaps, coverage.Notes)
	}
	wrong := map[string]string{} // an example for each port
	for a, times := range arrived {
		if exported[a] == 0 || exported[a] < times && !repeated[a] {
			wrong[a.port+" lacks rows"] = fmt.Sprintf("%v arrived %d times, and has %d rows", a, times, exported[a])
		}
	}
	for a, times := range exported {
		if times > arrived[a] {
			wrong[a.port+" has other rows"] = fmt.Sprintf("%v has %d rows, and arrived %d times", a, times, arrived[a])
		}
	}
	if len(wrong) > 0 {
		return 0, fmt.Errorf("the export differs: %q", wrong)
	}
	return rows, nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
