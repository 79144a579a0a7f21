package xmltree

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/antchfx/xpath"
)

// maxWork limits one evaluation, because expressions such as //a[last()] take quadratic time.
const maxWork = 50_000_000

var (
	errTooSlow    = errors.New("the XPath takes too long on this document; avoid // and last(), or split the document first")
	errIncomplete = fmt.Errorf("the selected element extends past the first %d MiB, which is all that head_only reads", HeadBytes>>20)
)

// evaluation is the state that all navigators of one evaluation share.
type evaluation struct {
	*Tree
	ctx             context.Context
	work, nextCheck int
}

// aborted is the panic value that ends an evaluation. The XPath library offers no other way.
type aborted struct{ err error }

func (e *evaluation) charge(work int) {
	if e.work += work; e.work < e.nextCheck {
		return
	}
	if e.nextCheck = e.work + 1<<16; e.work > maxWork {
		panic(aborted{errTooSlow})
	}
	if e.ctx.Err() != nil {
		panic(aborted{context.Cause(e.ctx)})
	}
}

// navigator is a cursor in a tree. Elements report no prefix, so a name without a prefix in an
// expression matches regardless of the prefix that the sender chose.
type navigator struct {
	*evaluation
	at int32
}

var _ xpath.NodeNavigator = (*navigator)(nil)

func (n *navigator) node() *node          { return &n.nodes[n.at] }
func (n *navigator) textOf(s span) string { return n.text[s.start:s.end] }

func (n *navigator) NodeType() xpath.NodeType { return xpath.NodeType(n.node().kind) }
func (n *navigator) LocalName() string        { return n.textOf(n.node().name) }
func (n *navigator) Prefix() string           { return n.textOf(n.node().prefix) }
func (n *navigator) NamespaceURL() string     { return n.node().space }

func (n *navigator) Value() string {
	node := n.node()
	if node.incomplete {
		panic(aborted{errIncomplete})
	}
	if node.lastChild == 0 {
		n.charge(len(n.textOf(node.value)) / 16)
		return n.textOf(node.value)
	}
	var value strings.Builder
	for i := n.at; i < node.end; i++ {
		if d := &n.nodes[i]; d.is(xpath.TextNode) {
			value.WriteString(n.textOf(d.value))
		}
	}
	n.charge(int(node.end-n.at) + value.Len()/16)
	return value.String()
}

func (n *navigator) Copy() xpath.NodeNavigator {
	n.charge(1)
	return &navigator{n.evaluation, n.at}
}

func (n *navigator) moveIf(ok bool, to int32) bool {
	if n.charge(1); ok {
		n.at = to
	}
	return ok
}

func (n *navigator) isAttribute(i int32) bool {
	return int(i) < len(n.nodes) && n.nodes[i].is(xpath.AttributeNode)
}

func (n *navigator) firstChild(parent int32) int32 {
	i := parent + 1
	for n.isAttribute(i) {
		i++
	}
	n.charge(int(i - parent))
	return i
}

func (n *navigator) MoveToRoot()               { n.at = 0 }
func (n *navigator) MoveToParent() bool        { return n.moveIf(n.at != 0, n.node().parent) }
func (n *navigator) MoveToNextAttribute() bool { return n.moveIf(n.isAttribute(n.at+1), n.at+1) }
func (n *navigator) MoveToPrevious() bool      { return n.moveIf(n.node().previous != 0, n.node().previous) }

func (n *navigator) MoveToChild() bool {
	return n.node().lastChild != 0 && n.moveIf(true, n.firstChild(n.at))
}

func (n *navigator) MoveToFirst() bool {
	return n.node().previous != 0 && n.moveIf(true, n.firstChild(n.node().parent))
}

func (n *navigator) MoveToNext() bool {
	node := n.node()
	return n.moveIf(!node.is(xpath.AttributeNode) && node.end < n.nodes[node.parent].end, node.end)
}

func (n *navigator) MoveTo(other xpath.NodeNavigator) bool {
	o, ok := other.(*navigator)
	return ok && n.moveIf(o.evaluation == n.evaluation, o.at)
}
