package bindings

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"html"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk/xmltree"
	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// MaxFile is the maximum size of an exported file. Exports from large installations are a few
// megabytes.
const MaxFile = 32 << 20

const (
	maxDepth    = 64
	maxElements = 400_000 // across all files, including elements in escaped XML
)

// element is one XML element.
type element struct {
	name       string
	attributes []xml.Attr
	text       string
	children   []*element
	line       int
}

// reader parses XML into elements, enforcing maxDepth and maxElements.
type reader struct{ limits xmltree.Limits }

// parseFile is parse for a file that is not decoded yet.
func (r *reader) parseFile(data []byte) (*element, error) {
	decoded, err := text.DecodeXML(data)
	if err != nil {
		return nil, err
	}
	return r.parse(decoded, 1)
}

// parse parses one document in UTF-8. line is its starting line in the file.
func (r *reader) parse(decoded []byte, line int) (*element, error) {
	r.limits.Depth, r.limits.Elements = maxDepth, maxElements
	root, err := xmltree.Parse(decoded, &r.limits, func(e xmltree.Element[*element]) *element {
		if len(bytes.TrimSpace(e.Text)) == 0 {
			e.Text = nil
		}
		return &element{name: e.Name.Local, attributes: e.Attr, text: string(e.Text), children: e.Children, line: line + e.Line - 1}
	})
	return root, withoutEntity(err)
}

// child returns the first child with the given name, or an empty element if there is none.
func (e *element) child(name string) *element {
	for _, c := range e.children {
		if strings.EqualFold(c.name, name) {
			return c
		}
	}
	return &element{name: name, line: e.line}
}

// all returns the children with the given name.
func (e *element) all(name string) (found []*element) {
	for _, c := range e.children {
		if strings.EqualFold(c.name, name) {
			found = append(found, c)
		}
	}
	return found
}

func (e *element) attribute(name string) string { return strings.TrimSpace(e.rawAttribute(name)) }

func (e *element) rawAttribute(name string) string {
	for _, a := range e.attributes {
		if strings.EqualFold(a.Name.Local, name) {
			return a.Value
		}
	}
	return ""
}

// value returns the text of the named child.
func (e *element) value(name string) string { return strings.TrimSpace(e.child(name).text) }

// embedded returns the document nested in an element, either as child elements or as escaped text.
func (r *reader) embedded(e *element) (*element, error) {
	if len(e.children) > 0 {
		return e.children[0], nil
	}
	text := strings.TrimSpace(e.text)
	if text == "" {
		return nil, nil
	}
	// Line numbers still match the file, because escaping preserves line breaks.
	return r.parse([]byte(text), e.line)
}

// markup writes an element as XML, without namespaces.
func (e *element) markup() string {
	var out strings.Builder
	out.WriteString("<" + e.name)
	for _, a := range e.attributes {
		if a.Name.Space == "" {
			fmt.Fprintf(&out, ` %s="%s"`, a.Name.Local, html.EscapeString(a.Value))
		}
	}
	if e.text == "" && len(e.children) == 0 {
		return out.String() + "/>"
	}
	out.WriteString(">" + html.EscapeString(e.text))
	for _, c := range e.children {
		out.WriteString(c.markup())
	}
	return out.String() + "</" + e.name + ">"
}

// isTrue parses a boolean in any of the forms that BizTalk adapters use.
func isTrue(text string) bool {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "yes", "1", "-1":
		return true
	}
	return false
}
