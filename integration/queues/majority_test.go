package queues

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func TestMajorityWorksWithoutTheNodeThatItJoined(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "queue"), testcluster.QueueServers, testcluster.Failover)
	s := newSite(t, c, "in", "out")
	s.deploy(foldersThroughQueue)
	s.pass("before")
	s.awaitRedundancy("orders")

	for _, n := range c.Nodes {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	// Nodes that join at the same time know only the first node.
	laterSeeds := regexp.MustCompile(`(join: \[[^,]+),.*\]`)
	for _, n := range c.Nodes[1:] {
		file := filepath.Join(n.Dir, "node.yaml")
		text, err := os.ReadFile(file)
		if err != nil || !laterSeeds.Match(text) {
			t.Fatalf("%s has no list of seeds: %v", file, err)
		}
		if err := os.WriteFile(file, laterSeeds.ReplaceAll(text, []byte("$1]")), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	s.pass("after the power failure")
}
