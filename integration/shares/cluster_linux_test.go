package shares

import (
	"context"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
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

// reportedDuplicates counts the possible-duplicate notices by file name.
func reportedDuplicates(t *testing.T, c *testcluster.Cluster) map[string]int {
	const kind = "possible-duplicate"
	reports := map[string]int{}
	for _, m := range messages(t, c, api.MessageFilter{Notice: kind}) {
		for _, notice := range m.Notices {
			if notice.Kind == kind {
				reports[m.Name]++
				t.Logf("%s: %s: %s", kind, m.Name, notice.Text)
			}
		}
	}
	return reports
}

func messages(t *testing.T, c *testcluster.Cluster, filter api.MessageFilter) []api.Message {
	var list *api.MessageList
	await.Success(t, testcluster.Timeout, func() error {
		return c.CallAny(t.Context(), func(ctx context.Context, client *api.Client) (err error) {
			list, err = client.Messages(ctx, filter)
			return err
		})
	})
	return list.Messages
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
