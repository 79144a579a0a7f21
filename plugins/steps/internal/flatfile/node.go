package flatfile

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
)

type kind uint8

const (
	field  kind = iota
	record      // has its own tag and delimiter
	group       // a sequence that uses the enclosing record's delimiter
	choice      // like a group, but only one child is present
)

// Positions of a delimiter relative to a record's children.
const (
	prefix  = "prefix"
	infix   = "infix"
	postfix = "postfix"
)

// node is a compiled entry of a layout.
type node struct {
	spec
	kind     kind
	min, max int
	// id numbers the nodes in file order. The node's descendants have the IDs up to lastID.
	id, lastID int
	// path joins the names below the root with dots.
	path     string
	parent   *node
	children []*node

	// scope is the nearest enclosing record. Each field or record takes one slot between its
	// delimiters. The root has an empty scope.
	scope *node
	// stops holds the delimiters that end a value here, and special their first bytes and that of
	// the escape character.
	stops   []string
	special [256]bool
	// rivals are the tagged records that may start where this untagged node does. They win.
	rivals []*node
	// counted is set for the nodes that users call records, which are usually lines.
	counted bool
	// leavesSlot is set if the node leaves an empty slot when it is absent.
	leavesSlot bool

	// owner is the nearest named ancestor, and index the node's place among its members.
	owner   *node
	index   int
	members []*node
	// lastAttribute is the ID of the last member that is an XML attribute.
	lastAttribute int

	times   fixedfile.TimeFormat
	program func() []instruction

	// total is the value of a control field. Totals start anew with the node that has them in
	// resets, and terms are added when the node that has them ends.
	total  *total
	resets []*total
	terms  []term
	// watched is set for a field whose value a total needs.
	watched bool
	// summed is set for a field that is added to a sum or hash.
	summed bool
}

func (n *node) String() string {
	if n.Name == "" && n.parent != nil {
		return fmt.Sprintf("entry %d of %s", slices.Index(n.parent.children, n)+1, n.parent)
	}
	return cmp.Or(n.path, n.Name)
}

func (n *node) repeats() bool         { return n.max > 1 }
func (n *node) isField() bool         { return n.kind == field }
func (n *node) takesSlot() bool       { return n.kind == field || n.kind == record }
func (n *node) contains(m *node) bool { return n.id <= m.id && m.id <= n.lastID }
func (n *node) hasLines() bool        { return isNewline(n.Delimiter) }

func isNewline(s string) bool { return s == "\n" || s == "\r\n" || s == "\r" }

// commonAncestor returns the smallest node that contains both n and m.
func (n *node) commonAncestor(m *node) *node {
	for !n.contains(m) {
		n = n.parent
	}
	return n
}

// repeatsWithin reports whether one occurrence of an ancestor can hold n more than once.
func (n *node) repeatsWithin(ancestor *node) bool {
	return n != ancestor && (n.repeats() || n.parent.repeatsWithin(ancestor))
}

// mayBeAbsent reports whether the node can match without taking a slot.
func (n *node) mayBeAbsent() bool {
	switch {
	case n.min == 0:
		return true
	case n.kind == choice:
		return slices.ContainsFunc(n.children, (*node).mayBeAbsent)
	}
	return n.kind == group && !slices.ContainsFunc(n.children, func(c *node) bool { return !c.mayBeAbsent() })
}

// first returns the records and fields with which the node can start.
func (n *node) first() (all []*node) {
	if n.kind == field || n.Tag != "" || n.Order == prefix {
		return []*node{n}
	}
	for _, c := range n.children {
		if all = append(all, c.first()...); n.kind != choice && !c.mayBeAbsent() {
			break
		}
	}
	if n.kind == record && slices.ContainsFunc(all, (*node).isField) {
		return []*node{n}
	}
	return all
}
