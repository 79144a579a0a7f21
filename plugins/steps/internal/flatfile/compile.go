package flatfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// Limits on a layout.
const (
	maxNodes        = 10_000
	maxDepth        = 32
	maxBlockRecords = 10_000
)

// compiler builds a layout's nodes, and keeps the first problem.
type compiler struct {
	*Layout
	newline string
	err     error
}

func (c *compiler) reporter(n *node) reporter {
	return func(broken bool, key, problem string) {
		if broken && c.err == nil {
			c.err = fmt.Errorf("%s: %s %s", n, key, problem)
		}
	}
}

func (c *compiler) compile(root spec) error {
	c.top = &node{spec: root, scope: &node{}}
	c.build(c.top, 0)
	report, block := c.reporter(c.top), c.file.Block
	checkEnum(report, "dialect", c.file.Dialect, "biztalk")
	report(c.file.Truncate && !c.bizTalk(), "truncate", "requires dialect: biztalk")
	checkEnum(report, "width_unit", c.file.WidthUnit, "characters", "bytes")
	checkEnum(report, "decimal_separator", c.file.DecimalSeparator, "point", "comma")
	report(block.Records < 0 || block.Records > maxBlockRecords || block.Records == 0 && block.Filler != "", "block.records", fmt.Sprintf("must be from 1 to %d", maxBlockRecords))
	if c.err != nil {
		return c.err
	}
	markCounted(c.top)
	c.link(c.top, nil)
	c.newlinesOptional = !slices.ContainsFunc(c.nodes[1:], func(n *node) bool {
		return n.counted && n.Tag == "" || n.Delimiter != "" || n.kind == field && (n.Width == 0 || n.min != n.max)
	})
	for _, n := range c.nodes {
		if n.Control != nil {
			c.compileTotal(n)
		}
	}
	return c.err
}

func (c *compiler) build(n *node, depth int) {
	n.id, c.nodes = len(c.nodes), append(c.nodes, n)
	report := c.reporter(n)
	report(depth > maxDepth || n.id >= maxNodes, "the layout", fmt.Sprintf("exceeds the limit of %d entries or %d levels", maxNodes, maxDepth))
	n.plainPadding = c.bizTalk() && !n.Numeric()
	if n.check(report); c.err != nil {
		return
	}
	var children []spec
	n.kind, children = n.contents()
	n.min, n.max, _ = n.bounds()
	n.program = sync.OnceValue(func() []instruction { return assemble(n) })
	c.resolveSyntax(n)
	c.resolveNames(n)
	for _, s := range children {
		c.build(n.addChild(s), depth+1)
	}
	n.lastID = len(c.nodes) - 1
}

func (n *node) addChild(s spec) *node {
	child := &node{spec: s, parent: n, scope: n.scope, owner: n.owner}
	if n.kind == record {
		child.scope = n
	}
	if n.Name != "" {
		child.owner = n
	}
	// Occurrences with a delimiter of their own are a nested record.
	if low, high, _ := s.bounds(); high > 1 && child.scope.RepeatDelimiter != "" {
		child.spec = spec{Fields: []spec{s}, recordSpec: recordSpec{Delimiter: child.scope.RepeatDelimiter}}
		if low == 0 {
			child.Occurs = "0..1"
		}
	}
	child.path = strings.Trim(n.path+"."+child.Name, ".")
	child.Quote, child.Escape = cmp.Or(child.Quote, n.Quote), cmp.Or(child.Escape, n.Escape)
	n.children = append(n.children, child)
	return child
}

func (c *compiler) resolveSyntax(n *node) {
	n.PadShortLines = n.PadShortLines || n.scope.PadShortLines
	n.stops = n.scope.stops
	if n.Delimiter != "" {
		if n.Tag != "" {
			n.Order = cmp.Or(n.Order, prefix)
		}
		n.Order, n.stops = cmp.Or(n.Order, infix), append(slices.Clip(n.stops), n.Delimiter)
	}
	// BizTalk schemas express a group as a record that repeats its parent's delimiter.
	if n.Order == infix && n.Tag == "" && n.Delimiter == n.scope.Delimiter && n.RepeatDelimiter == n.scope.RepeatDelimiter {
		n.kind, n.Delimiter, n.Order = group, "", ""
	}
	if n.hasLines() {
		c.newline = cmp.Or(c.newline, n.Delimiter)
		c.exactNewlines = c.exactNewlines || c.newline != n.Delimiter
	}
	if n.Escape == n.Quote {
		n.Escape = "" // quotes are doubled anyway
	} else if n.Escape != "" {
		n.special[n.Escape[0]] = true
	}
	n.special['\r'], n.special['\n'], n.special[dosEOF] = true, true, true
	for _, stop := range n.stops {
		n.special[stop[0]] = true
	}
	report := c.reporter(n)
	report(slices.Contains(n.stops, n.Quote) || slices.Contains(n.stops, n.Escape), "quote and escape", "must differ from the delimiters")
	report(n.AlwaysQuote && n.Quote == "", "always_quote", "requires quote")
	report(n.Unsigned && !n.Numeric(), "unsigned", "requires type number or integer")
	var err error
	if n.times, err = n.TimeFormat(n.Format); err != nil {
		report(true, "format", err.Error())
	}
	n.times.BizTalk = c.bizTalk()
}

func (c *compiler) resolveNames(n *node) {
	if n.Name == "" {
		return
	}
	report := c.reporter(n)
	n.XMLName = cmp.Or(n.XMLName, n.Name)
	report(!xmlscan.IsName(n.XMLName), "name", "is not a valid XML name; change it, or set xml_name")
	owner := n.owner
	if owner == nil {
		return
	}
	if n.XML == "attribute" {
		report(n.repeats() || owner.XML == "inline" || n.Namespace != "", "an attribute", "cannot repeat, have a namespace, or belong to an inline entry")
		owner.lastAttribute = n.id
	} else if c.file.Qualified {
		n.Namespace = cmp.Or(n.Namespace, owner.Namespace)
	}
	report(slices.ContainsFunc(owner.members, func(m *node) bool {
		return m.Name == n.Name || m.XMLName == n.XMLName && m.XML == "attribute" && n.XML == "attribute"
	}), "name", "is used twice")
	n.index, owner.members = len(owner.members), append(owner.members, n)
}

// markCounted marks the outermost nodes that hold values instead of lines or other records.
func markCounted(n *node) {
	n.counted = n.kind == field || n.kind == record && !n.hasLines() &&
		(n.scope.hasLines() || len(n.children) == 0 || slices.ContainsFunc(n.children, (*node).isField))
	if n.parent == nil && slices.ContainsFunc(n.children, func(c *node) bool { return c.kind != field && c.repeats() }) {
		n.counted = false
	}
	if !n.counted {
		for _, child := range n.children {
			markCounted(child)
		}
	}
}

// link compares each child of n with the nodes that may stand in its place. follow holds the nodes
// that may come right after n.
func (c *compiler) link(n *node, follow []*node) {
	if n.kind == record && (n.scope.Delimiter != "" && n.scope.Delimiter != n.Delimiter || n.Delimiter != "" && n.counted) {
		follow = nil
	}
	for _, child := range slices.Backward(n.children) {
		c.checkSlot(child, follow)
		first, after := child.first(), follow
		if child.repeats() {
			after = slices.Concat(first, follow)
		}
		c.link(child, after)
		if child.min != child.max && !child.leavesSlot || child.min > 0 && child.mayBeAbsent() {
			addRivals(first, follow)
			addRivals(follow, first)
		} else if child.leavesSlot {
			addRivals(first, follow)
		}
		switch {
		case n.kind == choice:
		case child.mayBeAbsent():
			follow = slices.Concat(first, follow)
		default:
			follow = first
		}
	}
	if n.kind == choice {
		addRivals(n.first(), n.first())
	}
}

func addRivals(nodes, others []*node) {
	for _, other := range others {
		for _, n := range nodes {
			if other.Tag != "" && n.Tag == "" && !slices.Contains(n.rivals, other) {
				n.rivals = append(n.rivals, other)
			}
		}
	}
}

// checkSlot makes sure that a value cannot slip into the place of the next one.
func (c *compiler) checkSlot(n *node, follow []*node) {
	beforeUntagged := slices.ContainsFunc(follow, func(m *node) bool { return m.Tag == "" })
	optional := n.min == 0 && !n.repeats() && n.Tag == "" && n.takesSlot()
	if n.scope.hasLines() {
		n.leavesSlot = optional && n.kind == field && beforeUntagged
	} else {
		n.leavesSlot = optional && (n.kind == field || n.scope.Delimiter != "")
	}
	switch {
	case n.kind != field:
	case n.Width == 0 && n.scope.Delimiter == "" && (len(follow) > 0 || n.repeats()):
		c.unreadable = fmt.Errorf("%s: the field has no end; set its width, or its record's delimiter", n)
	case n.repeats() && n.min != n.max && beforeUntagged:
		c.unreadable = fmt.Errorf("%s: the field would take the values after it; give occurs one number, or set repeat_delimiter", n)
	}
}
