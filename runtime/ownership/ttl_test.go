package ownership

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// setProfile changes the lease TTL, if there is a leader.
func (w *world) setProfile(ttl time.Duration) {
	w.mu.Lock()
	l := w.leader
	w.mu.Unlock()
	if l >= 0 { // without a quorum the command is rejected
		_, _ = w.nodes[l].Apply(w.t.Context(), &pb.Command{Kind: &pb.Command_SetCluster{SetCluster: &pb.SetCluster{Profile: ttl.String()}}})
	}
}

// changingProfiles runs a fault schedule in which the profile changes repeatedly.
func changingProfiles(t *testing.T, seed uint64, forgetful bool) (doubles int) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, seed, 3, groups...)
		defer w.close()
		w.forgetful = forgetful
		w.waitOwned(5 * ttl)
		rng := rand.New(rand.NewPCG(seed, 2))
		for range 4 {
			w.setProfile([]time.Duration{ttl / 2, ttl, 5 * ttl}[rng.IntN(3)])
			w.watch(time.Duration(rng.Int64N(int64(2*ttl))), groups)
			w.injectFaults(rng.Uint64())
		}
		doubles = w.overlaps
	})
	return doubles
}

func TestSingleOwnerWhileProfileChanges(t *testing.T) {
	seeds := testsize.Pick(t, 30, uint64(150))
	for seed := range seeds {
		if doubles := changingProfiles(t, seed, false); doubles > 0 {
			t.Fatalf("seed %d: two nodes acted for one group at %d moments", seed, doubles)
		}
	}
}

// This covers the key step of the safety argument: a lease from before a change remains valid.
func TestCheckerDetectsForgottenLongerLease(t *testing.T) {
	for seed := range uint64(100) {
		if changingProfiles(t, seed, true) > 0 {
			return
		}
	}
	t.Error("leases from before a shorter profile were forgotten, and that went unnoticed: the checker proves nothing")
}

func TestProfileChangeLosesNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 21, 3, groups...)
		defer w.close()
		w.waitOwned(5 * ttl)
		owners := map[string]string{}
		for _, g := range groups {
			owners[g] = w.acting(g)[0]
		}
		for _, next := range []time.Duration{8 * ttl, ttl / 2, 3 * ttl, ttl} {
			w.setProfile(next)
			w.watch(20*ttl, groups)
			for _, n := range w.nodes {
				if n.holder.TTL() != next {
					t.Errorf("leases of %s last %v, want %v", n.name, n.holder.TTL(), next)
				}
				if lost := n.holder.Counts().Lost; lost > 0 {
					t.Errorf("%s lost its lease %d times when the TTL changed to %v", n.name, lost, next)
				}
			}
			w.nodes[w.leader].View(func(s *pb.State) {
				for id, session := range s.GetSessions() {
					if over := ledger.LongestLease(session); over != next {
						t.Errorf("a lease of %v is still tracked for %s, 20 s after the TTL changed to %v", over, id, next)
					}
				}
			})
		}
		for g, owner := range owners {
			if who := w.acting(g); len(who) != 1 || who[0] != owner {
				t.Errorf("%s: %v act, before the changes it was %s", g, who, owner)
			}
		}
	})
}

// A node that is cut off right after a change to a shorter TTL may still act under its longer
// lease.
func TestShorterProfileWaitsForEarlierLeases(t *testing.T) {
	for _, change := range []string{"the same leader", "another leader"} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, 22, 3, groups...)
			defer w.close()
			w.setProfile(8 * ttl)
			w.waitOwned(20 * ttl)
			w.watch(10*ttl, groups)
			n := w.followerOwning(groups[0])
			w.setProfile(ttl)
			await.Until(t, "the node has a short lease beside the long one", func() bool { return n.holder.TTL() == ttl })
			w.mu.Lock()
			n.cut = true
			w.mu.Unlock()
			if change == "another leader" {
				for old := w.leader; w.leader == old; {
					w.elect()
				}
			}
			w.watch(4*ttl, groups)
			if who := w.acting(groups[0]); len(who) != 1 || who[0] != n.name {
				t.Errorf("%s: %v act after four seconds, want %s alone, whose lease lasts longer", change, who, n.name)
			}
			w.watch(10*ttl, groups)
			if who := w.acting(groups[0]); len(who) != 1 || who[0] == n.name {
				t.Errorf("%s: %v act when all leases of %s have ended", change, who, n.name)
			}
			if w.overlaps > 0 {
				t.Errorf("%s: two nodes acted at %d moments", change, w.overlaps)
			}
		})
	}
}
