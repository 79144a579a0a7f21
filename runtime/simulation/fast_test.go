package simulation

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
)

// profile returns the timeouts that the nodes start with.
func (p plan) profile() settings.Profile {
	if p.profileName == "" {
		return settings.Profile{Lease: ttl, Raft: timing}
	}
	profile, err := settings.ProfileOf(p.profileName)
	if err != nil {
		panic(err)
	}
	return profile
}

func TestFastProfileReplacesFrozenFollowerInTime(t *testing.T) {
	for seed := range uint64(8) {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(plan{seed: seed, nodes: 3, voters: 3, groups: []string{"edi"}, idle: true, profileName: "fast"})
			defer w.finish(t)
			w.boot()
			if !w.until(5*ttl, "the group at work", func() bool { return w.allRunning(0) }) {
				return
			}
			frozen := w.owner("edi")
			w.until(5*ttl, "another leader", func() bool {
				p := w.leader()
				if p != nil && p.n == frozen {
					ctx, cancel := context.WithTimeout(t.Context(), ttl)
					defer cancel()
					_ = p.ledger.TransferLeadership(ctx) // the next attempt follows
				}
				return p != nil && p.n != frozen
			})
			time.Sleep(ttl + time.Duration(seed)*20*time.Millisecond) // at each phase of the renewals
			thaw, _ := (&nemesis{w: w, rng: rand.New(rand.NewPCG(seed, 1))}).hold(frozen, "everything", &frozen.machine)
			defer thaw()
			w.until(800*time.Millisecond, "the group at work elsewhere", func() bool {
				w.mu.Lock()
				defer w.mu.Unlock()
				return slices.ContainsFunc(w.nodes, func(n *node) bool { return n != frozen && len(n.works) > 0 })
			})
		})
	}
}
