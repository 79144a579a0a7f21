package shares

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const visiblePlan = `
hosts:
  edi: {clustered: true}
receive_locations:
  inbox: {host: edi, adapter: file, endpoint: {directory: /mnt/share/in, stable_for: 0s}, schedule: {every: 1s}, to: [rename, fail, replace]}
  consumer: {host: edi, adapter: smb, endpoint: {%s, directory: drop, stable_for: 0s}, schedule: {every: 1s}, to: [erp]}
send_ports:
  rename: {host: edi, adapter: file, endpoint: {directory: /mnt/share/drop, name: "rename-{{filename}}", if_exists: rename}}
  fail: {host: edi, adapter: file, endpoint: {directory: /mnt/share/drop, name: "fail-{{filename}}", if_exists: fail}}
  replace: {host: edi, adapter: file, endpoint: {directory: /mnt/share/drop, name: "replace-{{filename}}", if_exists: replace}}
  erp: {host: edi, adapter: file, endpoint: {directory: %q, name: "{{filename}}", if_exists: rename}}
`

// Samba hides names with a leading dot, and a hard link keeps that attribute. Like Windows programs,
// an smb location skips hidden files.
func TestFilesDeliveredToSambaAreNotHidden(t *testing.T) {
	guest.Run(t, guest.SMB, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in", "drop")
		partner, c, erp := s.Client(t, "partner"), startCluster(t, s, 1, "smb"), t.TempDir()
		c.MustDeploy(t, fmt.Sprintf(visiblePlan, guest.SMBLogin, erp), "edi")
		must(t, testcluster.PutFile(partner.Path("in", "order.txt"), []byte("10 pencils"), 0o644))
		await.Success(t, await.Limit, func() error {
			if got := testcluster.FinalNames(t, erp); len(got) != 3 {
				return fmt.Errorf("the consumer has %q, want 3 files; the share still has %q", got, testcluster.FinalNames(t, s.Path("drop")))
			}
			return nil
		})
	})
}

// The node is killed between linking a file to its final name and removing its temporary name.
func TestCrashWhilePublishing(t *testing.T) {
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in", "out", "taken")
		consumer, c := s.Client(t, "consumer"), startCluster(t, s, 1)
		c.MustDeploy(t, fmt.Sprintf(folderRecipe, "stable_for: 0s"), "edi")

		if killAsFileAppears(t, s, c, "moved.txt", func(path string) error { return os.Rename(path, consumer.Path("taken", "moved.txt")) }) {
			t.Error("a file that the consumer had moved was delivered again")
		}
		// A deleted file leaves no evidence, so docs/guarantees.md allows a reported duplicate.
		if killAsFileAppears(t, s, c, "deleted.txt", os.Remove) && reportedDuplicates(t, c)["deleted.txt"] == 0 {
			t.Error("a file that the consumer had deleted was delivered again without a notice")
		}
	})
}

// killAsFileAppears sends a file, and kills the only node before it learns that the file has its name.
// It lets the consumer take the file, restarts the node, and reports whether the file arrives again.
func killAsFileAppears(t *testing.T, s *guest.Share, c *testcluster.Cluster, name string, take func(path string) error) bool {
	t.Helper()
	node := c.Nodes[0]
	client, consumer := s.Client(t, node.Name), s.Client(t, "consumer")
	pids, err := node.PIDs() // listing them later would take too long
	must(t, err)
	client.DelayReplies(t, 200*time.Millisecond)
	must(t, testcluster.PutFile(s.Client(t, "partner").Path("in", name), []byte("pay 100"), 0o644))
	if !await.Every(t.Context(), 5*time.Millisecond, testcluster.Timeout, func() bool { return exists(s.Path("out", name)) }) {
		t.Fatalf("%s was not delivered", name)
	}
	for _, pid := range pids {
		_ = syscall.Kill(pid, syscall.SIGKILL) // a process may have exited with its parent
	}
	must(t, cluster.Gone(pids, await.Limit))
	if left, _ := filepath.Glob(s.Path("out", ".fairlead-*")); len(left) == 0 {
		t.Fatal("the kill came after the delivery was complete")
	}
	client.DelayReplies(t, 0)
	await.Success(t, await.Limit, func() error { return take(consumer.Path("out", name)) })

	must(t, node.Start())
	testcluster.AwaitEmpty(t, s.Path("in"), testcluster.Timeout)
	return len(testcluster.FinalNames(t, s.Path("out"))) > 0
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
