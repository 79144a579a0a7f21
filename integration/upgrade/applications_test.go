package upgrade

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// The unfinished work of two applications passes from the release to the current version, and back
// in a failover. A node can return to the release.
func TestRollingUpgradeWithApplicationsAndBatches(t *testing.T) {
	adapters := append([]string{"fairlead-batch"}, workloadAdapters...)
	eachRelease(t, since(released.Eighth), adapters, func(t *testing.T, before, now testcluster.Build) {
		f := startFleet(t, 3, before, testcluster.QueueServers)
		a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
		w := startWorkload(t, f)
		billing := startBilling(t, f)
		moveBoth := func(to *cluster.Node) {
			f.moveTo(t, to.Name)
			f.moveHost(t, billingHost, to.Name)
		}
		inFlightDuring := func(name string, change func()) {
			w.inFlightDuring(t, name, func() { billing.inFlightDuring(t, change) })
		}

		moveBoth(a)
		inFlightDuring("move", func() {
			f.replace(t, b, now)
			moveBoth(b)
		})
		billing.wantTokenLimited(t, b)
		if r, err := deploy(t, b, billing.source); err != nil || r.Changed {
			t.Errorf("the same application again: got %+v, %v, want no change", r, err)
		}
		if r, err := deploy(t, b, strings.Replace(billing.source, "200ms", "300ms", 1)); err != nil || !r.Changed {
			t.Errorf("an edited application: got %+v, %v, want a change", r, err)
		}

		inFlightDuring("failover", func() {
			must(t, b.Kill())
			f.AwaitOwner(t, "edi", b.Name)
			f.AwaitOwner(t, billingHost, b.Name)
		})

		f.replace(t, b, before)
		billing.wantTokenLimited(t, b)

		inFlightDuring("completion", func() {
			f.replace(t, b, withAdapters(now, before)) // adapters may be upgraded later
			f.replace(t, c, now)
			f.replace(t, a, now)
			moveBoth(b)
		})
		billing.wantTokenLimited(t, c)
	})
}
