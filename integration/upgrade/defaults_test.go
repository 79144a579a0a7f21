package upgrade

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

// The file adapter has had a higher default for max_in_flight since 0.4.0.
func TestUneditedFileIsNoChangeAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	third, now := builds(t, released.Third, "file")
	fourth, _ := builds(t, released.Fourth, "file")
	in, out, kept, copies := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
	original, edited := application(in, out, kept, copies, ""), application(in, out, kept, copies, "    track: none")
	f := startFleet(t, 3, third)
	node := f.Nodes[0]
	wantChanged := func(when, source string, want bool) {
		t.Helper()
		f.AwaitOwner(t, "edi", "")
		if r, err := deploy(t, node, source); err != nil || r.Changed != want {
			t.Fatalf("%s: got %+v, %v, want changed = %t", when, r, err, want)
		}
	}
	must(t, f.Deploy(t.Context(), "app.yaml", original))

	for _, other := range f.Nodes[1:] { // they keep the ledger at a version that 0.4.0 can return to
		f.replace(t, other, fourth)
	}
	f.replace(t, node, now)
	wantChanged("the same file after the upgrade", original, false)
	wantChanged("an edited file", edited, true)

	f.replace(t, node, fourth)
	wantChanged("the same file on 0.4.0", edited, false)
	f.moveTo(t, node.Name)
	arrived(t, out, putAll(t, in, 3))
}
