package upgrade

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/proof"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestExportIsWholeAfterGoingBackAndForward(t *testing.T) {
	eachRelease(t, only(released.Seventh), []string{"file"}, func(t *testing.T, before, now testcluster.Build) {
		in, out := t.TempDir(), t.TempDir()
		f := startFleet(t, 3, now)
		must(t, f.Deploy(t.Context(), "app.yaml", `defaults: "0.7"`+application(in, out, t.TempDir(), t.TempDir(), "")))
		orders := startStream(t, in, out)
		for _, build := range []testcluster.Build{before, now} {
			for _, n := range f.Nodes {
				f.replace(t, n, build)
				f.deliverThrough(t, n.Name, out)
			}
		}
		arrived(t, out, orders.finish(t))
		for _, n := range f.Nodes {
			await.Success(t, time.Minute, func() error { return wantWholeExport(t, n, files(t, out)) })
		}
	})
}

// wantWholeExport requires one row for each file, and a note about the earlier release.
func wantWholeExport(t *testing.T, n *cluster.Node, arrived []string) error {
	t.Helper()
	return testcluster.Call(t.Context(), n, func(ctx context.Context, c *api.Client) error {
		var exported, times []string
		coverage, err := proof.EachRow(ctx, c, apitypes.DeliveryFilter{}, func(r proof.Row) {
			exported = append(exported, filepath.Base(r["written"]))
			times = append(times, r["time"])
		})
		slices.Sort(exported)
		slices.Reverse(times)
		switch {
		case err != nil:
			return err
		case !slices.Equal(exported, arrived):
			return fmt.Errorf("%s exports %d rows for %d files", n.Name, len(exported), len(arrived))
		case !slices.IsSorted(times):
			return fmt.Errorf("the rows of %s are out of order", n.Name)
		case !coverage.Complete || !strings.Contains(fmt.Sprint(coverage.Notes), "a release without a journal"):
			return fmt.Errorf("%s reports the coverage %+v", n.Name, coverage)
		}
		return nil
	})
}
