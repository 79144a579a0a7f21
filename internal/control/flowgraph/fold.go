package flowgraph

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/health"
)

// Folded merges the nodes that one entry of a deployment repeats for a table's rows. An endpoint that is
// not healthy keeps its own node.
func (g *Graph) Folded() *Graph {
	type entry struct{ kind, pattern, host, application string }
	members := map[entry][]*Node{}
	for _, n := range g.Nodes {
		if n.pattern != "" && n.Health.IsHealthy() {
			e := entry{n.Kind, n.pattern, n.Host, n.application}
			members[e] = append(members[e], n)
		}
	}
	merged := map[*Node]*Node{}
	out := &Graph{}
	for _, n := range g.Nodes {
		if merged[n] != nil {
			continue
		}
		all := members[entry{n.Kind, n.pattern, n.Host, n.application}]
		if len(all) < 2 || !n.Health.IsHealthy() {
			merged[n] = n
		} else {
			folded := foldNodes(all)
			for _, member := range all {
				merged[member] = folded
			}
		}
		out.Nodes = append(out.Nodes, merged[n])
	}
	edges := edgeSums{}
	for _, e := range g.Edges {
		edges.add(out, edgeKey{merged[e.From], merged[e.To], e.Label}, e)
	}
	return out
}

func foldNodes(all []*Node) *Node {
	n := *all[0]
	n.Title, n.Copies = n.pattern, len(all)
	if n.Kind == Route {
		n.Detail = fmt.Sprintf("%d routes", len(all))
		return &n
	}
	n.Detail = fmt.Sprintf("%d %ss", len(all), n.Detail)
	if i := slices.IndexFunc(all, func(m *Node) bool { return m.Health.Level == health.OK }); i >= 0 {
		n.Health = all[i].Health
	}
	silent := 0
	for _, member := range all {
		if member.isSilent {
			silent++
		}
	}
	if silent > 0 {
		n.Health = health.Health{Level: health.Off, Text: fmt.Sprintf("%d of %d silent", silent, len(all))}
	}
	return &n
}

// edgeKey identifies an edge between merged nodes.
type edgeKey struct {
	from, to *Node
	label    string
}

// edgeSums holds the edges of a graph whose nodes stand for several.
type edgeSums map[edgeKey]*Edge

// add adds an edge's traffic to the edge of g with a key. It creates that edge if necessary.
func (sums edgeSums) add(g *Graph, key edgeKey, e *Edge) {
	if key.from == key.to {
		return
	}
	if sums[key] == nil {
		sums[key] = &Edge{From: key.from, To: key.to, Label: e.Label}
		g.Edges = append(g.Edges, sums[key])
	}
	sum := sums[key]
	sum.PerMinute += e.PerMinute
	sum.Waiting += e.Waiting
	// A sum that lacks one of its parts would be too low.
	if sum.rateUnknown || e.rateUnknown {
		sum.PerMinute, sum.rateUnknown = 0, true
	}
	if sum.waitingUnknown || e.waitingUnknown {
		sum.Waiting, sum.waitingUnknown = 0, true
	}
}
