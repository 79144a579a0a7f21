package upgrade

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func (f *fleet) awaitUnfinishedUpgrade(t *testing.T) {
	t.Helper()
	f.AwaitStatus(t, "an unfinished upgrade", func(s *api.Status) bool { return s.Cluster.UpgradeFinishes != nil })
}

func TestUpgradeCanBeUndoneUntilADeploymentNeedsIt(t *testing.T) {
	eachRelease(t, only(released.Fourth, released.Fifth), []string{"file"}, func(t *testing.T, before, now testcluster.Build) {
		in, out, kept, copies := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
		app := application(in, out, kept, copies, "")
		const line = `defaults: "0.6"`
		f := startFleet(t, 3, before)
		node := f.Nodes[0]
		install := func(b testcluster.Build) {
			for _, n := range f.Nodes {
				f.replace(t, n, b)
			}
			f.deliverThrough(t, node.Name, out)
		}
		must(t, f.Deploy(t.Context(), "app.yaml", app))
		orders := startStream(t, in, out)

		install(now)
		f.awaitUnfinishedUpgrade(t)
		known := putAll(t, kept, 5)
		arrived(t, copies, known)
		// Neither an ordinary deployment, a dry run nor a refused deployment finishes the upgrade.
		_, err := deploy(t, node, application(in, out, kept, copies, "    track: none"))
		must(t, err)
		submit := func(r api.DeployRequest) (*api.DeployReply, error) {
			r.Name, r.Source = "app.yaml", line+app
			return ask(t, node, func(ctx context.Context, c *api.Client) (*api.DeployReply, error) { return c.Deploy(ctx, r) })
		}
		if r, err := submit(api.DeployRequest{DryRun: true}); err != nil || !strings.Contains(fmt.Sprint(r.Warnings), "finishes the upgrade") {
			t.Errorf("dry run: got %+v, %v, want a warning", r, err)
		}
		if _, err := submit(api.DeployRequest{Base: new(uint64(1))}); !isConflict(err) {
			t.Errorf("outdated deployment: got %v, want a conflict", err)
		}
		install(before)

		f.replace(t, node, now)
		f.deliverThrough(t, node.Name, out)
		if _, err := submit(api.DeployRequest{}); !isConflict(err, "defaults", f.Nodes[1].Name) {
			t.Errorf("beside old nodes: got %v, want an error that names them", err)
		}
		install(now)
		f.awaitUnfinishedUpgrade(t)
		_, err = submit(api.DeployRequest{})
		must(t, err)
		if output := f.CLI(t, node).Run("upgrade", "finish"); !strings.Contains(output, "No upgrade is pending") {
			t.Errorf("the deployment has not finished the upgrade: %s", output)
		}
		arrived(t, out, orders.finish(t))
		verify(t, copies, known)
	})
}

// Releases 0.6.0 and 0.7.0 have the current ledger version, so they can always return, but they lack the latest defaults.
func TestUpgradeWithoutANewLedgerVersion(t *testing.T) {
	eachRelease(t, only(released.Sixth, released.Seventh), []string{"file", "http"}, func(t *testing.T, before, now testcluster.Build) {
		in, out := t.TempDir(), t.TempDir()
		service := httptest.NewServer(http.NotFoundHandler())
		defer service.Close()
		app := application(in, out, t.TempDir(), t.TempDir(), "") +
			fmt.Sprintf("  erp: {host: edi, adapter: http, endpoint: {url: %q}}\n", service.URL)
		release := path.Base(t.Name())
		older := fmt.Sprintf("defaults: %q", strings.TrimSuffix(release, ".0")) + app
		newer := defaults.Line + app
		f := startFleet(t, 3, before)
		a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
		wantRefusal := func(source, reason string) {
			t.Helper()
			await.Success(t, testcluster.Timeout, func() error {
				_, err := deploy(t, a, source)
				if err == nil {
					t.Fatalf("the deployment was accepted, although %s", reason)
				}
				if isConflict(err, reason) {
					return nil
				}
				return err
			})
		}
		must(t, f.Deploy(t.Context(), "app.yaml", older))
		orders := startStream(t, in, out)

		f.replace(t, a, now)
		f.replace(t, b, now)
		f.deliverThrough(t, a.Name, out)
		if r, err := deploy(t, a, older); err != nil || r.Changed {
			t.Errorf("the same file: got %+v, %v, want no change", r, err)
		}
		wantRefusal(newer, "node "+c.Name+" runs "+release)
		wantRefusal(older+"tables: {partners: {rows: {acme: {}}}}", "tables need release 0.8.0 or later, but node "+c.Name)
		f.Stop(t, c)
		wantRefusal(newer, "node "+c.Name+" runs "+release)
		f.replace(t, c, withAdapters(now, before))
		wantRefusal(newer, "adapter http on "+c.Name+" is "+release)

		f.replace(t, c, now)
		f.deliverThrough(t, c.Name, out)
		f.CLI(t, a).AwaitOutput("No upgrade is pending", "upgrade", "finish")
		if r, err := deploy(t, a, newer); err != nil || !strings.Contains(fmt.Sprint(r.Warnings), "roll this deployment back") {
			t.Fatalf("after the upgrade: got %+v, %v, want a warning about going back", r, err)
		}

		// An operator who goes back regardless gets an alert, and can still roll back.
		for _, n := range f.Nodes {
			f.replace(t, n, before)
		}
		hasAlert := func(s *api.Status) bool { return strings.Contains(fmt.Sprint(s.Attention), "closed_skips_pause") }
		f.AwaitStatus(t, "an alert that names the new setting", hasAlert)
		f.CLI(t, a).AwaitSuccess("application", "rollback", "default", "--yes")
		f.AwaitStatus(t, "the end of the alert", func(s *api.Status) bool { return !hasAlert(s) })
		f.deliverThrough(t, a.Name, out)
		arrived(t, out, orders.finish(t))
	})
}

// Releases 0.4.0 and 0.5.0 order these columns differently.
func TestApplicationKeepsItsReleasesDefaults(t *testing.T) {
	eachRelease(t, since(released.Fourth), []string{"file", "steps"}, func(t *testing.T, before, now testcluster.Build) {
		in, out := t.TempDir(), t.TempDir()
		app := fmt.Sprintf(`
hosts: {edi: {clustered: true}}
send_ports:
  out: {host: edi, adapter: file, endpoint: {directory: %q, name: "{{fairlead.id}}"}}
receive_locations:
  in:
    host: edi
    adapter: file
    endpoint: {directory: %q, stable_for: 0s}
    schedule: {every: 200ms}
    to: [out]
    steps: [{step: transform, with: {program: "map({total: 0} + .)"}}, {step: convert, with: {from: json, to: csv}}]
`, out, in)
		f := startFleet(t, 1, before)
		node, sent := f.Nodes[0], 0
		header := func() string {
			t.Helper()
			sent++
			must(t, testcluster.PutFile(filepath.Join(in, fmt.Sprint(sent, ".json")), []byte(`[{"id": 1, "total": 2}]`), 0o600))
			testcluster.AwaitFiles(t, out, 1)
			testcluster.AwaitEmpty(t, in, testcluster.Timeout)
			path := filepath.Join(out, testcluster.FinalNames(t, out)[0])
			data, err := os.ReadFile(path)
			must(t, err)
			must(t, os.Remove(path))
			return strings.Fields(string(data))[0]
		}
		wantHeader := func(when, want string) {
			t.Helper()
			if got := header(); got != want {
				t.Errorf("%s: got columns %s, want %s", when, got, want)
			}
		}
		must(t, f.Deploy(t.Context(), "app.yaml", app))
		original := header()
		cli := f.CLI(t, node)
		cli.Binary = now.Binary
		preview := cli.Run("upgrade", "preview", "--adapters", now.Adapters)
		if strings.Contains(preview, "transform.key_order") != (original == "id,total") {
			t.Errorf("the release writes %s, but the preview says:\n%s", original, preview)
		}

		f.replace(t, node, now)
		wantHeader("before the upgrade is finished", original)
		f.finishUpgrade(t)
		if r, err := deploy(t, node, app); err != nil || r.Changed {
			t.Errorf("the same file: got %+v, %v, want no change", r, err)
		}
		must(t, f.Deploy(t.Context(), "app.yaml", app+"    track: none\n"))
		f.Restart(t, node)
		wantHeader("after an edit and a restart", original)
		must(t, f.Deploy(t.Context(), "app.yaml", defaults.Line+app))
		wantHeader("with the latest defaults", "total,id")
		cli.Run("application", "rollback", "default", "--yes")
		wantHeader("after a rollback", original)
	})
}
