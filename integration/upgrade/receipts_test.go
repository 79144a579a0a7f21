package upgrade

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// An older node replicates steps with receipts, and reads its own after a downgrade.
func TestReceiptsBesideAnOlderNode(t *testing.T) {
	eachRelease(t, only(released.Sixth), []string{"file"}, func(t *testing.T, before, now testcluster.Build) {
		in, out := t.TempDir(), t.TempDir()
		f := startFleet(t, 3, before)
		a, b := f.Nodes[0], f.Nodes[1]
		must(t, f.Deploy(t.Context(), "app.yaml", application(in, out, t.TempDir(), t.TempDir(), "")))
		orders := startStream(t, in, out)
		f.deliverThrough(t, b.Name, out)
		f.replace(t, a, now)
		f.deliverThrough(t, a.Name, out)
		arrived(t, out, orders.finish(t))
		files := testcluster.FinalNames(t, out) // a marker may still be there
		list := func(n *cluster.Node) (found *api.MessageList) {
			t.Helper()
			await.Success(t, testcluster.Timeout, func() (err error) {
				found, err = ask(t, n, func(ctx context.Context, c *api.Client) (*api.MessageList, error) {
					return c.Messages(ctx, api.MessageFilter{State: api.MessageSettled, Limit: api.MaxMessages})
				})
				if err == nil && len(found.Messages) != len(files) {
					err = fmt.Errorf("%s lists %d of %d messages", n.Name, len(found.Messages), len(files))
				}
				return err
			})
			return found
		}

		found := list(a)
		checksums := map[bool]int{}
		for _, m := range found.Messages {
			if m.Outcome != apitypes.OutcomeDelivered || len(m.Ports[0].Receipts) == 0 {
				t.Fatalf("message %s has the outcome %q at %+v", m.ID, m.Outcome, m.Ports)
			}
			checksums[m.Ports[0].Receipts[0].Body().SHA256 != ""]++
		}
		if len(checksums) != 2 || !strings.Contains(found.Coverage.Summary(), "node "+b.Name+" runs an earlier version") {
			t.Errorf("receipts with a checksum: %v; coverage: %+v", checksums, found.Coverage)
		}
		list(b)
		f.replace(t, a, before)
		list(a)
	})
}
