package placement

import (
	"slices"
)

// maxRounds is the maximum number of passes that Moves makes over all groups. The next call
// returns any remaining moves.
const maxRounds = 50

// Moves returns the owned groups that should move now, by name, each with its cause. A
// decision without a node is for a stopped group, which should be released without a next
// owner. Groups that should move but cannot are omitted.
//
// The moves can be executed one at a time in any order: they never put groups with a hard
// anti-affinity on the same node, even temporarily. A group may therefore have to wait until
// another one has left, in which case a later call returns its move.
func Moves(c Cluster) []Decision {
	m := newMoves(c)
	ds := m.stop()
	m.place() // place unowned groups first, so that they count toward the load
	for range maxRounds {
		forced := m.force()
		if better := m.prefer() || m.balance(); !better && !forced {
			break
		}
	}
	for g := range m.groups {
		if l := m.left[g]; m.movable(g) && m.at[g] != m.was[g] {
			d := m.decision(g, m.at[g], l.reason+"; "+l.destination)
			d.Cause = l.cause
			ds = append(ds, d)
		}
	}
	slices.SortFunc(ds, byGroup)
	return ds
}

// moves is an assignment in which owned groups are moved.
type moves struct {
	*assignment
	left []departure // by group
	// free holds the groups that may leave a healthy owner, and settled the nodes that they may
	// move to.
	free    []int
	settled set
}

func newMoves(c Cluster) *moves {
	m := &moves{assignment: newAssignment(c)}
	m.left = make([]departure, len(m.groups))
	m.settled = newSet(len(m.nodes))
	for n := range m.nodes {
		if m.open.has(n) && m.assignment.settled(n) {
			m.settled.add(n)
		}
	}
	for g, group := range m.groups {
		if m.movable(g) && group.Pinned == "" && group.Failback.Open(c.Now) {
			m.free = append(m.free, g)
		}
	}
	return m
}

// departure explains a move: the cause and reason for leaving the owner, and the reason for
// choosing the new node.
type departure struct{ cause, reason, destination string }

// movable reports whether the group's owner can be asked to hand it over.
func (m *moves) movable(g int) bool {
	group := m.groups[g]
	return m.was[g] != noNode && group.Moving == "" && group.Stopped == ""
}

// stop releases the stopped groups.
func (m *moves) stop() (ds []Decision) {
	for g, group := range m.groups {
		if group.Stopped == "" || group.Moving != "" || m.was[g] == noNode {
			continue
		}
		m.put(g, noNode)
		ds = append(ds, Decision{Group: group.Name, Reason: group.Stopped, Cause: CausePolicy})
	}
	return ds
}

// force moves the groups that must not stay with their owner.
func (m *moves) force() (moved bool) {
	why := make([]departure, len(m.groups))
	for _, g := range m.mostConstrainedFirst(func(g int) bool {
		if m.movable(g) {
			why[g] = m.eviction(g)
		}
		return why[g].cause != ""
	}) {
		moved = m.moveAway(g, why[g]) || moved
	}
	for g := range m.groups {
		moved = m.moveToReady(g) || moved
	}
	if m.conflicts == nil {
		return moved
	}
	for _, pinned := range []bool{false, true} {
		for g := len(m.groups) - 1; g >= 0; g-- {
			if !m.movable(g) || (m.groups[g].Pinned == m.nodes[m.was[g]].Name) != pinned {
				continue
			}
			if h := m.conflictOnNode(g); h != noNode {
				moved = m.moveAway(g, departure{CausePolicy, m.nodes[m.at[g]].Name + ": " + m.forbidden(h), ""}) || moved
			}
		}
	}
	return moved
}

// moveToReady moves a group from a node that cannot run its steps to one that can. The new node must
// be settled, because a node that has just started may not have reported yet.
func (m *moves) moveToReady(g int) bool {
	if !m.movable(g) {
		return false
	}
	from := m.nodes[m.at[g]].Name
	why := m.groups[g].Unready[from]
	if why == "" || m.groups[g].Pinned == from {
		return false
	}
	m.weigh(g)
	c := m.pick(g, m.at[g], m.settled)
	if !m.isReady(c) {
		return false
	}
	m.move(g, c, departure{CausePolicy, from + ": " + why, ""})
	return true
}

// eviction returns why the group must leave its node. The cause is empty if it may stay.
func (b *assignment) eviction(g int) departure {
	n := b.at[g]
	node := b.nodes[n]
	if node.Draining {
		return departure{CauseDrain, node.Name + " was drained", ""} // the group keeps this reason after the drain
	}
	if !b.candidates(b.groups[g]).has(n) {
		return departure{CausePolicy, node.Name + ": " + ineligible(*node, *b.groups[g]), ""}
	}
	return departure{}
}

// conflictOnNode returns a group with a hard anti-affinity on the same node, or noNode.
func (b *assignment) conflictOnNode(g int) int {
	for _, h := range b.conflictsOf(g) {
		if h.hard && b.at[h.group] == b.at[g] {
			return h.group
		}
	}
	return noNode
}

// moveAway moves a group to the best other node, if there is one.
func (m *moves) moveAway(g int, why departure) bool {
	m.candidates(m.groups[g]).and(m.open)
	m.able.remove(m.at[g])
	m.weigh(g)
	c := m.choose()
	if c.node == noNode && m.groups[g].Unmet[m.nodes[m.at[g]].Name] != "" {
		c = m.pick(g, m.at[g], m.flapping) // staying would be an outage
	}
	if c.node == noNode {
		return false
	}
	m.move(g, c, why)
	return true
}

// move records a move. If a group moves more than once, its first cause is kept.
func (m *moves) move(g int, c choice, why departure) {
	l := &m.left[g]
	if m.at[g] == m.was[g] {
		*l = why
	}
	l.destination = m.explainChoice(g, c)
	m.put(g, c.node)
}
