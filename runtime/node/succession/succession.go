// Package succession chooses the next owner of a group.
package succession

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// Overloaded is the quarantine reason that placement gets for an overloaded node.
const Overloaded = "it cannot start all its hosts without risking its lease"

// FailoverPlanner chooses the nodes that take over this node's groups. Safe for concurrent use.
type FailoverPlanner struct {
	// Node is this node's name.
	Node     string
	Deployed *deployed.Cache
	// Burdened reports whether a node is overloaded according to gossip.
	Burdened func(node string) bool

	directions sync.Map // the latest direction, by group
}

// Cluster converts the ledger's state to the input of placement. The state must come from
// Deployed.View.
func (s *FailoverPlanner) Cluster(state *pb.State) placement.Cluster {
	return planning.Cluster(state, s.Deployed.GroupsOf(state), func(node string) string {
		if s.Burdened(node) {
			return Overloaded
		}
		return ""
	})
}

// Elsewhere returns the node that would take over the group, or "" if there is none.
func (s *FailoverPlanner) Elsewhere(group string) (node string) {
	s.Deployed.View(func(state *pb.State) { node = placement.Elsewhere(s.Cluster(state), group, s.Node).Node })
	return node
}

// AfterFailure is like Elsewhere, but also returns "" while the group is at its failover limit.
func (s *FailoverPlanner) AfterFailure(group string) (node string) {
	s.Deployed.View(func(state *pb.State) {
		if !s.failoverPolicy(state, group).exhausted(state.GetGroups()[group], time.Now()) {
			node = placement.Elsewhere(s.Cluster(state), group, s.Node).Node
		}
	})
	return node
}

// Relief returns a node that can take over the group and is not overloaded itself. It returns ""
// if there is none, if the group is already moving, or if it is pinned to this node.
func (s *FailoverPlanner) Relief(group string) (node string) {
	s.Deployed.View(func(state *pb.State) {
		if g := state.GetGroups()[group]; g.GetMovingTo() != "" || g.GetPinned() == s.Node {
			return
		}
		c := s.Cluster(state)
		c.Nodes = slices.DeleteFunc(c.Nodes, func(o placement.Node) bool {
			results := state.GetSessions()[o.Incarnation].GetDependencies()
			unready := results[planning.EnginesID(group)] != nil || results[planning.PartnersID(group)] != nil
			return o.Quarantined != "" || unready
		})
		node = placement.Elsewhere(c, group, s.Node).Node
	})
	return node
}

// Next chooses the placement after a release; see ownership.LeaseHolderConfig.Successor.
func (s *FailoverPlanner) Next(h ownership.Handover) (next *pb.Placement, failedUntil int64) {
	now := time.Now()
	to, code := s.target(h)
	s.Deployed.View(func(state *pb.State) {
		p := s.failoverPolicy(state, h.Group)
		if h.Cause == causeFailure && p.exhausted(state.GetGroups()[h.Group], now) {
			next = &pb.Placement{Group: h.Group, Reason: fmt.Sprintf("%s; the limit of %d failovers in %v is reached", h.Reason, p.max, p.within)}
			failedUntil = now.Add(p.retryAfter).UnixMilli()
			return
		}
		c := s.Cluster(state)
		d := placement.Elsewhere(c, h.Group, s.Node)
		for _, node := range c.Nodes {
			if node.Name == to {
				d = placement.Decision{Group: h.Group, Node: node.Name, Incarnation: node.Incarnation}
			}
		}
		reason := h.Reason
		if d.Reason != "" {
			reason += "; " + d.Reason
		}
		next = &pb.Placement{Group: h.Group, Node: d.Node, Incarnation: d.Incarnation, Reason: reason}
	})
	next.Code = code
	return next, failedUntil
}

// causeFailure is the cause of a group's release after it failed on a node.
const causeFailure = "failure"

// failoverPolicy limits a group's failovers after failures.
type failoverPolicy struct {
	max                int // 0 means no failovers
	within, retryAfter time.Duration
}

// exhausted reports whether the policy allows no failover now. Beyond max, it allows one per retryAfter.
func (p failoverPolicy) exhausted(g *pb.Group, now time.Time) bool {
	if p.max == 0 {
		return true
	}
	count := 0
	tooSoon := false
	for _, f := range g.GetFailures() {
		age := now.Sub(time.UnixMilli(f.GetAtMs()))
		if age < p.within {
			count++
		}
		tooSoon = tooSoon || age < p.retryAfter
	}
	return count >= p.max && tooSoon
}

// failoverPolicy returns the failover policy of a group's hosts.
func (s *FailoverPlanner) failoverPolicy(state *pb.State, group string) failoverPolicy {
	g, ok := s.Deployed.Group(state, group)
	if !ok {
		return failoverPolicy{}
	}
	p := failoverPolicy{max: g.Failover.Max, within: time.Duration(g.Failover.Within), retryAfter: time.Duration(g.Failover.RetryAfter)}
	if p.max == config.MembersLessOne {
		p.max = planning.Members(state) - 1
	}
	return p
}
