package ownership

import (
	"fmt"
	"maps"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// replicaCheck detects diverged replicas. Once per TTL, a grant makes every replica compute its
// digest at that entry, and the following renewals carry the digests to the leader. The results
// are discarded when the leader steps down.
type replicaCheck struct {
	at bootclock.Time
	// own is the digest of the leader's replica. sums holds the digests of the incarnations that
	// have renewed since.
	own  ledger.Digest
	sums map[string]uint64
	// rechecks holds the digests of rejected nodes, by node. They vote like all others, so that
	// a leader with a corrupt replica cannot reject the healthy nodes one by one.
	rechecks map[string]uint64
	// refused holds the nodes whose replicas differed from the leader's when there was no
	// majority to decide which was right. Even while they are silent, they count against the
	// leader's replica if another node also differs from it.
	refused map[string]bool
}

// due reports whether the next grant should request digests.
func (c *replicaCheck) due(now bootclock.Time, every time.Duration) bool {
	return c.sums == nil || now.Sub(c.at) >= every
}

// begin starts a comparison of the replicas at the entry of the given digest.
func (c *replicaCheck) begin(now bootclock.Time, own ledger.Digest) {
	*c = replicaCheck{at: now, own: own, sums: map[string]uint64{}, rechecks: map[string]uint64{}, refused: c.refused}
	if c.refused == nil {
		c.refused = map[string]bool{}
	}
}

// isCurrent reports whether a digest belongs to the comparison in progress. Digests of different
// entries cannot be compared.
func (c *replicaCheck) isCurrent(d ledger.Digest) bool {
	if c.sums == nil { // no comparison has begun
		return false
	}
	return d.Index != 0 && d.Index == c.own.Index
}

// verdict records a replica's digest and returns an error if the node must not act on this
// replica. If more than half of the replicas agree, they are considered correct. Without such a
// majority the leader's replica wins, because the leader decides which nodes are rejected. It
// stops winning once it has rejected too many nodes.
func (c *replicaCheck) verdict(s *pb.State, r LeaseRequest) error {
	if !c.isCurrent(r.Digest) {
		return nil
	}
	c.sums[r.Incarnation] = r.Digest.Sum
	err := c.compare(s, r)
	// A node counts against the leader's replica until it matches it, even if compare accepts the node.
	if r.Digest.Sum == c.own.Sum {
		delete(c.refused, s.GetSessions()[r.Incarnation].GetNode())
	}
	return err
}

// recheck records the digest of a rejected node and reports whether a majority agrees with it.
// At least two replicas must agree, because the other nodes may just be restarting.
func (c *replicaCheck) recheck(s *pb.State, r LeaseRequest) bool {
	if !c.isCurrent(r.Digest) || s.GetNodes()[r.Recheck] == nil {
		return false
	}
	c.rechecks[r.Recheck] = r.Digest.Sum
	t := c.tally(s)
	agree := t.votes[r.Digest.Sum]
	isMajority := 2*agree > t.voters
	if agree < 2 || !isMajority {
		return false
	}
	delete(c.refused, r.Recheck)
	return true
}

// tally is the state of one comparison.
type tally struct {
	votes map[uint64]int // by digest
	// voters counts the live incarnations plus the rejected nodes that have sent a digest. heard
	// counts the digests received. away counts the remaining rejected nodes.
	voters, heard, away int
}

func (c *replicaCheck) tally(s *pb.State) tally {
	t := tally{votes: map[uint64]int{}}
	away := maps.Clone(c.refused)
	for node, sum := range c.rechecks {
		delete(away, node)
		t.voters++
		t.heard++
		t.votes[sum]++
	}
	for id, session := range s.GetSessions() {
		if _, counted := c.rechecks[session.GetNode()]; counted || session.GetExpired() {
			continue
		}
		delete(away, session.GetNode())
		t.voters++
		if sum, ok := c.sums[id]; ok {
			t.heard++
			t.votes[sum]++
		}
	}
	t.away = len(away)
	return t
}

func (c *replicaCheck) compare(s *pb.State, r LeaseRequest) error {
	t := c.tally(s)
	for sum, n := range t.votes {
		if 2*n <= t.voters {
			continue
		}
		if sum == r.Digest.Sum {
			return nil
		}
		return divergedError(fmt.Sprintf("%d of %d nodes agree on a different state at entry %d", n, t.voters, r.Digest.Index))
	}
	if t.heard < t.voters {
		return nil
	}
	// Every voter has answered, and no digest has a majority. The leader's replica wins, unless most
	// nodes differ from it once those that it rejected earlier are counted.
	all := t.voters + t.away
	against := t.voters - t.votes[c.own.Sum] + t.away
	outvoted := t.away > 0 && 2*against > all
	agrees := r.Digest.Sum == c.own.Sum
	switch {
	case agrees && outvoted:
		return divergedError(fmt.Sprintf("%d of %d nodes reported a different state", against, all))
	case !agrees && !outvoted:
		c.refused[s.GetSessions()[r.Incarnation].GetNode()] = true
		return divergedError(fmt.Sprintf("it does not match the leader's at entry %d, and there is no majority to decide which is correct. If other nodes are down, start them first and check the status again", r.Digest.Index))
	}
	return nil
}

func divergedError(how string) error {
	return fmt.Errorf("%w: %s. To fetch a new copy from the other nodes, stop this node, run `mv raft raft.differs` in its data directory, and start it again", ErrDiverged, how)
}
