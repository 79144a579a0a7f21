package placement

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// prefer moves groups to nodes that are better by anti-affinity and preferred owners.
func (m *moves) prefer() (moved bool) {
	for _, g := range m.free {
		if len(m.groups[g].Preferred) > 0 || len(m.conflictsOf(g)) > 0 {
			moved = m.improve(g) || moved
		}
	}
	return moved
}

// balance moves groups off the most loaded nodes, starting with the busiest, because any other
// order would need more moves.
func (m *moves) balance() (moved bool) {
	on := make([][]int, len(m.nodes)) // in reverse name order
	for _, g := range slices.Backward(m.free) {
		on[m.at[g]] = append(on[m.at[g]], g)
	}
	for {
		full := noNode
		for n := range m.nodes {
			if len(on[n]) > 0 && (full == noNode || m.load[n] > m.load[full]) {
				full = n
			}
		}
		if full == noNode || !m.tooFull(full) {
			return moved
		}
		last := len(on[full]) - 1
		g := on[full][last]
		on[full] = on[full][:last]
		moved = m.improve(g) || moved
	}
}

// tooFull reports whether another settled node has at least two fewer groups.
func (m *moves) tooFull(n int) bool {
	for other := range m.settled.among {
		if m.load[other] < m.load[n]-1 {
			return true
		}
	}
	return false
}

// improve moves a group to its best node, if that node is better than the current one: by
// weight, or by a difference in load of at least two.
func (m *moves) improve(g int) bool {
	from := m.at[g]
	m.candidates(m.groups[g]).and(m.settled)
	m.able.remove(from)
	for _, name := range m.groups[g].Unsettled {
		m.exclude(name)
	}
	m.weigh(g)
	c := m.choose()
	if c.node == noNode {
		return false
	}
	now, then := m.weights[from], m.weights[c.node]
	order := cmp.Or(then.compare(now), cmp.Compare(m.load[c.node], m.load[from]-1))
	if order >= 0 {
		return false
	}
	m.move(g, c, m.improvement(g, now, then))
	return true
}

// improvement returns the reason for an optional move.
func (m *moves) improvement(g int, now, then weight) departure {
	from := m.nodes[m.at[g]].Name
	switch {
	case then.soft < now.soft:
		return departure{CauseBalance, fmt.Sprintf("%s: runs group %s (soft anti-affinity)", from, m.softAt(g, m.at[g])), ""}
	case then.rank < now.rank:
		return departure{CauseFailback, m.groups[g].Failback.when(), ""}
	default:
		return departure{CauseBalance, fmt.Sprintf("%s: has %s", from, humanize.Plural(m.load[m.at[g]], "group")), ""}
	}
}
