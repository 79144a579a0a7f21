package flatschema

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk/xmltree"
	"github.com/fairlead-io/fairlead/internal/lib/text"
)

const (
	xsdNamespace     = "http://www.w3.org/2001/XMLSchema"
	bizTalkNamespace = "http://schemas.microsoft.com/BizTalk/2003"

	// These limits cover a schema together with its imports.
	maxSchemaBytes = 32 << 20
	maxElements    = 200_000
	maxSchemas     = 200
	maxXMLDepth    = 200
)

// element is an element of an XSD file.
type element struct {
	xml.Name
	attrs    attributes
	prefixes map[string]string
	parent   *element
	children []*element
	file     *schemaFile
}

type schemaFile struct {
	root *element
	// namespace is the target namespace, which an included file may inherit.
	namespace string
}

// child returns the first child with a name, or nil. Its receiver may be nil.
func (e *element) child(name string) *element {
	if e != nil {
		for _, c := range e.children {
			if c.Local == name {
				return c
			}
		}
	}
	return nil
}

// annotation returns one of BizTalk's annotations, or nil.
func (e *element) annotation(name string) *element {
	for _, a := range e.children {
		if a.Local != "annotation" {
			continue
		}
		for _, info := range a.children {
			for _, c := range info.children {
				if c.Name == (xml.Name{Space: bizTalkNamespace, Local: name}) {
					return c
				}
			}
		}
	}
	return nil
}

// qualifiedName resolves the prefix in an attribute's value.
func (e *element) qualifiedName(attribute string) xml.Name {
	prefix, local, ok := strings.Cut(e.attrs[attribute], ":")
	if !ok {
		prefix, local = "", prefix
	}
	for scope := e; scope != nil; scope = scope.parent {
		if space, ok := scope.prefixes[prefix]; ok {
			return xml.Name{Space: space, Local: local}
		}
	}
	if e.file.root.attrs["targetNamespace"] == "" {
		return xml.Name{Space: e.file.namespace, Local: local}
	}
	return xml.Name{Local: local}
}

// namespace returns the namespace of the element or attribute that e declares.
func (e *element) namespace() string {
	if e.parent == e.file.root || cmp.Or(e.attrs["form"], e.file.root.attrs[e.Local+"FormDefault"]) == "qualified" {
		return e.file.namespace
	}
	return ""
}

type globalName struct {
	kind string
	xml.Name
}

// library holds the global definitions of a schema and its imports.
type library struct {
	resolve func(from, location string) (Schema, bool)
	globals map[globalName]*element
	loaded  map[[2]string]bool
	// missing holds the imports that were not found. They matter only if a definition is missing.
	missing []string
	bytes   int
	limits  xmltree.Limits
}

// load adds a schema. includer is the namespace of the schema that includes it, if any.
func (l *library) load(s Schema, includer string) (*element, error) {
	if l.loaded == nil {
		l.loaded, l.globals = map[[2]string]bool{}, map[globalName]*element{}
	}
	l.loaded[[2]string{s.Name, includer}] = true
	if l.bytes += len(s.Content); l.bytes > maxSchemaBytes || len(l.loaded) > maxSchemas {
		return nil, fmt.Errorf("the schemas exceed the limit of %d MiB or %d files", maxSchemaBytes>>20, maxSchemas)
	}
	root, err := l.parse(s.Content)
	if err != nil {
		return nil, err
	}
	root.file.namespace = cmp.Or(root.attrs["targetNamespace"], includer)
	for _, e := range root.children {
		switch e.Local {
		case "redefine":
			err = errors.New("xs:redefine is not supported")
		case "import":
			err = l.follow(s.Name, e.attrs["schemaLocation"], "")
		case "include":
			err = l.follow(s.Name, e.attrs["schemaLocation"], root.file.namespace)
		case "simpleType", "complexType":
			l.define("type", e)
		default:
			l.define(e.Local, e)
		}
		if err != nil {
			return nil, err
		}
	}
	return root, nil
}

func (l *library) define(kind string, e *element) {
	l.globals[globalName{kind, xml.Name{Space: e.file.namespace, Local: e.attrs["name"]}}] = e
}

func (l *library) follow(from, location, includer string) error {
	s, ok := Schema{}, false
	if l.resolve != nil {
		s, ok = l.resolve(from, location)
	}
	if !ok {
		l.missing = append(l.missing, location)
	} else if !l.loaded[[2]string{s.Name, includer}] {
		if _, err := l.load(s, includer); err != nil {
			return fmt.Errorf("%s: %w", location, err)
		}
	}
	return nil
}

func (l *library) parse(content []byte) (*element, error) {
	decoded, err := text.DecodeXML(content)
	if err != nil {
		return nil, err
	}
	l.limits.Depth, l.limits.Elements = maxXMLDepth, maxElements
	file := &schemaFile{}
	if file.root, err = xmltree.Parse(decoded, &l.limits, file.newElement); err != nil {
		return nil, fmt.Errorf("parse XML: %w", err)
	}
	return file.root, nil
}

func (f *schemaFile) newElement(t xmltree.Element[*element]) *element {
	e := &element{Name: t.Name, attrs: attributes{}, prefixes: map[string]string{}, children: t.Children, file: f}
	for _, a := range t.Attr {
		switch {
		case a.Name.Space == "xmlns":
			e.prefixes[a.Name.Local] = a.Value
		case a.Name.Local == "xmlns":
			e.prefixes[""] = a.Value
		case a.Name.Space == "":
			e.attrs[a.Name.Local] = a.Value
		}
	}
	for _, child := range e.children {
		child.parent = e
	}
	return e
}
