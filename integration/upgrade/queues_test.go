package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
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

// queuedFleet is a cluster in which a release has stored a secret, a token, queued
// messages and kept content.
type queuedFleet struct {
	*fleet
	dir, token             string
	backlog, catalog, once []cluster.Item
}

func startQueuedFleet(t *testing.T, nodes int, b testcluster.Build) *queuedFleet {
	t.Helper()
	f := &queuedFleet{dir: t.TempDir()}
	f.fleet = startFleet(t, nodes, b, testcluster.QueueServers, testcluster.TLS)
	for _, name := range []string{"orders", "backlog", "catalog", "once", "partner", "drained", "copies"} {
		if err := os.Mkdir(f.path(name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	f.awaitQueueServers(t)
	await.Success(t, testcluster.Timeout, func() error {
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
	await.Success(t, testcluster.Timeout, func() error {
		if left := files(t, f.path("backlog")); len(left) > 0 {
			return fmt.Errorf("%d files of the backlog are not queued", len(left))
		}
		return nil
	})
	await.Success(t, testcluster.Timeout, func() error {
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
	await.Success(t, testcluster.Timeout, func() error {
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
	await.Success(t, testcluster.Timeout, func() error { return f.checkQueues(t, nil) })
}

// wantTokenAccepted relies on a node refusing a token that it does not know.
func (f *queuedFleet) wantTokenAccepted(t *testing.T, n *cluster.Node) {
	t.Helper()
	awaitStatusCode(t, n, f.token, "/v1/version", http.StatusOK)
	awaitStatusCode(t, n, f.token+"x", "/v1/version", http.StatusUnauthorized)
}

// awaitStatusCode repeats a GET request with a token until the node answers with the wanted status.
func awaitStatusCode(t *testing.T, n *cluster.Node, token, path string, want int) {
	t.Helper()
	file, err := config.LoadNode(filepath.Join(n.Dir, "node.yaml"))
	must(t, err)
	awaitStatusCodeAt(t, file.Listen.HTTP, token, path, want)
}

func awaitStatusCodeAt(t *testing.T, address, token, path string, want int) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+path, nil)
		if err != nil {
			return err
		}
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := (&http.Client{Timeout: await.Limit}).Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode != want {
			return fmt.Errorf("GET %s on %s: got status %d, want %d", path, address, resp.StatusCode, want)
		}
		return nil
	})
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

func TestStoppedClusterKeepsSecretsTokensAndQueues(t *testing.T) {
	eachRelease(t, only(released.Second, released.Seventh), []string{"file", "queue"}, func(t *testing.T, before, now testcluster.Build) {
		f := startQueuedFleet(t, 3, before)
		orders := startStream(t, f.path("orders"), f.path("partner"))
		f.deliverThrough(t, f.Nodes[0].Name, f.path("partner"))
		f.replaceAll(t, now, f.Nodes...)
		f.awaitQueueServers(t)
		for _, n := range f.Nodes {
			f.wantTokenAccepted(t, n)
			f.deliverThrough(t, n.Name, f.path("partner"))
		}
		arrived(t, f.path("partner"), orders.finish(t))
		f.wantStoredMessages(t)
	})
}

func TestReleasedDataAndBackupOpenIntact(t *testing.T) {
	eachRelease(t, since(released.Second), []string{"file", "queue"}, testReleasedDataAndBackupOpenIntact)
}

func testReleasedDataAndBackupOpenIntact(t *testing.T, before, now testcluster.Build) {
	f := startQueuedFleet(t, 1, before)
	n := f.Nodes[0]
	const passphrase = "correct horse"
	backup, err := ask(t, n, func(ctx context.Context, c *api.Client) ([]byte, error) { return c.Backup(ctx, passphrase) })
	if err = errors.Join(err, os.WriteFile(f.path("backup.age"), backup, 0o600)); err != nil {
		t.Fatal(err)
	}

	f.replace(t, n, now)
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

	f.Stop(t, n)
	if err := os.RemoveAll(filepath.Join(n.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	cli := f.CLI(t, n)
	cli.Env = []string{"FAIRLEAD_PASSPHRASE=" + passphrase}
	cli.Run("restore", f.path("backup.age"), "-c", filepath.Join(n.Dir, "node.yaml"))
	f.Restart(t, n)
	f.wantTokenAccepted(t, n)
	for _, location := range []string{"orders", "from-orders"} {
		await.Success(t, testcluster.Timeout, func() error {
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
