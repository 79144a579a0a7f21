package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// traffic keeps adding files to a folder until it is stopped.
type traffic struct {
	stop chan struct{}
	done chan []cluster.Item
}

func startTraffic(t *testing.T, folder string) *traffic {
	t.Helper()
	f := &traffic{make(chan struct{}), make(chan []cluster.Item, 1)}
	go func() { // ends with stop
		var sent []cluster.Item
		defer func() { f.done <- sent }()
		for i := 0; ; i++ {
			item := cluster.Item{Name: fmt.Sprintf("order-%d.edi", i), Content: fmt.Appendf(nil, "order %d", i)}
			staged := filepath.Join(folder, "."+item.Name)
			if os.WriteFile(staged, item.Content, 0o600) == nil && os.Rename(staged, filepath.Join(folder, item.Name)) == nil {
				sent = append(sent, item)
			}
			select {
			case <-f.stop:
				return
			case <-time.After(20 * time.Millisecond):
			}
		}
	}()
	return f
}

func (f *traffic) end() []cluster.Item {
	close(f.stop)
	return <-f.done
}

// leasesLost describes how often nodes have lost their lease since they started.
func leasesLost(t *testing.T, c *testcluster.Cluster) (lost string) {
	t.Helper()
	for _, n := range c.Nodes {
		client, err := n.Client()
		if err != nil {
			t.Fatal(err)
		}
		metrics, err := client.Metrics(t.Context())
		client.Close()
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(metrics)) {
			if value, ok := strings.CutPrefix(line, "fairlead_node_leases_lost_total "); ok && strings.TrimSpace(value) != "0" {
				lost += n.Name + " has lost " + strings.TrimSpace(value) + " leases; "
			}
		}
	}
	return lost
}

func settings(t *testing.T, c *testcluster.Cluster, do func(context.Context, *api.Client) (*api.ClusterSettings, error)) (s *api.ClusterSettings) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := c.CallAny(ctx, func(ctx context.Context, n *api.Client) (err error) {
		s, err = do(ctx, n)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestProfileChangeUnderTraffic(t *testing.T) {
	// Not parallel: no node may miss a 1.5 s lease.
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file"), testcluster.Profile("lan"))
	in, out := t.TempDir(), t.TempDir()
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {intake: {clustered: true}}
receive_locations:
  orders: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, to: [partner]}
send_ports:
  partner: {host: intake, adapter: file, endpoint: {directory: %q, name: "{{file.name}}", if_exists: replace}}
`, in, out), "intake")
	first := c.AwaitOwner(t, "intake", "")
	under := startTraffic(t, in)
	for _, step := range []struct {
		profile string
		lease   int64
	}{{"wan", 8000}, {"local", 1500}} { // Raft keeps the lan timeouts until the nodes restart
		s := settings(t, c, func(ctx context.Context, n *api.Client) (*api.ClusterSettings, error) {
			return n.SetCluster(ctx, api.ClusterChange{Profile: step.profile})
		})
		if s.Profile != step.profile || s.LeaseMS != step.lease || len(s.Nodes) != 3 || !s.Nodes[0].Restart {
			t.Errorf("after the change to %s the settings are %+v", step.profile, s)
		}
		wantLeases(t, c, step.lease)
	}
	if now := c.AwaitOwner(t, "intake", ""); now != first {
		t.Errorf("the host moved from %s to %s", first, now)
	}
	if lost := leasesLost(t, c); lost != "" {
		t.Error(lost)
	}
	for _, n := range c.Nodes { // rolling restart
		restart(t, c, n)
	}
	s := settings(t, c, func(ctx context.Context, n *api.Client) (*api.ClusterSettings, error) { return n.ClusterSettings(ctx) })
	if s.Profile != "local" || s.LeaseMS != 1200 || s.Nodes[0].Restart || s.Nodes[0].FileProfile != "lan" {
		t.Errorf("settings after restarting the nodes: %+v", s)
	}
	wantLeases(t, c, 1200)
	sent := under.end()
	await.Success(t, time.Minute, func() error {
		if have := len(testcluster.FinalNames(t, out)); have < len(sent) {
			return fmt.Errorf("%d of %d files arrived", have, len(sent))
		}
		return nil
	})
	testcluster.VerifyDirectory(t, sent, out)
}

// wantLeases waits until every node's lease has the expected duration: after a renewal, the
// remaining time is between half of it and all of it.
func wantLeases(t *testing.T, c *testcluster.Cluster, ms int64) {
	t.Helper()
	for _, n := range c.Nodes {
		await.Success(t, time.Minute, func() error {
			s, err := n.Status(t.Context())
			if err != nil {
				return err
			}
			for _, node := range s.Nodes {
				if node.Name == n.Name && (node.LeaseMS > ms || node.LeaseMS < ms/2) {
					return fmt.Errorf("%s has a lease for another %d ms, want up to %d", n.Name, node.LeaseMS, ms)
				}
			}
			return nil
		})
	}
}

// restart cleanly restarts a node and waits until it has rejoined.
func restart(t *testing.T, c *testcluster.Cluster, n *cluster.Node) {
	t.Helper()
	c.Restart(t, n)
	c.AwaitStatus(t, n.Name+" is back", func(s *api.Status) bool {
		for _, node := range s.Nodes {
			if node.Name == n.Name {
				return node.State == "alive" && node.LeaseMS > 0
			}
		}
		return false
	})
}
