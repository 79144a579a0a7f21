package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// All traffic between nodes uses mutual TLS here: Raft, leases, and content forwarded from the
// receiving node to the sending node.
func TestCrossNodeDeliveryOverMutualTLS(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file"), testcluster.TLS)
	in, out := t.TempDir(), t.TempDir()
	c.MustDeploy(t, fmt.Sprintf(`
hosts:
  intake: {clustered: true, preferred_owners: [node-a]}
  delivery: {clustered: true, preferred_owners: [node-b]}
receive_locations:
  drop:
    host: intake
    adapter: file
    endpoint: {directory: %q, stable_for: 0s}
    schedule: {every: 200ms}
    to: [partner]
send_ports:
  partner: {host: delivery, adapter: file, endpoint: {directory: %q, name: "{{file.name}}", if_exists: replace}}
`, in, out), "intake", "delivery")
	if a := c.AwaitOwner(t, "intake", ""); a == c.AwaitOwner(t, "delivery", "") {
		if _, err := c.Move(t.Context(), "delivery", ""); err != nil { // a node was late
			t.Fatal(err)
		}
		c.AwaitOwner(t, "delivery", a)
	}
	files := cluster.Files(3, 40, 3<<20) // some are large enough to be spooled
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(in, "."+f.Name), f.Content, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(filepath.Join(in, "."+f.Name), filepath.Join(in, f.Name)); err != nil {
			t.Fatal(err)
		}
	}
	await.Success(t, await.Limit, func() error {
		if have := len(testcluster.FinalNames(t, out)); have != len(files) {
			return fmt.Errorf("%d of %d files arrived", have, len(files))
		}
		return nil
	})
	var hashes []string
	for _, name := range testcluster.FinalNames(t, out) {
		data, err := os.ReadFile(filepath.Join(out, name))
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, cluster.Hash(data))
	}
	testcluster.Verify(t, files, hashes)
}
