package shares

import (
	"fmt"
	"os"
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

// The node is killed as the file appears, before it gets the server's reply, and the consumer takes the file.
func TestCrashWhilePublishingDeliversOnce(t *testing.T) {
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in", "out")
		partner, c := s.Client(t, "partner"), startCluster(t, s, 1)
		c.MustDeploy(t, fmt.Sprintf(folderRecipe, "stable_for: 0s"), "edi")
		node := c.Nodes[0]
		pids, err := node.PIDs() // listing them later would take too long
		must(t, err)
		link := s.Client(t, node.Name)
		link.DelayReplies(t, 200*time.Millisecond)

		must(t, testcluster.PutFile(partner.Path("in", "payment.txt"), []byte("pay 100"), 0o644))
		if !await.Every(t.Context(), 5*time.Millisecond, testcluster.Timeout, func() bool { return exists(s.Path("out", "payment.txt")) }) {
			t.Fatal("the file was not delivered")
		}
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGKILL) // a process may have exited with its parent
		}
		must(t, cluster.Gone(pids, await.Limit))
		if !exists(s.Path("in", "payment.txt")) {
			t.Fatal("the kill came after the delivery was complete")
		}
		link.DelayReplies(t, 0)
		await.Success(t, await.Limit, func() error { return os.Remove(partner.Path("out", "payment.txt")) })

		must(t, node.Start())
		testcluster.AwaitEmpty(t, s.Path("in"), testcluster.Timeout)
		if again := testcluster.FinalNames(t, s.Path("out")); len(again) > 0 {
			t.Errorf("the file was delivered again as %q", again)
		}
	})
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
