package flowgraph

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// Filter selects nodes. A node must match every field that is set.
type Filter struct {
	// Focus is the ID of a node.
	Focus string
	Host  string
	// Application selects the endpoints of one application.
	Application string
	// Text is searched for, ignoring case, in everything that a box shows.
	Text string
	// Trouble selects the nodes that need attention.
	Trouble bool
}

func (f Filter) matches(n *Node) bool {
	if f.Application != "" && (n.Host == "" || appname.Of(n.Host) != f.Application) {
		return false
	}
	shown := strings.Join(append([]string{n.Title, n.Detail, n.Host, n.Owner, n.Health.Text}, n.Steps...), "\n")
	return (f.Focus == "" || f.Focus == n.ID()) && (f.Host == "" || f.Host == n.Host) && (!f.Trouble || n.Health.Trouble()) &&
		strings.Contains(strings.ToLower(shown), strings.ToLower(f.Text))
}

// Select returns the matching nodes with everything that feeds them and everything they feed.
func (g *Graph) Select(f Filter) *Graph {
	if f == (Filter{}) {
		return g
	}
	var matches []*Node
	for _, n := range g.Nodes {
		if f.matches(n) {
			matches = append(matches, n)
		}
	}
	next, previous := g.neighbors()
	below, above := reach(matches, next), reach(matches, previous)
	part := &Graph{}
	for _, n := range g.Nodes {
		if below[n] || above[n] {
			part.Nodes = append(part.Nodes, n)
		}
	}
	for _, e := range g.Edges {
		if below[e.From] || above[e.To] {
			part.Edges = append(part.Edges, e)
		}
	}
	return part
}

type adjacency map[*Node][]*Node

func (g *Graph) neighbors() (next, previous adjacency) {
	next, previous = adjacency{}, adjacency{}
	for _, e := range g.Edges {
		next[e.From], previous[e.To] = append(next[e.From], e.To), append(previous[e.To], e.From)
	}
	return next, previous
}

// reach returns the given nodes and all that can be reached from them.
func reach(from []*Node, along ...adjacency) map[*Node]bool {
	seen := map[*Node]bool{}
	for todo := append([]*Node(nil), from...); len(todo) > 0; todo = todo[1:] {
		if n := todo[0]; !seen[n] {
			seen[n] = true
			for _, a := range along {
				todo = append(todo, a[n]...)
			}
		}
	}
	return seen
}

// ByHost merges the locations of each host into one node, and likewise its ports. All routes become
// one router, and a queue becomes the edges through it.
func (g *Graph) ByHost() *Graph {
	out := &Graph{}
	groups := g.hostNodes(out)
	edges := edgeSums{}
	join := func(from, to *Node, e *Edge) { edges.add(out, edgeKey{from: groups[from], to: groups[to]}, e) }
	_, previous := g.neighbors()
	for _, e := range g.Edges {
		switch {
		case e.From.Kind == Queue:
			for _, port := range previous[e.From] {
				writers := len(previous[e.From])
				join(port, e.To, &Edge{Label: "queue", PerMinute: e.PerMinute / float64(writers), Waiting: (e.Waiting + writers - 1) / writers})
			}
		case e.To.Kind != Queue:
			join(e.From, e.To, e)
		}
	}
	return out
}

// hostNodes adds the merged nodes to out, and returns the one for each of g's nodes.
func (g *Graph) hostNodes(out *Graph) map[*Node]*Node {
	groups, byID := map[*Node]*Node{}, map[string]*Node{}
	members, troubled := map[*Node]int{}, map[*Node]int{}
	for _, n := range g.Nodes {
		group := &Node{Kind: n.Kind + "s", Name: n.Host, Title: n.Host, Host: n.Host, Owner: n.Owner, Health: n.Health}
		switch n.Kind {
		case Queue:
			continue
		case Route, Router:
			group = &Node{Kind: Router, Title: "routes", Detail: "all that match"}
		}
		if byID[group.ID()] == nil {
			byID[group.ID()], out.Nodes = group, append(out.Nodes, group)
		}
		group = byID[group.ID()]
		if groups[n] = group; group.Kind == Router {
			continue
		}
		members[group]++
		group.Detail = humanize.Plural(members[group], n.Kind)
		if n.Health.Level == health.OK && group.Health.Level == health.Off {
			group.Health = n.Health // a host is off only if all of its endpoints are
		} else if n.Health.Trouble() {
			troubled[group]++
			group.Health = health.Health{Level: max(n.Health.Level, group.Health.Level), Text: fmt.Sprintf("%d in trouble", troubled[group])}
		}
	}
	return groups
}
