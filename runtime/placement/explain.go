package placement

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// Explain returns one line per node, sorted by name, that explains why the node does or does not
// own the group. Lines about the group as a whole, such as that it is stopped, failed or moving,
// come first.
func Explain(c Cluster, group string) []string {
	b := newAssignment(c)
	g := b.group(group)
	if g == noNode {
		return []string{"no such group in the deployment"}
	}
	wanted := b.wanted(g)
	lines := b.groupStatus(g)
	b.put(g, noNode)
	b.candidates(b.groups[g]).and(b.open)
	b.weigh(g)
	for n := range b.nodes {
		lines = append(lines, b.nodes[n].Name+": "+b.explain(g, n, wanted))
	}
	return lines
}

// wanted returns the decision about the group, or an empty one.
func (b *assignment) wanted(g int) Decision {
	ds := Moves
	if b.groups[g].Owner == "" {
		ds = Place
	}
	for _, d := range ds(b.c) {
		if d.Group == b.groups[g].Name {
			return d
		}
	}
	return Decision{}
}

// groupStatus returns the lines that are not about a particular node.
func (b *assignment) groupStatus(g int) (lines []string) {
	group := b.groups[g]
	if why := b.idle(g); why != "" {
		lines = append(lines, "should have no owner: "+why)
	}
	if group.Owner != "" && b.was[g] == noNode {
		lines = append(lines, group.Owner+": owns it, but is currently unreachable")
	}
	if group.Moving != "" && b.find(group.Moving) == noNode {
		lines = append(lines, "its owner has been asked to hand it over")
	}
	if len(b.nodes) == 0 {
		lines = append(lines, "no node holds a lease")
	}
	return lines
}

// explain returns why the node does not own the group that was weighed, or that it does.
func (b *assignment) explain(g, n int, wanted Decision) string {
	name := b.nodes[n].Name
	if n == b.was[g] {
		return "owns it" + b.ownerStatus(g, n, wanted)
	}
	if name == b.groups[g].Moving {
		return "is about to take it over"
	}
	if why := b.obstacle(g, n, noNode); why != "" {
		return why
	}
	if name == wanted.Node {
		return "is chosen: " + wanted.Reason
	}
	return "is eligible: " + b.merits(g, n)
}

// ownerStatus returns why the owner keeps the group, or why it must hand it over.
func (b *assignment) ownerStatus(g, n int, wanted Decision) string {
	group := b.groups[g]
	switch {
	case wanted.Node != "":
		return fmt.Sprintf(", and will hand it over to %s: %s", wanted.Node, wanted.Reason)
	case group.Stopped != "":
		return ", and will release it"
	case group.Moving != "":
		return ", and has been asked to hand it over"
	}
	why := b.misplaced(g, n)
	switch {
	case why != "":
		return ", because no other node can take it: " + why
	case group.Pinned == b.nodes[n].Name:
		return ", moved there by an operator"
	case group.Failback.Mode == FailbackImmediate:
		return ", and no other node is better"
	case group.Failback.Mode == FailbackWindow && group.Failback.Open(b.c.Now):
		return ", and no other node is better"
	case group.Failback.Mode == FailbackWindow:
		return fmt.Sprintf(", and fails back to a better node during the window %s", group.Failback.window())
	}
	return ", and keeps it: failback is never"
}

// misplaced returns why the owner should not have the group, or "".
func (b *assignment) misplaced(g, n int) string {
	if b.nodes[n].Draining {
		return "is draining"
	}
	if why := ineligible(*b.nodes[n], *b.groups[g]); why != "" {
		return why
	}
	for _, h := range b.conflictsOf(g) {
		if h.hard && b.at[h.group] == n {
			return b.forbidden(h.group)
		}
	}
	return ""
}

// merits lists the reasons for and against a node that can own the group.
func (b *assignment) merits(g, n int) string {
	group := b.groups[g]
	var merits []string
	if name := b.nodes[n].Name; name == group.Pinned {
		merits = append(merits, "an operator moved the group there")
	} else if i := slices.Index(group.Preferred, name); i >= 0 {
		merits = append(merits, fmt.Sprintf("preferred owner number %d", i+1))
	}
	merits = append(merits, "has "+humanize.Plural(b.load[n], "group"))
	if other := b.softAt(g, n); other != "" {
		merits = append(merits, "including "+other+" (soft anti-affinity)")
	}
	if why := group.Unready[b.nodes[n].Name]; why != "" {
		merits = append(merits, why)
	}
	if b.weights[n].avoid != 0 {
		merits = append(merits, "the group failed there recently"+b.failure(g, n))
	}
	if !b.settled(n) {
		merits = append(merits, "started only recently")
	}
	if slices.Contains(group.Unsettled, b.nodes[n].Name) {
		merits = append(merits, fmt.Sprintf("has not met the dependencies for %v yet", Settled))
	}
	return strings.Join(merits, ", ")
}
