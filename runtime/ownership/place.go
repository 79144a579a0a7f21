package ownership

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// reviewEvery is how often placement is reviewed in the absence of events, to catch time-based
// changes such as a failback window opening.
const reviewEvery = time.Second

// place assigns unowned groups and asks owners to hand over groups that belong on another node.
func (l *leadership) place(ctx context.Context) {
	if ps := l.unowned(); len(ps) > 0 {
		_ = l.propose(ctx, "assign", &pb.Command{Kind: &pb.Command_Assign{Assign: &pb.Assign{Placements: ps}}})
	}
	for _, m := range l.misplaced() {
		select { // serve renewals in between: a hundred moves take longer than a lease
		case r := <-l.renewals:
			l.grant(ctx, r)
		default:
		}
		_ = l.propose(ctx, "move", &pb.Command{Kind: &pb.Command_Move{Move: m}})
	}
}

// reassign returns the next owners for the groups of an incarnation that is about to expire.
func (l *leadership) reassign(s *pb.State, gone *pb.Session, why string) []*pb.Placement {
	plan := l.plan(s, l.available)
	for i := range plan.Groups {
		if g := s.GetGroups()[plan.Groups[i].Name]; g.GetIncarnation() == gone.Incarnation {
			plan.Groups[i].Owner = ""
		}
	}
	for i := range plan.Nodes {
		if plan.Nodes[i].Incarnation == gone.Incarnation {
			plan.Nodes = append(plan.Nodes[:i], plan.Nodes[i+1:]...)
			break
		}
	}
	var ps []*pb.Placement
	for _, d := range placement.Place(plan) {
		if s.GetGroups()[d.Group].GetIncarnation() == gone.Incarnation {
			ps = append(ps, &pb.Placement{Group: d.Group, Node: d.Node, Incarnation: d.Incarnation, Reason: why + "; " + d.Reason})
		}
	}
	return ps
}

// plan returns placement's input, restricted to the nodes for which available returns true.
func (l *leadership) plan(s *pb.State, available func(incarnation, node string) bool) placement.Cluster {
	plan := l.cfg.Plan(s)
	fresh := plan.Nodes[:0]
	for _, n := range plan.Nodes {
		if available(n.Incarnation, n.Name) {
			fresh = append(fresh, n)
		}
	}
	plan.Nodes = fresh
	return plan
}

// fresh reports whether the incarnation has renewed its lease recently under this leader.
func (l *leadership) fresh(incarnation, _ string) bool {
	seen := l.observed[incarnation]
	return seen.renewed && l.cfg.Now().Sub(seen.at) < seen.ttl*3/4
}

// available is a relaxed version of fresh for takeovers that cannot wait. A new leader has seen
// no renewals yet, so it accepts any node that responds to raft. That only proves that the
// node's process is alive, and it only decides where a group goes. Whether the node may act
// still depends on its lease.
func (l *leadership) available(incarnation, node string) bool {
	led := l.cfg.Now().Sub(l.since)
	if l.fresh(incarnation, node) {
		return true
	}
	awaitingFirstRenewal := !l.observed[incarnation].renewed && led < l.ttl/2
	if !awaitingFirstRenewal {
		return false
	}
	return l.cfg.Heard != nil && l.cfg.Heard(node, led)
}

// unowned returns owners for the groups without one. A new leader first waits until every
// node has renewed, or has had time to, so that a preferred owner is not passed over only
// because another node renewed earlier.
func (l *leadership) unowned() (ps []*pb.Placement) {
	l.cfg.Log.View(func(s *pb.State) {
		if !anyUnowned(s) {
			return
		}
		justElected := l.cfg.Now().Sub(l.since) < l.ttl/2
		if justElected && !l.allRenewed(s) {
			return
		}
		if !l.unownedReview.due(l.cfg.Now(), ledger.LastEvent(s), l.freshNodes(s)) {
			return
		}
		for _, d := range placement.Place(l.plan(s, l.fresh)) {
			if g := s.GetGroups()[d.Group]; g != nil && d.Node != "" {
				ps = append(ps, &pb.Placement{Group: d.Group, Node: d.Node, Incarnation: d.Incarnation, Reason: d.Reason, Epoch: g.Epoch})
			}
		}
	})
	return ps
}

// review limits how often placement is recomputed: only after a ledger event, a change in the
// number of nodes, or reviewEvery. Otherwise the leader would place ten thousand hosts again on
// every fate commit.
type review struct {
	at    bootclock.Time
	event uint64
	nodes int
}

func (r *review) due(now bootclock.Time, event uint64, nodes int) bool {
	unchanged := event == r.event && nodes == r.nodes
	if unchanged && now.Sub(r.at) < reviewEvery {
		return false
	}
	*r = review{now, event, nodes}
	return true
}

func anyUnowned(s *pb.State) bool {
	for _, g := range s.GetGroups() {
		if g.GetOwner() == "" {
			return true
		}
	}
	return false
}

// freshNodes counts the incarnations that fresh accepts.
func (l *leadership) freshNodes(s *pb.State) (n int) {
	for id, session := range s.GetSessions() {
		if !session.GetExpired() && l.fresh(id, "") {
			n++
		}
	}
	return n
}

func (l *leadership) allRenewed(s *pb.State) bool {
	for id, session := range s.GetSessions() {
		if !session.GetExpired() && !l.fresh(id, "") {
			return false
		}
	}
	return true
}

// misplaced returns the moves of owned groups that placement wants on another node.
func (l *leadership) misplaced() (ms []*pb.Move) {
	l.cfg.Log.View(func(s *pb.State) {
		if !l.moveReview.due(l.cfg.Now(), ledger.LastEvent(s), l.freshNodes(s)) {
			return
		}
		for _, d := range placement.Moves(l.plan(s, l.fresh)) {
			g := s.GetGroups()[d.Group]
			if g.GetOwner() == "" || g.GetMovingTo() != "" {
				continue
			}
			to := d.Node
			if to == "" {
				to = Nowhere
			}
			ms = append(ms, &pb.Move{Group: d.Group, To: to, Epoch: g.GetEpoch(), Reason: d.Reason, Cause: d.Cause})
		}
	})
	return ms
}
