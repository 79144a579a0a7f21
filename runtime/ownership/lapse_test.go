package ownership

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Killed work may have commits that are still on their way to the leader or to this replica. Work
// that continued under the same epoch would miss them, and publish their messages again.
func TestWorkResumesUnderANewEpochAfterALapse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 7, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		n := w.followerOwning(groups[0])
		w.mu.Lock()
		before := n.works[groups[0]].tenure
		w.mu.Unlock()
		cutAll := func(cut bool) {
			w.mu.Lock()
			for _, each := range w.nodes {
				each.cut = cut
			}
			w.mu.Unlock()
			w.elect()
		}
		cutAll(true)
		time.Sleep(2 * ttl)
		cutAll(false)
		w.waitOwned(5 * ttl)

		w.mu.Lock()
		after := n.works[groups[0]].tenure
		w.mu.Unlock()
		if after.Incarnation != before.Incarnation || after.Epoch <= before.Epoch {
			t.Errorf("the work resumed as %+v, want the incarnation of %+v and a later epoch", after, before)
		}
		late := &pb.FateBatch{Group: before.Group, Incarnation: before.Incarnation, Epoch: before.Epoch}
		if err := n.propose(t.Context(), &pb.Command{Kind: &pb.Command_Fates{Fates: late}}); !errors.Is(err, ledger.ErrFenced) {
			t.Errorf("a late commit of the killed work returned %v, want it fenced", err)
		}
	})
}
