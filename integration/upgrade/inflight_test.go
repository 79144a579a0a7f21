package upgrade

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// A single node crashes and starts with the current version.
func TestReleasedMessagesInFlightOpenIntact(t *testing.T) {
	eachRelease(t, only(released.Third), workloadAdapters, func(t *testing.T, before, now testcluster.Build) {
		f := startFleet(t, 1, before)
		n, w := f.Nodes[0], startWorkload(t, f)
		w.inFlightDuring(t, "node", func() {
			must(t, n.Kill())
			f.replace(t, n, now)
		})
	})
}
