package ledger

import (
	"fmt"
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Causes of a change of owner.
const (
	causeDeath   = "death"   // proved by the node's guardian, or by a restart that got its data directory lock
	causeLease   = "lease"   // the lease expired
	causeFailure = "failure" // the group's hosts failed on their node
	causeLeave   = "leave"   // the node is shutting down
)

// maxFailures is the maximum number of failures that a group's failover policy can count.
const maxFailures = 64

// isCurrentTenure reports whether a command's incarnation and epoch are still those of the group,
// which may be nil. This check fences former owners.
func isCurrentTenure(g *pb.Group, incarnation string, epoch uint64) bool {
	if g == nil {
		return false
	}
	return g.Incarnation == incarnation && g.Epoch == epoch
}

// changeOwner assigns the group to its next owner under a new epoch, or leaves it unowned if
// that owner's incarnation has ended in the meantime. until is the latest time at which the
// previous owner may have acted, according to the proposer's wall clock.
func (m *Machine) changeOwner(g *pb.Group, next *pb.Placement, cause string, until int64) {
	from := g.Owner
	if from != "" {
		g.LastOwner = from
		g.OwnedUntilMs = until
	} else {
		from = g.LastOwner
	}
	g.Epoch++
	g.Since = m.index
	g.SinceMs = m.at
	g.LastCause = cause
	g.MovingTo = ""
	g.MovingReason = ""
	g.MovingCause = ""
	g.MovingPin = false
	g.Reason = next.GetReason()
	e := &pb.Event{Group: g.Name, From: from, Epoch: g.Epoch, Cause: cause, GapMs: -1, Text: next.GetReason()}
	e.Subject = &pb.Subject{DependencyFailed: hasFailedDependency(m.s.Sessions[g.Incarnation])}
	s := m.live(next.GetIncarnation())
	if s == nil || s.Node != next.GetNode() {
		g.Owner = ""
		g.Incarnation = ""
		e.Kind = "group-unowned"
		m.event(e)
		return
	}
	g.Owner = s.Node
	g.Incarnation = s.Incarnation
	g.FailedUntilMs = 0
	e.Kind = "group-owned"
	e.To = s.Node
	if from != "" {
		e.GapMs = max(0, m.at-g.OwnedUntilMs)
	}
	m.event(e)
}

// assign assigns the groups that are still unowned and still at the epoch that the leader saw.
func (m *Machine) assign(a *pb.Assign) error {
	done := 0
	for _, p := range a.GetPlacements() {
		g := m.s.Groups[p.GetGroup()]
		unowned := g != nil && g.Incarnation == ""
		if !unowned || g.Epoch != p.GetEpoch() {
			continue
		}
		if m.live(p.GetIncarnation()).GetNode() != p.GetNode() || p.GetNode() == "" {
			continue // changeOwner would leave the group unowned and waste an epoch
		}
		cause := g.LastCause // the cause of the loss is the cause of the takeover
		if cause == "" {
			cause = "start"
		}
		m.changeOwner(g, p, cause, 0)
		done++
	}
	if done == 0 {
		return fmt.Errorf("assign: all groups have changed in the meantime: %w", ErrStale)
	}
	return nil
}

func (m *Machine) move(v *pb.Move) error {
	g := m.s.Groups[v.GetGroup()]
	switch {
	case g == nil:
		return fmt.Errorf("move group %q: %w", v.GetGroup(), ErrUnknown)
	case g.Epoch != v.GetEpoch() || g.Owner == "":
		return fmt.Errorf("move group %q: epoch %d: %w", g.Name, g.Epoch, ErrStale)
	}
	g.MovingTo = v.GetTo()
	g.MovingReason = v.GetReason()
	g.MovingCause = v.GetCause()
	g.MovingPin = v.GetPin()
	m.event(&pb.Event{Kind: "group-moving", Group: g.Name, From: g.Owner, To: v.GetTo(), Epoch: g.Epoch, Cause: v.GetCause(), Text: v.GetReason()})
	return nil
}

func (m *Machine) release(r *pb.Release) error {
	g := m.s.Groups[r.GetGroup()]
	// An empty incarnation must not match that of an unowned group.
	if g.GetOwner() == "" || !isCurrentTenure(g, r.GetIncarnation(), r.GetEpoch()) {
		return fmt.Errorf("release group %q at epoch %d: %w", r.GetGroup(), r.GetEpoch(), ErrFenced)
	}
	next := r.GetNext()
	if next == nil {
		next = &pb.Placement{Group: g.Name, Reason: r.GetReason()}
	}
	if r.GetCause() == causeFailure {
		failure := &pb.Failure{AtMs: m.at, Node: g.Owner, Reason: r.GetReason()}
		if m.s.Version >= VersionOfReasons {
			failure.Code = next.GetCode()
		}
		g.Failures = appendBounded(g.Failures, failure, maxFailures)
	}
	if s := m.s.Sessions[g.Incarnation]; s != nil && r.GetCause() == causeLeave {
		s.Leaving = true
	}
	if g.MovingPin && next.GetNode() == g.MovingTo {
		g.Pinned = g.MovingTo
	} else if g.MovingCause == "move" && m.s.Version >= VersionOfAttention {
		g.Pinned = "" // an operator moved the group to no particular node
	}
	m.changeOwner(g, next, r.GetCause(), m.at)
	if until := r.GetFailedUntilMs(); until != 0 && g.Owner == "" {
		g.FailedUntilMs = until
		m.event(&pb.Event{Kind: "group-failed", Group: g.Name, From: g.LastOwner, Epoch: g.Epoch, Cause: causeFailure, GapMs: -1, Text: r.GetReason()})
	}
	m.forgetRetired(g.Name)
	return nil
}

// forgetRetired removes an unowned group that is no longer in the deployment. An unowned group
// holds no locations.
func (m *Machine) forgetRetired(group string) {
	if m.s.Groups[group].GetOwner() == "" {
		m.transferLocations(group)
	}
	if m.retired(group) {
		delete(m.s.Groups, group)
	}
}

// retired reports whether the group is missing from the latest deployment.
func (m *Machine) retired(group string) bool {
	return !slices.Contains(m.current().GetGroups(), group)
}
