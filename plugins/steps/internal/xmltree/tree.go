// Package xmltree evaluates XPath 1.0 on a document from xmlscan, within limits on memory and work.
package xmltree

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// Limits on a tree.
const (
	// MaxBytes is the maximum size of a document.
	MaxBytes = 64 << 20
	// MaxNodes is the maximum number of elements, attributes, texts and comments.
	MaxNodes = 3_000_000
	// HeadBytes is how much of a document a partial tree covers.
	HeadBytes = 1 << 20
)

// ErrTooLarge is returned for a document that exceeds a limit.
var ErrTooLarge = fmt.Errorf("XPath is limited to documents of %d MiB and %d nodes; put a split step before this one", MaxBytes>>20, MaxNodes)

// Tree is a parsed document. Its zero value is ready for Load, and it can be reused.
type Tree struct {
	// nodes is in document order, with an element's attributes directly after it. nodes[0] is the
	// document, so index 0 also means that there is no sibling.
	nodes  []node
	buffer []byte
	text   string // buffer, once it is complete

	messageType string
}

type nodeKind uint8

const (
	rootNode nodeKind = iota
	elementNode
	attributeNode
	textNode
	commentNode
	instructionNode
)

type node struct {
	space            string
	prefix, name     span
	value            span
	parent, previous int32
	lastChild        int32
	end              int32 // the index after the last descendant
	kind             nodeKind
	incomplete       bool
}

// span is a range of Tree.text.
type span struct{ start, end int32 }

func (n *node) is(kind nodeKind) bool { return n.kind == kind }

func (t *Tree) textOf(s span) string { return t.text[s.start:s.end] }

// MessageType returns the root element's name as namespace#local.
func (t *Tree) MessageType() string { return t.messageType }

// Load reads a document. With headOnly, it stops HeadBytes after the start of the root element.
func (t *Tree) Load(s *xmlscan.Scanner, headOnly bool) error {
	t.nodes, t.buffer, t.messageType = append(t.nodes[:0], node{kind: rootNode, end: 1}), t.buffer[:0], ""
	parent, size, prolog := int32(0), 0, 0
	for !headOnly || t.messageType == "" || size-prolog < HeadBytes {
		token, err := s.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		if parent == 0 && token.Kind == xmlscan.Start {
			t.messageType, prolog = token.Name.MessageType(), size
		}
		parent, size = t.add(parent, token), size+len(token.Raw)
		if len(t.nodes) > MaxNodes || size > MaxBytes {
			return ErrTooLarge
		}
	}
	if last := &t.nodes[len(t.nodes)-1]; parent != 0 && last.is(textNode) && last.parent == parent {
		last.incomplete = true
	}
	for ; parent != 0; parent = t.nodes[parent].parent {
		t.nodes[parent].end, t.nodes[parent].incomplete = int32(len(t.nodes)), true
	}
	t.nodes[0].end, t.text = int32(len(t.nodes)), string(t.buffer)
	return nil
}

// Small reports whether the tree's memory is worth keeping for reuse.
func (t *Tree) Small() bool { return cap(t.nodes) <= 4<<10 && cap(t.buffer) <= 256<<10 }

// add adds a token below parent, and returns the parent for the next token.
func (t *Tree) add(parent int32, token *xmlscan.Token) int32 {
	switch token.Kind {
	case xmlscan.Start:
		element := t.addChild(parent, t.named(elementNode, xmlscan.Name{Space: token.Name.Space, Local: token.Name.Local}))
		for _, a := range token.Attrs {
			n := t.named(attributeNode, a.Name)
			n.parent, n.value, n.end = element, t.extend(a.AppendValue(t.buffer)), int32(len(t.nodes)+1)
			t.push(n)
		}
		return element
	case xmlscan.End:
		t.nodes[parent].end = int32(len(t.nodes))
		return t.nodes[parent].parent
	case xmlscan.Comment:
		t.addChild(parent, node{kind: commentNode, value: t.extend(token.AppendText(t.buffer))})
	case xmlscan.Instruction:
		n := t.named(instructionNode, token.Name)
		n.value = t.extend(token.AppendText(t.buffer))
		t.addChild(parent, n)
	case xmlscan.Text:
		value := t.extend(token.AppendText(t.buffer))
		if last := &t.nodes[t.nodes[parent].lastChild]; last.is(textNode) {
			last.value.end = value.end
		} else if value.end > value.start {
			t.addChild(parent, node{kind: textNode, value: value})
		}
	}
	return parent
}

func (t *Tree) named(kind nodeKind, name xmlscan.Name) node {
	n := node{kind: kind, space: name.Space}
	n.prefix = t.extend(append(t.buffer, name.Prefix...))
	n.name = t.extend(append(t.buffer, name.Local...))
	return n
}

// extend replaces the buffer with a longer one, and returns the added range.
func (t *Tree) extend(buffer []byte) span {
	added := span{int32(len(t.buffer)), int32(len(buffer))}
	t.buffer = buffer
	return added
}

func (t *Tree) addChild(parent int32, n node) int32 {
	index := int32(len(t.nodes))
	n.parent, n.previous, n.end = parent, t.nodes[parent].lastChild, index+1
	t.nodes[parent].lastChild = index
	t.push(n)
	return index
}

// push doubles the capacity when needed. With append alone, a large tree would be copied far more often.
func (t *Tree) push(n node) {
	if len(t.nodes) == cap(t.nodes) {
		t.nodes = slices.Grow(t.nodes, min(len(t.nodes), MaxNodes+2*xmlscan.MaxAttributes-len(t.nodes)))
	}
	t.nodes = append(t.nodes, n)
}
