package upgrade

import (
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// Unfinished deliveries pass from the release to the current version, back again, and through the
// end of the upgrade. For later releases, see TestRollingUpgradeWithApplicationsAndBatches.
func TestRollingUpgradeWithMessagesInFlight(t *testing.T) {
	eachRelease(t, only(released.Third), workloadAdapters, func(t *testing.T, before, now testcluster.Build) {
		f := startFleet(t, 3, before)
		a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
		w := startWorkload(t, f)
		f.moveTo(t, a.Name)
		w.inFlightDuring(t, "move", func() {
			f.replace(t, b, now)
			f.moveTo(t, b.Name)
		})
		w.inFlightDuring(t, "failover", func() {
			must(t, b.Kill())
			f.AwaitOwner(t, "edi", b.Name)
		})
		w.inFlightDuring(t, "completion", func() {
			for _, n := range []*cluster.Node{b, c, a} {
				f.replace(t, n, now)
			}
			f.finishUpgrade(t)
		})
	})
}

// A single node crashes and starts with the current version. Its adapters follow later.
func TestReleasedMessagesInFlightOpenIntact(t *testing.T) {
	eachRelease(t, only(released.Third), workloadAdapters, func(t *testing.T, before, now testcluster.Build) {
		f := startFleet(t, 1, before)
		n, w := f.Nodes[0], startWorkload(t, f)
		w.inFlightDuring(t, "node", func() {
			must(t, n.Kill())
			f.replace(t, n, withAdapters(now, before))
			f.finishUpgrade(t)
		})
		w.inFlightDuring(t, "adapters", func() { f.replace(t, n, now) })
	})
}
