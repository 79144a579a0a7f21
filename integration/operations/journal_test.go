package operations

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const storesContent = `
hosts: {files: {clustered: true}}
receive_locations:
  in: {host: files, adapter: file, track: content, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: files, adapter: file, endpoint: {directory: DIR/out}}
`

func mustRemove(t *testing.T, path ...string) {
	t.Helper()
	if err := os.RemoveAll(filepath.Join(path...)); err != nil {
		t.Fatal(err)
	}
}

// awaitReceipts waits for a complete export of the deliveries before a time.
func awaitReceipts(t *testing.T, cli testcluster.CLI, until time.Time, want int) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		out, err := cli.Try("message", "export", "--require-complete", "--until", until.Format(time.RFC3339Nano))
		if rows := strings.Count(out, ",delivered,"); err != nil || rows != want {
			return fmt.Errorf("the export has %d of %d deliveries: %v\n%s", rows, want, err, out)
		}
		return nil
	})
}

// deliverThree deploys storesContent in dir, and returns a time after the deliveries.
func deliverThree(t *testing.T, dir string, deploy func(string)) time.Time {
	t.Helper()
	m := &machine{&testcluster.Machine{}, t}
	m.Dir = dir
	in := m.folder("in")
	m.folder("out")
	deploy(strings.ReplaceAll(storesContent, "DIR", dir))
	in.put("a", "b", "c")
	in.has()
	return time.Now()
}

func TestRestoredClusterHasItsReceipts(t *testing.T) {
	t.Parallel()
	m, joined := newMachine(t), newMachine(t)
	m.Init("edi")
	m.startHealthy()
	delivered := deliverThree(t, m.Dir, m.deploy)
	m.Run("backup", "edi.age")
	m.Run("backup", "small.age", "--no-journal")
	m.Stop()
	for _, args := range [][]string{{"small.age"}, {"edi.age", "--rehearsal"}} {
		mustRemove(t, m.Dir, "data")
		m.Run(append([]string{"restore", "-c", "node.yaml"}, args...)...)
		if _, err := os.Stat(filepath.Join(m.Dir, "data", "journal")); err == nil {
			t.Errorf("restore %v has created a journal", args)
		}
	}

	mustRemove(t, m.Dir, "data")
	m.Run("restore", "edi.age", "-c", "node.yaml")
	m.startHeld()
	awaitReceipts(t, m.CLI, delivered, 3)
	joined.Create(strings.Fields(m.AwaitSuccess("cluster", "token"))[1:5]...)
	joined.Start()
	awaitReceipts(t, joined.CLI, delivered, 3)
}

// After a crash, the latest receipts are only in the log that the recovery discards.
func TestRecoveryKeepsTheLatestReceipts(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.Init("edi")
	m.startHealthy()
	delivered := deliverThree(t, m.Dir, m.deploy)
	m.Run("location", "stop", "in") // an entry after that time
	m.Stop()
	mustRemove(t, m.Dir, "data", "journal")
	mustRemove(t, m.Dir, "data", "history") // an export would fall back to it
	m.Run("cluster", "recover", "-c", "node.yaml", "--confirm", "edi")
	m.Start()
	awaitReceipts(t, m.CLI, delivered, 3)
}

func TestReplacingEveryNodeKeepsTheJournal(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Joined, testcluster.Adapters(t, "file"))
	delivered := deliverThree(t, t.TempDir(), func(text string) { c.MustDeploy(t, text, "files") })
	owner := c.AwaitOwner(t, "files", "")
	name := c.AwaitStatus(t, "the status", func(*api.Status) bool { return true }).Cluster.Name
	// A recovery empties the log, so that new nodes cannot get the receipts from it.
	for _, n := range c.Nodes {
		c.Stop(t, n)
	}
	first := c.Nodes[0]
	c.CLI(t, first).Run("cluster", "recover", "-c", filepath.Join(first.Dir, "node.yaml"), "--confirm", name)
	c.Restart(t, first)
	for _, n := range c.Nodes[1:] {
		mustRemove(t, n.Dir, "data", "raft")
		c.Restart(t, n)
	}
	c.AwaitVoters(t)
	for i, n := range c.Nodes {
		via := c.Nodes[(i+1)%len(c.Nodes)]
		out := c.CLI(t, via).Run("node", "drain", n.Name)
		if strings.Contains(out, "no remaining member") || strings.Contains(out, "has the stored content") != (n.Name == owner) {
			t.Errorf("%s has handled the messages, and the drain of %s says:\n%s", owner, n.Name, out)
		}
		c.Stop(t, n)
		if err := n.Replace(via); err != nil {
			t.Fatal(err)
		}
		c.AwaitReady(t, n)
		c.AwaitVoters(t)
	}
	for _, n := range c.Nodes {
		awaitReceipts(t, c.CLI(t, n), delivered, 3)
	}
}
