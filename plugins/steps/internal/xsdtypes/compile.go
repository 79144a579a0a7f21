package xsdtypes

import (
	"cmp"
	"encoding/xml"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// Limits on the definitions that are being expanded at one time, and on all that is expanded.
const (
	maxDepth = 500
	maxWork  = 2_000_000
)

const listByHand = "remove schemas, and set arrays and types instead"

var errTooComplex = errors.New("the schema is too large to derive arrays and types from; " + listByHand)

// symbol identifies a top-level definition.
type symbol struct {
	kind string // element, attribute, group, attributeGroup or type
	name xml.Name
}

// compiler turns nodes into types. After the first error, its methods return empty results.
type compiler struct {
	definitions map[symbol]*node
	substitutes map[xml.Name][]*node
	compiled    map[*node]*Type
	// unlinked has the types whose children have no Type yet. They get it later, because an element
	// can contain itself.
	unlinked    []*Type
	depth, work int
	err         error
}

// Load reads the schema at path in files.
func Load(path string, files map[string][]byte) (*Schema, error) {
	globals, err := readGlobals(path, files)
	if err != nil {
		return nil, err
	}
	c := &compiler{definitions: map[symbol]*node{}, substitutes: map[xml.Name][]*node{}, compiled: map[*node]*Type{}}
	globals = slices.DeleteFunc(globals, func(n *node) bool { return !c.define(n) })
	s := &Schema{globals: map[xml.Name]*Type{}, locals: map[xml.Name]*Type{}, types: map[xml.Name]*Type{}}
	for _, n := range globals {
		if n.isType() {
			s.types[n.name()] = c.compile(n)
		} else if n.kind == "element" {
			s.globals[n.name()] = c.typeOf(n)
			s.noteIfOpen(n, s.globals[n.name()])
		}
	}
	for ; len(c.unlinked) > 0; c.unlinked = c.unlinked[1:] {
		c.link(c.unlinked[0], s)
	}
	slices.Sort(s.Open)
	s.Open = slices.Compact(s.Open)
	return s, c.err
}

func (n *node) isType() bool { return n.kind == "simpleType" || n.kind == "complexType" }

// define reports false if the name is already defined, as when a file is both imported and included.
func (c *compiler) define(n *node) bool {
	key := symbol{n.kind, n.name()}
	if n.isType() {
		key.kind = "type"
	}
	if c.definitions[key] != nil {
		return false
	}
	c.definitions[key] = n
	if head, ok := n.references["substitutionGroup"]; ok {
		c.substitutes[head] = append(c.substitutes[head], n)
	}
	return true
}

func (c *compiler) link(t *Type, s *Schema) {
	for i := range t.Children {
		child := &t.Children[i]
		if child.IsWildcard() {
			continue
		}
		child.Type = c.typeOf(child.declaration)
		s.noteIfOpen(child.declaration, child.Type)
		if other, seen := s.locals[child.Name]; !seen {
			s.locals[child.Name] = child.Type
		} else if other != child.Type {
			s.locals[child.Name] = nil
		}
	}
}

func (s *Schema) noteIfOpen(element *node, t *Type) {
	if _, isOpen := s.Child(t, anyName); isOpen && !element.isTrue("abstract") {
		s.Open = append(s.Open, element.name().Local)
	}
}

// enter reports whether a node may be expanded. If so, the caller must call leave.
func (c *compiler) enter(n *node) bool {
	c.work++
	switch {
	case c.err != nil:
	case c.depth == maxDepth:
		c.err = n.errorf("the definition refers to itself, or is nested more than %d deep; correct the schema", maxDepth)
	case c.work > maxWork:
		c.err = errTooComplex
	default:
		c.depth++
	}
	return c.err == nil
}

func (c *compiler) leave() { c.depth-- }

// resolve returns the definition that one of a node's attributes names. After an error, it returns n.
func (c *compiler) resolve(n *node, attribute, kind string) *node {
	name := n.references[attribute]
	found := c.definitions[symbol{kind, name}]
	if found == nil && c.err == nil {
		c.err = n.errorf("the %s %s is not defined in the namespace %q; import its schema with a schemaLocation", kind, name.Local, name.Space)
	}
	return cmp.Or(found, n)
}

// typeOf returns the type of an element or attribute, or the base of an extension or restriction.
func (c *compiler) typeOf(n *node) *Type {
	if !c.enter(n) {
		return nil
	}
	defer c.leave()
	for _, attribute := range []string{"type", "base"} {
		if name, ok := n.references[attribute]; name.Space == xsdNamespace {
			return builtIn(name.Local)
		} else if ok {
			return c.compile(c.resolve(n, attribute, "type"))
		}
	}
	if i := slices.IndexFunc(n.children, (*node).isType); i >= 0 {
		return c.compile(n.children[i])
	}
	if _, ok := n.references["substitutionGroup"]; ok {
		return c.typeOf(c.resolve(n, "substitutionGroup", "element"))
	}
	return nil
}

// compile returns the type that a simpleType or complexType defines.
func (c *compiler) compile(n *node) *Type {
	if c.compiled[n] == nil {
		t := &Type{Attributes: map[xml.Name]*Type{}}
		c.apply(t, n)
		c.compiled[n] = t
		c.unlinked = append(c.unlinked, t)
	}
	return c.compiled[n]
}

// apply adds a part of a type's definition to the type.
func (c *compiler) apply(t *Type, n *node) {
	if !c.enter(n) {
		return
	}
	defer c.leave()
	switch n.kind {
	case "sequence", "choice", "all", "group":
		t.merge(c.particle(n), true)
		return
	case "attribute":
		c.addAttribute(t, n)
		return
	case "list":
		t.Text, t.whiteSpace = "string", "collapse"
		return
	case "union": // its white space depends on the member that matches
		t.Text = "string"
		return
	case "whiteSpace":
		t.whiteSpace = n.attributes["value"]
	case "anyAttribute":
		t.Attributes[anyName] = stringType
	case "attributeGroup":
		n = c.resolve(n, "ref", n.kind)
	case "extension", "restriction":
		c.inherit(t, n)
	case "complexType", "complexContent":
		if n.attributes["mixed"] != "" {
			t.Mixed = n.isTrue("mixed")
		}
	}
	for _, child := range n.children {
		c.apply(t, child)
	}
}

// inherit copies from the base type. A restriction lists all its children itself.
func (c *compiler) inherit(t *Type, derivation *node) {
	base := c.typeOf(derivation)
	if base == nil {
		base = &Type{Mixed: true, Content: Content{Children: []Child{{Name: anyName, Repeats: true, declaration: derivation}}}}
	}
	c.work += len(base.Attributes) + len(base.Children)
	t.Text, t.whiteSpace = base.Text, base.whiteSpace
	maps.Copy(t.Attributes, base.Attributes)
	if derivation.kind == "extension" {
		t.Mixed = t.Mixed || base.Mixed
		t.merge(base.Content, true)
	}
}

func (c *compiler) addAttribute(t *Type, use *node) {
	declaration := use
	name, isReference := use.references["ref"]
	if !isReference {
		name = use.name()
	} else if name.Space != xmlscan.XMLNamespace { // schemas often import xml:lang without a location
		declaration = c.resolve(use, "ref", use.kind)
	}
	t.Attributes[name] = cmp.Or(c.typeOf(declaration), stringType)
	if use.attributes["use"] == "prohibited" {
		delete(t.Attributes, name)
	}
}

// particle returns the children that an element, wildcard or group stands for.
func (c *compiler) particle(n *node) (content Content) {
	limit := strings.TrimLeft(cmp.Or(n.attributes["maxOccurs"], "1"), "+0")
	if limit == "" || !c.enter(n) {
		return content
	}
	defer c.leave()
	if _, ok := n.references["ref"]; ok {
		n = c.resolve(n, "ref", n.kind)
	}
	switch n.kind {
	case "any":
		content.merge(contentOf(anyName, n), false)
	case "element":
		if !n.isTrue("abstract") {
			content.merge(contentOf(n.name(), n), false)
		}
		if n.isGlobal {
			for _, substitute := range c.substitutes[n.name()] {
				content.merge(c.particle(substitute), false)
			}
		}
	default:
		for _, child := range n.children {
			content.merge(c.particle(child), n.kind != "choice")
		}
	}
	if limit != "1" {
		content.merge(content, true) // it can follow itself
	}
	c.work += len(content.Children)
	return content
}
