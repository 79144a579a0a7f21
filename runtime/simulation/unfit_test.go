package simulation

import (
	"errors"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// An unfit node is alive and hears the leader but must not act, because its replica is
// stalled or differs, or because the node has another profile.

// otherTTL is the lease of a node with another profile.
const otherTTL = 3 * ttl / 2

// unfitBound is how soon an unfit node must have lost its groups without other faults: the
// tolerated time for a stalled replica, the lease, its expiry, and a change of leader if the
// node led.
func (w *world) unfitBound() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return 7*w.longest + leaderBound
}

// unfitness makes a node unfit after all other faults are repaired.
type unfitness func(*nemesis, *node) (mend func())

// unfitnessOf returns the unfitness in a seed's schedule, or nil.
func unfitnessOf(seed uint64) unfitness {
	return map[uint64]unfitness{1: (*nemesis).halt, 5: (*nemesis).differ, 9: (*nemesis).reprofile}[seed%12]
}

// halt stops the application of entries on the node; raft still stores them.
func (m *nemesis) halt(n *node) func() {
	stop, goOn := m.stand(n, "the replica", &n.replica)
	stop()
	return goOn
}

// differ falsifies the node's digests. The replica itself stays correct, so that the
// checkers can still compare it.
func (m *nemesis) differ(n *node) func() {
	n.differing.Store(true)
	m.w.differed.Store(true)
	m.w.note("the replica of %s differs", n.name)
	return func() {
		n.differing.Store(false)
		m.w.note("%s gets a right replica", n.name)
		m.w.renewReplicas(n)
	}
}

// renewReplicas does what the refusal of a lease asks for: it restarts the nodes whose
// replica differs from the others with a new replica. Of two nodes, this may hit the correct
// one. It also restarts the given nodes, because a replica cannot be replaced in a running
// process.
func (w *world) renewReplicas(wrong ...*node) {
	for _, p := range w.running() {
		if slices.Contains(wrong, p.n) || errors.Is(p.tenant.Unfit(), ownership.ErrDiverged) {
			p.n.crash(everything)
			p.n.start()
			w.changed("%s has started again with another replica", p.n.name)
		}
	}
}

// reprofile restarts the node with another profile in its file. It counts in clusters of an earlier
// version, where the profile is that of each node.
func (m *nemesis) reprofile(n *node) func() {
	set := func(lease time.Duration) {
		m.w.mu.Lock()
		n.ttl = lease
		m.w.longest = max(m.w.longest, lease)
		m.w.mu.Unlock()
		n.crash(everything)
		n.start()
		m.w.changed("%s has started with a lease of %v", n.name, lease)
	}
	set(otherTTL)
	return func() { set(ttl) }
}

// The same faults for a shorter time, together with other faults.

func (m *nemesis) haltReplica() (func(), time.Duration) { return m.halt(m.victim()), m.lapse() }
func (m *nemesis) differReplica() (func(), time.Duration) {
	return m.differ(m.victim()), m.lapse()
}
func (m *nemesis) otherProfile() (func(), time.Duration) {
	return m.reprofile(m.victim()), m.lapse()
}

// weaken makes a group's owner unfit. It checks that the node stops acting within the bound,
// that other nodes take over, and that the cluster recovers after the repair.
func (m *nemesis) weaken(how unfitness) {
	w := m.w
	n := w.owner(w.groups[0])
	if n == nil {
		return // the owner is just changing
	}
	since := w.now()
	mend := how(m, n)
	w.until(w.unfitBound(), "only fit nodes at work", func() bool { return w.onlyFit() && w.atWork(since) })
	mend()
	since = w.now()
	w.until(w.healBound(), "every group at work after a node was unfit", func() bool { return w.atWork(since) })
}

// onlyFit reports whether no unfit node may act. In a cluster of an earlier version only nodes with
// the leader's profile are fit, and no others may act at the same time.
func (w *world) onlyFit() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	unfit, leases := false, map[time.Duration]bool{}
	for _, n := range w.nodes {
		for _, k := range n.works {
			if k.mayActLocked() {
				unfit = unfit || n.replica.held() || n.differing.Load()
				leases[k.p.ttl] = true
			}
		}
	}
	return !unfit && (len(leases) <= 1 || w.version() >= ledger.VersionOfSettings)
}

func (p *process) digest() ledger.Digest {
	d := p.ledger.Digest()
	if d.Index > 0 && p.n.differing.Load() {
		d.Sum += 1 + uint64(p.n.id) // two replicas that were damaged alike would outvote a right one
	}
	return d
}
