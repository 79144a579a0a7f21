package placement

import (
	"cmp"
	"slices"
)

// Place returns a decision for every unowned group, sorted by name: either the node that should
// own it, or the reason why there is none. Each decision takes the previous ones into account.
func Place(c Cluster) []Decision {
	b := newAssignment(c)
	ds := b.place()
	slices.SortFunc(ds, byGroup)
	return ds
}

// place assigns nodes to the groups without an owner, where possible.
func (b *assignment) place() []Decision {
	ds := make([]Decision, 0, len(b.groups))
	for _, g := range b.mostConstrainedFirst(func(g int) bool { return b.groups[g].Owner == "" }) {
		d := b.assign(g, noNode)
		if d.Node != "" {
			b.put(g, b.find(d.Node))
		}
		ds = append(ds, d)
	}
	return ds
}

// mostConstrainedFirst returns the groups for which asked returns true. Groups with the fewest
// possible nodes come first, because the others can make room for them but not the reverse. Ties
// go to groups with other constraints, and then by name.
func (b *assignment) mostConstrainedFirst(asked func(g int) bool) []int {
	type bound struct{ group, nodes, free int }
	var all []bound
	for g, group := range b.groups {
		if !asked(g) {
			continue
		}
		b.candidates(group).and(b.open)
		x := bound{group: g, nodes: b.able.size(), free: 2}
		switch {
		case slices.ContainsFunc(b.conflictsOf(g), func(h conflict) bool { return h.hard }):
			x.free = 0
		case group.Pinned != "" || len(group.Preferred) > 0:
			x.free = 1
		}
		all = append(all, x)
	}
	slices.SortFunc(all, func(a, b bound) int {
		return cmp.Or(cmp.Compare(a.nodes, b.nodes), cmp.Compare(a.free, b.free), cmp.Compare(a.group, b.group))
	})
	groups := make([]int, len(all))
	for i, x := range all {
		groups[i] = x.group
	}
	return groups
}

// Elsewhere chooses an owner for the group, excluding the node named not.
func Elsewhere(c Cluster, group, not string) Decision {
	b := newAssignment(c)
	g := b.group(group)
	if g == noNode {
		return Decision{Group: group, Reason: "no such group in the deployment"}
	}
	b.put(g, noNode)
	return b.assign(g, b.find(not))
}

func byGroup(a, b Decision) int { return cmp.Compare(a.Group, b.Group) }
