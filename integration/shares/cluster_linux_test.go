package shares

import (
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// startCluster starts nodes that each have their own client, which s.Client(t, node.Name) returns.
// They find the share at guest.MountPoint, and have the file adapter and the named ones.
func startCluster(t *testing.T, s *guest.Share, nodes int, adapters ...string) *testcluster.Cluster {
	t.Helper()
	clients := make([]*guest.Client, nodes)
	for i := range clients {
		clients[i] = s.Client(t, "node-"+string(rune('a'+i)))
	}
	return testcluster.Start(t, nodes, testcluster.Adapters(t, append(adapters, "file")...), func(cfg *cluster.Config) {
		cfg.Wrap = func(node int, command []string) []string { return clients[node].Wrap(command) }
	})
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
