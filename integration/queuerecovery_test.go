package integration

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
)

// Two of three nodes lose the ledger, and the third node recovers alone. The queues of all three
// nodes remain intact.
func TestQueuesSurviveLossOfLedgerMajority(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	c := startCluster(t, 3, func(cfg *cluster.Config) { cfg.QueueServers = true })
	in, out := t.TempDir(), t.TempDir()
	awaitQueueServers(t, c)
	deploy(t, c, fmt.Sprintf(throughTheQueue, in, out), "intake", "outbound")
	setPartnerPort(t, c, "stop")
	files := cluster.Files(9, 10, 1<<10)
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(in, f.Name), f.Content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, time.Minute, func() string {
		if left := len(finalNames(t, in)); left > 0 {
			return fmt.Sprintf("%d files are not in the queue yet", left)
		}
		return ""
	})
	for _, n := range c.Nodes {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
	}

	left, lost := c.Nodes[0], c.Nodes[1:]
	recovery := exec.CommandContext(ctx, filepath.Join(repo(t), "bin", "fairlead"), "cluster", "recover", "-c", filepath.Join(left.Dir, "node.yaml"), "--confirm", "demo")
	if said, err := recovery.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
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
	awaitQueueServers(t, c)
	setPartnerPort(t, c, "start")
	awaitFiles(t, out, len(files))
	verifyDirectory(t, files, out)
}
