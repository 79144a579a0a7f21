package shares

import (
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// The owner is killed during a backlog. Files are named by message ID, so a duplicate would stay visible.
func TestFailoverOnNFS(t *testing.T) {
	guest.Run(t, guest.NFS4, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in", "out")
		partner, c := s.Client(t, "partner"), startCluster(t, s, 3)
		c.MustDeploy(t, `
hosts:
  edi: {clustered: true}
receive_locations:
  inbox: {host: edi, adapter: file, endpoint: {directory: /mnt/share/in, stable_for: 0s}, schedule: {every: 1s}, to: [outbox]}
send_ports:
  outbox: {host: edi, adapter: file, endpoint: {directory: /mnt/share/out}, rate: 5/s}
`, "edi")
		files := cluster.Files(1, 40, 64<<10)
		put := func(files []cluster.Item) {
			for _, f := range files {
				must(t, testcluster.PutFile(partner.Path("in", f.Name), f.Content, 0o644))
			}
		}
		owner := c.AwaitOwner(t, "edi", "")
		put(files[:30])
		testcluster.AwaitFiles(t, s.Path("out"), 5)
		must(t, c.Node(owner).Kill())
		t.Logf("killed %s after %d files", owner, len(testcluster.FinalNames(t, s.Path("out"))))
		put(files[30:])

		testcluster.AwaitFiles(t, s.Path("out"), len(files))
		testcluster.AwaitEmpty(t, s.Path("in"), testcluster.Timeout)
		testcluster.VerifyDirectory(t, files, s.Path("out"))
	})
}
