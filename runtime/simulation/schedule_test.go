package simulation

import (
	oldrand "math/rand"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// healBound returns how soon every group must be running after the last fault: an election (3.5
// × heartbeat at worst), the new leader's wait for old leases on a slow clock, and raft's
// backoff after failures.
func (w *world) healBound() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return 7*150*time.Millisecond/2 + w.longest*1155/1000 + 1500*time.Millisecond
}

// leaderBound is how soon a leader must commit after the last fault. It takes longest with a
// leader that cannot commit: ten heartbeats, one or two until they are counted, and then two
// elections at worst, because the first may have no winner.
const leaderBound = 12*150*time.Millisecond + 7*150*time.Millisecond

// muffledBound replaces leaderBound when the leader can never commit again. Each time a node resigns
// without committing, it doubles the ten heartbeats, and the earlier faults leave time for that twice.
const muffledBound = leaderBound + 30*150*time.Millisecond

// run runs the schedule of a seed.
func run(t *testing.T, seed uint64, s sabotage) (r report) {
	t.Helper()
	race.Synctest(t, func(*testing.T) {
		p := plan{seed: seed, nodes: 3, voters: 3, groups: []string{"edi", "mail"}, sabotage: s, keepsVoters: seed%4 == 2}
		if seed%10 == 9 {
			p.nodes, p.voters = 5, 5
		}
		if seed%7 == 6 && s == "" && p.version() == ledger.MachineVersion {
			p.profileName = "fast"
		}
		w := newWorld(p)
		w.play(rand.New(rand.NewPCG(seed, 1)))
		r = w.report()
	})
	return r
}

func (w *world) play(rng *rand.Rand) {
	defer w.close()
	stop := make(chan struct{})
	defer close(stop)
	w.tasks.Go(func() { w.reseed(stop) })
	w.boot()
	if !w.until(6*ttl, "every group at work at the start", func() bool { return w.allRunning(0) }) {
		return
	}
	for _, g := range w.groups {
		w.tasks.Go(func() { w.items.produce(g) })
	}
	defer w.items.close()
	m := &nemesis{w: w, rng: rng}
	m.injectFaults(5*ttl + time.Duration(rng.Int64N(int64(2*ttl))))
	muffled := w.seed%8 == 3 // a permanent fault
	if muffled {
		w.muffle()
	}
	w.note("all is mended")
	w.heal(m, muffled)
}

// reseed periodically reseeds the process's random source, from which raft draws its timeouts.
// That keeps one extra or missing draw from changing all later ones.
func (w *world) reseed(stop <-chan struct{}) {
	for i := uint64(1); ; i++ {
		oldrand.Seed(int64(mix(w.seed ^ i<<40))) //nolint:staticcheck // there is no other way to have raft do the same again
		select {
		case <-stop:
			return
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// heal checks that the cluster recovers, finishes its work, and agrees on its state.
func (w *world) heal(m *nemesis, muffled bool) {
	since := w.now()
	w.renewReplicas()
	for _, n := range w.nodes {
		n.start()
	}
	bound := leaderBound
	if muffled {
		bound = muffledBound
	}
	if !w.until(bound, "a leader that commits after the faults", w.commits) {
		return
	}
	if muffled { // the remaining checks start with the new leader
		since = w.now()
	}
	w.resume()
	if !w.until(since+w.healBound()-w.now(), "every group at work after the faults", func() bool { return w.allRunning(since) }) {
		return
	}
	w.check.healed = w.now() - since
	if how := unfitnessOf(w.seed); how != nil {
		m.weaken(how)
	}
	w.items.close()
	w.until(3*ttl, "all items through", func() bool { return w.items.left() == 0 })
	w.items.count()
	w.same()
}

// resume resumes the nodes whose resume command was lost.
func (w *world) resume() {
	for _, n := range w.nodes {
		c := &pb.Command{Kind: &pb.Command_SetNode{SetNode: &pb.SetNode{Node: n.name, Order: pb.SetNode_RESUME}}}
		w.until(2*ttl, "a command to commit after the faults", func() bool {
			p := w.leader() // a node with a new disk may not know its own node yet
			return p != nil && w.order(p.n, c) == nil
		})
	}
}
