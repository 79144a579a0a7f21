package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// application moves files from one directory and copies files from another.
func application(in, out, kept, copies, more string) string {
	return fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  orders:
    host: edi
    adapter: file
    endpoint: {directory: %q, stable_for: 0s}
    schedule: {every: 200ms}
    to: [partner]
  catalogue:
    host: edi
    adapter: file
    endpoint: {directory: %q, stable_for: 0s, after_delivery: keep}
    schedule: {every: 200ms}
    to: [copies]
%s
send_ports:
  partner: {host: edi, adapter: file, endpoint: {directory: %q, name: "{{file.name}}", if_exists: rename}}
  copies: {host: edi, adapter: file, endpoint: {directory: %q, name: "{{file.name}}", if_exists: rename}}
`, in, kept, more, out, copies)
}

// Three nodes are upgraded from the released version under traffic. One is downgraded once, one
// is killed, and deployments happen in between.
func TestRollingUpgradeUnderTraffic(t *testing.T) {
	t.Parallel()
	before, now := builds(t, released.First, "file")
	in, out, kept, copies := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
	app := func(more string) string { return application(in, out, kept, copies, more) }
	f := startFleet(t, 3, before)
	a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	if err := f.Deploy(t.Context(), "app.yaml", app("")); err != nil {
		t.Fatal(err)
	}
	known := putAll(t, kept, 20)
	arrived(t, copies, known)
	orders := startStream(t, in, out)
	act := func(node string) {
		t.Helper()
		f.deliverThrough(t, node, out)
	}

	f.replace(t, a, withAdapters(now, before)) // adapters may be upgraded later
	act(a.Name)
	if _, err := deploy(t, a, app("    source: elsewhere")); !isConflict(err, "receive_locations.catalogue.source", b.Name+", "+c.Name) {
		t.Errorf("deploy a key unknown to the other nodes: got %v, want an error that names them", err)
	}
	if _, err := setProfile(t, a, "lan"); !isConflict(err, "changing the cluster's profile", b.Name+", "+c.Name) {
		t.Errorf("profile change unsupported by the other nodes: got %v, want an error that names them", err)
	}
	for n, why := range map[*cluster.Node]string{a: b.Name + ", " + c.Name, b: "upgrade every node"} {
		_, err := ask(t, n, func(ctx context.Context, c *api.Client) (*api.ClusterSettings, error) {
			return c.EditSettings(ctx, api.SettingsEdit{Set: map[string]string{"listen.http_access": "token"}})
		})
		if !isConflict(err, "cluster-wide setting", why) {
			t.Errorf("a cluster-wide setting through %s: got %v, want it refused with %q", n.Name, err, why)
		}
	}
	if r, err := deploy(t, a, app("")); err != nil || r.Changed {
		t.Errorf("the same deployment again: got %+v, %v, want no change", r, err)
	}
	if r, err := deploy(t, a, app("    max_in_flight: 4")); err != nil || !r.Changed {
		t.Errorf("a deployment through the new node: got %+v, %v", r, err)
	}
	act(b.Name)

	f.replace(t, b, now)
	if _, err := deploy(t, c, app("    max_in_flight: 5")); err != nil {
		t.Errorf("a deployment through the old node: %v", err)
	}
	act(b.Name)
	if err := b.Kill(); err != nil {
		t.Fatal(err)
	}
	f.AwaitOwner(t, "edi", "")
	f.replace(t, b, withAdapters(before, now)) // downgrade, using data written by the new version
	act(b.Name)
	if text, err := ledgerVersion(t, a); err != nil || !strings.Contains(text, "version 2") {
		t.Errorf("with two nodes of the released version: %q, %v, want the ledger at version 2", text, err)
	}

	f.replace(t, c, now)
	f.replace(t, b, now)
	f.replace(t, a, now)
	f.finishUpgrade(t)
	if s, err := setProfile(t, a, "lan"); err != nil || s.Profile != "lan" || s.Nodes[0].Profile != testcluster.LongLeaseProfile {
		t.Errorf("a profile change after the upgrade: %+v, %v", s, err)
	}
	act(c.Name)
	arrived(t, out, orders.finish(t))
	verify(t, copies, known)

	f.Stop(t, b)
	f.SetBuild(t, b, before)
	if err := b.Start(); err != nil {
		t.Fatal(err)
	}
	await.Success(t, testcluster.Timeout, func() error {
		log, err := os.ReadFile(b.LogFile())
		if err == nil && !strings.Contains(string(log), "older than the cluster's ledger") {
			err = errors.New("the released version has not logged that a downgrade is no longer possible")
		}
		return err
	})
}

// deliverThrough moves host edi to a node, and waits until it has delivered some messages to out.
func (f *fleet) deliverThrough(t *testing.T, node, out string) {
	t.Helper()
	f.moveTo(t, node)
	from := len(files(t, out))
	await.Success(t, testcluster.Timeout, func() error {
		if f.AwaitOwner(t, "edi", "") != node || len(files(t, out)) < from+20 {
			return fmt.Errorf("%s has not delivered 20 messages", node)
		}
		return nil
	})
}

func setProfile(t *testing.T, n *cluster.Node, profile string) (*api.ClusterSettings, error) {
	t.Helper()
	return ask(t, n, func(ctx context.Context, c *api.Client) (*api.ClusterSettings, error) {
		return c.SetCluster(ctx, api.ClusterChange{Profile: profile})
	})
}

// isConflict reports whether err is an API conflict whose message contains all the words.
func isConflict(err error, words ...string) bool {
	var p *api.Problem
	return errors.As(err, &p) && p.Status == 409 && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(p.Error(), w) })
}
