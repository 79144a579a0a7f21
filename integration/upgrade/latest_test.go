package upgrade

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Three nodes go from the latest release to the current version, back, and forward again, under traffic.
func TestRollingUpgradeKeepsJournalErasuresAndRevocations(t *testing.T) {
	t.Parallel()
	before, now := builds(t, released.Latest(), "file")
	in, out, kept, copies := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
	f := startFleet(t, 3, before)
	a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	must(t, f.Deploy(t.Context(), "app.yaml", `defaults: "0.8"`+application(in, out, kept, copies, "    track: content")))
	arrived(t, copies, putAll(t, kept, 3))
	orders := startStream(t, in, out)
	ids := f.awaitHistory(t, "catalogue", 3)

	// One erasure and one revocation come from each version.
	var revoked []string
	eraseAndRevoke := func(n *cluster.Node) {
		name := fmt.Sprint("leaked-", len(revoked))
		var token api.NewToken
		must(t, json.Unmarshal([]byte(f.CLI(t, n).AwaitSuccess("token", "create", name, "--role", "viewer", "-o", "json")), &token))
		awaitStatusCode(t, n, token.Secret, "/v1/version", http.StatusOK)
		f.CLI(t, n).Run("token", "revoke", name)
		f.CLI(t, n).AwaitSuccess("message", "erase", ids[len(revoked)], "--yes")
		revoked = append(revoked, token.Secret)
	}
	install := func(n *cluster.Node, build testcluster.Build) {
		f.replace(t, n, build)
		f.deliverThrough(t, n.Name, out)
		for i, token := range revoked {
			awaitStatusCode(t, n, token, "/v1/version", http.StatusUnauthorized)
			f.CLI(t, n).AwaitOutput("was erased", "message", "content", ids[i])
		}
		f.CLI(t, n).AwaitSuccess("message", "content", ids[2])
	}

	eraseAndRevoke(a)
	install(a, withAdapters(now, before)) // adapters may be upgraded later
	install(b, now)
	eraseAndRevoke(b)
	install(b, before)
	for _, n := range []*cluster.Node{c, b, a} {
		install(n, now)
	}
	arrived(t, out, orders.finish(t))

	f.CLI(t, a).AwaitOutput("nothing needs attention", "status")
	for _, n := range f.Nodes {
		await.Success(t, time.Minute, func() error {
			export, err := f.CLI(t, n).Try("message", "export", "--location", "orders", "--require-complete")
			if rows, want := strings.Count(export, ",orders,"), len(files(t, out)); err != nil || rows != want {
				return fmt.Errorf("%s exports %d rows for %d files: %w", n.Name, rows, want, err)
			}
			return nil
		})
	}
}

// awaitHistory returns the IDs of a location's messages, once the history has enough of them.
func (f *fleet) awaitHistory(t *testing.T, location string, want int) (ids []string) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		list, err := ask(t, f.Nodes[0], func(ctx context.Context, c *api.Client) (*api.MessageList, error) {
			return c.Messages(ctx, api.MessageFilter{Location: location, History: true})
		})
		if err != nil {
			return err
		}
		if len(list.Messages) != want {
			return fmt.Errorf("the history has %d messages, want %d", len(list.Messages), want)
		}
		for _, m := range list.Messages {
			ids = append(ids, m.ID)
		}
		return nil
	})
	return ids
}
