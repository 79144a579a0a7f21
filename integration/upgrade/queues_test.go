package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// queuedApplication passes orders through a queue to a directory that a secret names. The backlog
// queue has no reader until it is enabled, and the catalog stays at its source.
const queuedApplication = `
hosts: {edi: {clustered: true}}
receive_locations:
  orders: {host: edi, adapter: file, endpoint: {directory: DIR/orders, stable_for: 0s}, schedule: {every: 200ms}, to: [orders]}
  backlog: {host: edi, adapter: file, endpoint: {directory: DIR/backlog, stable_for: 0s}, schedule: {every: 200ms}, to: [backlog]}
  catalog: {host: edi, adapter: file, endpoint: {directory: DIR/catalog, stable_for: 0s, after_delivery: keep}, schedule: {every: 200ms}, to: [copies], track: content}
  once: {host: edi, adapter: file, endpoint: {directory: DIR/once, stable_for: 0s}, schedule: {every: 200ms}, to: [missing], keep: cluster}
  from-orders: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, to: [partner]}
  from-backlog: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: backlog}, to: [drained], enabled: DRAIN}
send_ports:
  orders: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: orders}}
  backlog: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: backlog}}
  partner: {host: edi, adapter: file, endpoint: {directory: "${secret:partner}", name: "{{fairlead.id}}", if_exists: rename}}
  drained: {host: edi, adapter: file, endpoint: {directory: DIR/drained, name: "{{fairlead.id}}", if_exists: rename}}
  copies: {host: edi, adapter: file, endpoint: {directory: DIR/copies, name: "{{file.name}}", if_exists: rename}}
  missing: {host: edi, adapter: file, endpoint: {directory: DIR/missing, name: "{{file.name}}", if_exists: rename}, retry: {attempts: 0, interval: 1s}}
`

// queuedFleet is a cluster in which the second release has stored a secret, a token, queued
// messages and kept content.
type queuedFleet struct {
	*fleet
	dir, token             string
	backlog, catalog, once []cluster.Item
}

func startQueuedFleet(t *testing.T, nodes int) *queuedFleet {
	t.Helper()
	f := &queuedFleet{dir: t.TempDir()}
	f.fleet = startFleet(t, nodes, secondRelease.build(t), func(c *cluster.Config) { c.QueueServers, c.TLS, c.Profile = true, true, "lan" })
	for _, name := range []string{"orders", "backlog", "catalog", "once", "partner", "drained", "copies"} {
		if err := os.Mkdir(f.path(name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	f.awaitQueueServers(t)
	eventually(t, "a secret and a token are stored", func() error {
		made, err := ask(t, f.Nodes[0], func(ctx context.Context, c *api.Client) (*api.NewToken, error) {
			if err := c.SetSecret(ctx, "partner", f.path("partner")); err != nil {
				return nil, err
			}
			return c.MakeToken(ctx, "monitoring", api.TokenRequest{Role: api.RoleViewer})
		})
		if err == nil {
			f.token = made.Secret
		}
		return err
	})
	f.deploy(t, false)
	f.backlog, f.catalog, f.once = putAll(t, f.path("backlog"), 20), putAll(t, f.path("catalog"), 5), putAll(t, f.path("once"), 1)
	arrived(t, f.path("copies"), f.catalog)
	eventually(t, "the backlog is queued", func() error {
		if left := files(t, f.path("backlog")); len(left) > 0 {
			return fmt.Errorf("%d files are left", len(left))
		}
		return nil
	})
	eventually(t, "the content is kept on the queue servers", func() error {
		return f.checkQueues(t, func(q api.Queue) bool { return q.Name == "kept~content" && q.Waiting == 1 })
	})
	if err := os.Remove(filepath.Join(f.path("once"), f.once[0].Name)); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f *queuedFleet) path(name string) string { return filepath.Join(f.dir, name) }

func (f *queuedFleet) deploy(t *testing.T, drain bool) {
	t.Helper()
	source := strings.NewReplacer("DIR", f.dir, "DRAIN", fmt.Sprint(drain)).Replace(queuedApplication)
	eventually(t, "the deployment is accepted", func() error {
		_, err := deploy(t, f.Nodes[0], source)
		return err
	})
}

// checkQueues returns nil if every queue server runs and, unless match is nil, a queue matches.
func (f *queuedFleet) checkQueues(t *testing.T, match func(api.Queue) bool) error {
	t.Helper()
	s, err := ask(t, f.Nodes[0], func(ctx context.Context, c *api.Client) (*api.Status, error) { return c.Status(ctx) })
	if err != nil {
		return err
	}
	running, found := 0, match == nil
	for _, n := range s.Nodes {
		if n.QueueServer == nil || n.QueueServer.State != "running" {
			continue
		}
		running++
		if len(n.QueueServer.Resets) > 0 {
			t.Fatalf("%s reports lost queues: %+v", n.Name, n.QueueServer.Resets)
		}
		for _, q := range n.QueueServer.Queues {
			found = found || match(q)
		}
	}
	if running < len(f.Nodes) || !found {
		return fmt.Errorf("%d queue servers run, queue found: %t", running, found)
	}
	return nil
}

func (f *queuedFleet) awaitQueueServers(t *testing.T) {
	t.Helper()
	eventually(t, "all queue servers run", func() error { return f.checkQueues(t, nil) })
}

// wantTokenAccepted relies on a node refusing a token that it does not know.
func (f *queuedFleet) wantTokenAccepted(t *testing.T, n *cluster.Node) {
	t.Helper()
	file, err := config.LoadNode(filepath.Join(n.Dir, "node.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for token, want := range map[string]int{f.token: http.StatusOK, f.token + "x": http.StatusUnauthorized} {
		eventually(t, n.Name+" checks tokens", func() error {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+file.Listen.HTTP+"/v1/version", nil)
			if err != nil {
				return err
			}
			req.Header.Set("Authorization", "Bearer "+token)
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			if resp.StatusCode != want {
				return fmt.Errorf("got status %d, want %d", resp.StatusCode, want)
			}
			return nil
		})
	}
}

// wantStoredMessages delivers the messages that the release has stored, and checks them.
func (f *queuedFleet) wantStoredMessages(t *testing.T) {
	t.Helper()
	if err := os.Mkdir(f.path("missing"), 0o700); err != nil {
		t.Fatal(err)
	}
	f.deploy(t, true)
	arrived(t, f.path("drained"), f.backlog)
	arrived(t, f.path("missing"), f.once)
	verify(t, f.path("copies"), f.catalog)
	f.awaitQueueServers(t)
}

func TestRollingUpgradeWithSecretsTokensAndQueues(t *testing.T) {
	before, now := secondRelease.build(t), currentBuild(t)
	t.Parallel()
	f := startQueuedFleet(t, 3)
	a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	orders := startStream(t, f.path("orders"))
	for _, step := range []struct {
		node *cluster.Node
		to   build
	}{
		{a, build{now.binary, before.adapters}}, // adapters may be replaced later
		{b, now},                                // a new queue server beside two old ones
		{c, now},
		{a, now},
	} {
		f.replace(t, step.node.Name, step.to)
		f.awaitQueueServers(t)
		f.wantTokenAccepted(t, step.node)
		f.deliverThrough(t, step.node.Name, f.path("partner"))
	}
	arrived(t, f.path("partner"), orders.finish(t))
	f.wantStoredMessages(t)
}

func TestSecondReleaseDataAndBackupOpenIntact(t *testing.T) {
	now := currentBuild(t)
	secondRelease.build(t)
	t.Parallel()
	f := startQueuedFleet(t, 1)
	n := f.Nodes[0]
	const passphrase = "correct horse"
	backup, err := ask(t, n, func(ctx context.Context, c *api.Client) ([]byte, error) { return c.Backup(ctx, passphrase) })
	if err = errors.Join(err, os.WriteFile(f.path("backup.age"), backup, 0o600)); err != nil {
		t.Fatal(err)
	}

	f.replace(t, n.Name, now)
	f.wantTokenAccepted(t, n)
	f.wantStoredMessages(t)
	arrived(t, f.path("partner"), putAll(t, f.path("orders"), 2))
	content, err := ask(t, n, func(ctx context.Context, c *api.Client) ([]byte, error) {
		list, err := c.Messages(ctx, api.MessageFilter{Location: "catalog", History: true})
		if err != nil || len(list.Messages) == 0 {
			return nil, errors.Join(err, errors.New("no message of the catalog is listed"))
		}
		found, err := c.Content(ctx, list.Messages[0].ID, 0)
		if err != nil {
			return nil, err
		}
		defer found.Body.Close()
		return io.ReadAll(found.Body)
	})
	if err != nil || !strings.HasPrefix(string(content), "order ") {
		t.Errorf("tracked content: got %q, %v", content, err)
	}

	stop(t, n)
	if err := os.RemoveAll(filepath.Join(n.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	restore := exec.CommandContext(t.Context(), now.binary, "restore", f.path("backup.age"), "-c", filepath.Join(n.Dir, "node.yaml"))
	restore.Env = append(os.Environ(), "FAIRLEAD_PASSPHRASE="+passphrase)
	if out, err := restore.CombinedOutput(); err != nil {
		t.Fatalf("restore: %v\n%s", err, out)
	}
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	f.wantTokenAccepted(t, n)
	for _, location := range []string{"orders", "from-orders"} {
		eventually(t, location+" is released", func() error {
			_, err := ask(t, n, func(ctx context.Context, c *api.Client) (*api.LocationStatus, error) {
				return c.SetLocation(ctx, location, api.LocationAsNew)
			})
			return err
		})
	}
	if err := put(f.path("orders"), order(2)); err != nil {
		t.Fatal(err)
	}
	arrived(t, f.path("partner"), []cluster.Item{order(0), order(1), order(2)}) // the secret is back
}
