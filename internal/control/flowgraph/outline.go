package flowgraph

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Outline returns the flow as nested HTML lists, for screens that are too narrow for [Flow.Inline]. A
// node appears below each of its predecessors, but its successors appear only the first time.
func (f *Flow) Outline(href func(*Node) string) string {
	o := outline{href: href, next: map[*Node][]*Edge{}, seen: map[*Node]bool{}}
	for _, p := range f.paths {
		o.next[p.From] = append(o.next[p.From], p.Edge)
	}
	byColumn := func(a, b *box) int { return cmp.Compare(a.column, b.column) }
	for _, b := range slices.SortedStableFunc(slices.Values(f.boxes), byColumn) {
		if !o.seen[b.Node] {
			o.write(b.Node, nil)
		}
	}
	return `<ul class="outline">` + o.out.String() + "</ul>"
}

type outline struct {
	href func(*Node) string
	next map[*Node][]*Edge
	seen map[*Node]bool
	out  strings.Builder
}

// write adds a node with the labels of the edge that leads to it.
func (o *outline) write(n *Node, labels []string) {
	fmt.Fprintf(&o.out, `<li><a class="%s" href="%s"><strong>%s</strong> <span>%s</span>`,
		n.Health.Level, escape(o.href(n)), escape(n.Title), escape(n.Health.Text))
	details := slices.Concat([]string{n.where()}, labels, n.Steps)
	if o.seen[n] && len(o.next[n]) > 0 {
		details = append(details, "continues as above")
	}
	fmt.Fprintf(&o.out, " <small>%s</small></a>", escape(strings.Join(details, " · ")))
	isFirst := !o.seen[n]
	o.seen[n] = true
	if isFirst && len(o.next[n]) > 0 {
		o.out.WriteString("<ul>")
		for _, e := range o.next[n] {
			o.write(e.To, e.labels())
		}
		o.out.WriteString("</ul>")
	}
}
