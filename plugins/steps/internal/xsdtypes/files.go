package xsdtypes

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// maxSourceBytes limits the text that is parsed. A file is parsed for each namespace that includes it.
const maxSourceBytes = 32 << 20

// file is a schema document.
type file struct {
	path string
	// adopted is the namespace of the including file, if this one has no targetNamespace.
	adopted string
	root    *node
}

// node is an element of a schema document.
type node struct {
	kind       string // such as complexType
	attributes map[string]string
	references map[string]xml.Name // the attributes that name a definition
	children   []*node
	isGlobal   bool
	file       *file
	position   string
}

func (n *node) errorf(format string, args ...any) error {
	return fmt.Errorf("%s: %s: %w", n.file.path, n.position, fmt.Errorf(format, args...))
}

func (n *node) isTrue(attribute string) bool {
	return n.attributes[attribute] == "true" || n.attributes[attribute] == "1"
}

// name returns the name that the node declares.
func (n *node) name() xml.Name {
	name := xml.Name{Local: n.attributes["name"]}
	form := cmp.Or(n.attributes["form"], n.file.root.attributes[n.kind+"FormDefault"])
	if n.isGlobal || form == "qualified" {
		name.Space = n.file.namespace()
	}
	return name
}

func (f *file) namespace() string { return cmp.Or(f.root.attributes["targetNamespace"], f.adopted) }

// readGlobals returns the top-level nodes of a file and of all that it refers to.
func readGlobals(path string, files map[string][]byte) (globals []*node, _ error) {
	if _, ok := files[path]; !ok {
		return nil, fmt.Errorf("%s is not listed under the step's files; add it there", path)
	}
	seen := map[file]bool{}
	size := 0
	for queue := []file{{path: path}}; len(queue) > 0; queue = queue[1:] {
		f := queue[0]
		if seen[f] {
			continue
		}
		seen[f] = true
		if size += len(files[f.path]); size > maxSourceBytes {
			return nil, errTooComplex
		}
		if err := f.parse(files[f.path]); err != nil {
			return nil, fmt.Errorf("%s: %w", f.path, err)
		}
		for _, n := range f.root.children {
			location := n.attributes["schemaLocation"]
			if location == "" {
				globals = append(globals, n)
				continue
			}
			found, err := stylesheet.Resolve(f.path, location, files)
			if err != nil {
				return nil, n.errorf("%w", err)
			}
			next := file{path: found}
			if n.kind == "include" {
				next.adopted = f.namespace()
			}
			queue = append(queue, next)
		}
	}
	return globals, nil
}

func (f *file) parse(data []byte) error {
	decoded, err := text.DecodeXML(data)
	if err != nil {
		return err
	}
	scanner, err := xmlscan.New(bytes.NewReader(decoded))
	if err != nil {
		return err
	}
	for {
		t, err := scanner.Next()
		if err != nil {
			return err
		}
		if t.Kind != xmlscan.Start {
			continue
		}
		if t.Name.Space != xsdNamespace || string(t.Name.Local) != "schema" {
			return errors.New("the root element is not <xs:schema>; list an XML Schema")
		}
		f.root = f.newNode(scanner, t)
		if f.root.attributes["targetNamespace"] != "" {
			f.adopted = ""
		}
		return f.readChildren(scanner, f.root)
	}
}

// readChildren reads up to the end of parent. The scanner limits the depth of the recursion.
func (f *file) readChildren(scanner *xmlscan.Scanner, parent *node) error {
	for skipping := 0; skipping >= 0; {
		t, err := scanner.Next()
		switch {
		case err != nil:
			return err
		case t.Kind == xmlscan.End:
			skipping--
		case t.Kind != xmlscan.Start:
		case skipping > 0, string(t.Name.Local) == "annotation":
			skipping++
		default:
			n := f.newNode(scanner, t)
			if unsupported[n.kind] {
				return fmt.Errorf("%s: cannot derive arrays and types from xs:%s; %s", n.position, n.kind, listByHand)
			}
			n.isGlobal = parent == f.root
			parent.children = append(parent.children, n)
			if err := f.readChildren(scanner, n); err != nil {
				return err
			}
		}
	}
	return nil
}

// unsupported has the constructs that change other definitions. All but redefine are from XML Schema 1.1.
var unsupported = map[string]bool{"redefine": true, "override": true, "alternative": true, "openContent": true, "defaultOpenContent": true}

func (f *file) newNode(scanner *xmlscan.Scanner, t *xmlscan.Token) *node {
	n := &node{
		kind: string(t.Name.Local), file: f, position: scanner.Position(),
		attributes: map[string]string{}, references: map[string]xml.Name{},
	}
	for _, a := range t.Attrs {
		value := strings.TrimSpace(string(a.AppendValue(nil)))
		switch key := a.Name.Qualified(); key {
		case "type", "base", "ref", "substitutionGroup":
			name := ResolveName(scanner, value)
			name.Space = cmp.Or(name.Space, f.adopted)
			n.references[key] = name
		default:
			n.attributes[key] = value
		}
	}
	return n
}

// ResolveName resolves a value such as xs:int with the prefixes at the scanner's position.
func ResolveName(scanner *xmlscan.Scanner, value string) xml.Name {
	prefix, local, hasPrefix := strings.Cut(strings.TrimSpace(value), ":")
	if !hasPrefix {
		prefix, local = "", prefix
	}
	return xml.Name{Space: scanner.Namespace(prefix), Local: local}
}
