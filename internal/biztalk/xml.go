package biztalk

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk/xmltree"
	"github.com/fairlead-io/fairlead/internal/lib/text"
)

const (
	maxXMLDepth    = 256
	maxXMLElements = 1_000_000
)

var declaration = regexp.MustCompile(`^\s*<\?xml\s[^>]*\?>\s*`)

func decode(data []byte) ([]byte, error) { return text.DecodeXML(data) }

func withoutDeclaration(text []byte) []byte { return text[len(declaration.Find(text)):] }

// rootName returns the name of a file's root element, or "" if the file is not XML.
func rootName(data []byte) string {
	head, err := io.ReadAll(text.Source{XML: true, Lenient: true}.NewReader(bytes.NewReader(data[:min(len(data), sniffSize)])))
	d := xml.NewDecoder(bytes.NewReader(withoutDeclaration(head)))
	for err == nil {
		var token xml.Token
		token, err = d.RawToken()
		if start, ok := token.(xml.StartElement); ok {
			return start.Name.Local
		}
	}
	return ""
}

type element struct {
	xml.StartElement
	text     []byte // directly inside the element
	offset   int    // position in the parent's text
	children []*element
}

// parseXML parses decoded text whose root element must have one of the given names.
func parseXML(text []byte, roots ...string) (*element, error) {
	limits := &xmltree.Limits{Depth: maxXMLDepth, Elements: maxXMLElements}
	root, err := xmltree.Parse(withoutDeclaration(text), limits, func(e xmltree.Element[*element]) *element {
		return &element{e.StartElement, e.Text, e.Offset, e.Children}
	})
	if err == nil && !slices.Contains(roots, root.Name.Local) {
		return nil, fmt.Errorf("the root element is %s, expected %s", root.Name.Local, roots[0])
	}
	return root, err
}

// all returns the elements at a path of local names, such as "Stages/Stage". "*" matches any name.
func (e *element) all(path string) (found []*element) {
	name, rest, deeper := strings.Cut(path, "/")
	for _, c := range e.children {
		switch {
		case name != c.Name.Local && name != "*":
		case deeper:
			found = append(found, c.all(rest)...)
		default:
			found = append(found, c)
		}
	}
	return found
}

// first returns the first element at a path, or an empty one.
func (e *element) first(path string) *element { return append(e.all(path), &element{})[0] }

func (e *element) value(path string) string { return strings.TrimSpace(string(e.first(path).text)) }

func (e *element) attr(name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name && a.Name.Space != "xmlns" {
			return a.Value
		}
	}
	return ""
}

// property returns the Value attribute of the child <Property Name="name">.
func (e *element) property(name string) string {
	for _, p := range e.all("Property") {
		if p.attr("Name") == name {
			return p.attr("Value")
		}
	}
	return ""
}
