package ownership

import (
	"fmt"
	"maps"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// replicaCheck compares the replicas. Once per TTL, a grant orders every replica to compute
// its digest after that entry, and the next renewals bring the digests to the leader. The
// state ends with the leadership.
type replicaCheck struct {
	at bootclock.Time
	// own is the digest of the leader's replica; sums has the digests of the incarnations
	// that have renewed since.
	own  ledger.Digest
	sums map[string]uint64
	// rechecks has the digests of refused nodes, by node. They vote like all others, so that a
	// leader with a damaged replica cannot refuse the intact ones one after the other.
	rechecks map[string]uint64
	// refused has the nodes whose replica differed from the leader's when no majority could
	// tell which one is right. While they are silent, they still count against the leader's
	// replica if a further node differs from it.
	refused map[string]bool
}

// due reports whether the next grant should order digests.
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

// verdict notes a replica's digest and returns why the node must not act by this replica, or
// nil. If more than half of the replicas agree, they are right. Without such a majority, the
// leader's replica counts, because the leader decides who is refused. It no longer counts
// once it has refused too many nodes.
func (c *replicaCheck) verdict(s *pb.State, r LeaseRequest) error {
	if c.sums == nil || r.Digest.Index == 0 || r.Digest.Index != c.own.Index {
		return nil
	}
	c.sums[r.Incarnation] = r.Digest.Sum
	err := c.compare(s, r)
	if r.Digest.Sum == c.own.Sum { // a node that is accepted against an outvoted leader still differs
		delete(c.refused, s.GetSessions()[r.Incarnation].GetNode())
	}
	return err
}

// recheck notes the digest of a refused node, and reports whether a majority agrees with it. At
// least two replicas must agree, because the other nodes may just be restarting.
func (c *replicaCheck) recheck(s *pb.State, r LeaseRequest) bool {
	if c.sums == nil || r.Digest.Index == 0 || r.Digest.Index != c.own.Index || s.GetNodes()[r.Recheck] == nil {
		return false
	}
	c.rechecks[r.Recheck] = r.Digest.Sum
	t := c.tally(s)
	agree := t.votes[r.Digest.Sum]
	if agree < 2 || 2*agree <= t.voters {
		return false
	}
	delete(c.refused, r.Recheck)
	return true
}

// tally is the state of one comparison.
type tally struct {
	votes map[uint64]int // by digest
	// voters counts the live incarnations and the refused nodes that have sent a digest; heard
	// counts the digests; away counts the other refused nodes.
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
		return divergedError(fmt.Sprintf("%d of %d nodes agree with each other at entry %d, and not with this one", n, t.voters, r.Digest.Index))
	}
	if t.heard < t.voters {
		return nil
	}
	all, against := t.voters+t.away, t.voters-t.votes[c.own.Sum]+t.away
	outvoted := t.away > 0 && 2*against > all
	switch agrees := r.Digest.Sum == c.own.Sum; {
	case agrees && outvoted:
		return divergedError(fmt.Sprintf("%d of %d nodes had a different copy", against, all))
	case !agrees && !outvoted:
		c.refused[s.GetSessions()[r.Incarnation].GetNode()] = true
		return divergedError(fmt.Sprintf("it is not that of the leader at entry %d, and no majority shows which is right. "+
			"If other nodes are down, start them first and check the status again", r.Digest.Index))
	}
	return nil
}

func divergedError(how string) error {
	return fmt.Errorf("%w: %s. Stop this node, give it an empty folder for the ledger (in its data directory, mv raft raft.differs), and start it: "+
		"it gets a new copy from the other nodes", ErrDiverged, how)
}
