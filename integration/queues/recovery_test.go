package queues

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// Two of three nodes lose the ledger, and the third node recovers alone. The queues of all three
// nodes remain intact.
func TestQueuesSurviveLossOfLedgerMajority(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "queue"), testcluster.QueueServers)
	in, out := t.TempDir(), t.TempDir()
	c.AwaitQueueServers(t)
	c.MustDeploy(t, fmt.Sprintf(throughTheQueue, in, out), "intake", "outbound")
	setPartnerPort(t, c, "stop")
	files := cluster.Files(9, 10, 1<<10)
	for _, f := range files {
		if err := testcluster.PutFile(filepath.Join(in, f.Name), f.Content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	await.Success(t, time.Minute, func() error {
		if left := len(testcluster.FinalNames(t, in)); left > 0 {
			return fmt.Errorf("%d files are not in the queue yet", left)
		}
		return nil
	})
	for _, n := range c.Nodes {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
	}

	left, lost := c.Nodes[0], c.Nodes[1:]
	testcluster.NewCLI(t, left.Dir).Run("cluster", "recover", "-c", "node.yaml", "--confirm", "demo")
	for _, n := range lost {
		if err := os.RemoveAll(filepath.Join(n.Dir, "data", "raft")); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range c.Nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	c.AwaitQueueServers(t)
	setPartnerPort(t, c, "start")
	testcluster.AwaitFiles(t, out, len(files))
	testcluster.VerifyDirectory(t, files, out)
}
